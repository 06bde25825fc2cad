using Actors.Machine;

namespace Actors.Client.Networks;

/// <summary>Looks for callers that still have a connection to a port of this machine or of an allocation's network.</summary>
internal static class OpenConnections
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until nobody is connected to the ports, or the time is up. Proxies end their connections as soon as they have their last answer.</summary>
    /// <param name="network">The path of the network's namespace; "": the machine's.</param>
    public static async Task UntilNoneAsync(string network, IReadOnlyCollection<int> ports, TimeSpan within, TimeProvider time, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (ports.Count > 0 && time.GetElapsedTime(start) < within && Exist(network, ports)) await Task.Delay(LookAgain, time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether a program in a network listens on a port.</summary>
    public static bool HasListener(string network, int port) => AskIn(network, () => ThisMachine.Facts.HasListener(port));

    internal static bool Exist(string network, IReadOnlyCollection<int> ports) => AskIn(network, () => ThisMachine.Facts.HasConnections(ports));

    private static bool AskIn(string network, Func<bool> question)
    {
        if (network.Length == 0) return question();

        // The thread that goes there is not used again.
        var isTrue = false;
        var thread = new Thread(() => isTrue = Libc.EnterNetwork(network) == 0 && question());
        thread.Start();
        thread.Join();
        return isTrue;
    }
}
