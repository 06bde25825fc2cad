using System.Net;
using Actors.Agent.Configuration;
using Actors.Agent.Security;
using Actors.Tls;

namespace Actors.Agent;

/// <summary>An agent that starts before its machine has an address, as with slow DHCP, would tell others 127.0.0.1 for as long as it runs.</summary>
internal static class AddressWait
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(250);

    // Its tasks have to start on a machine without a network, too.
    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(30);

    /// <summary>Waits until the machine has an address, if the agent needs one.</summary>
    /// <param name="findAddress">What the agent would tell others now.</param>
    public static async Task WaitAsync(AgentSettings settings, Func<string> findAddress, TextWriter output, TimeProvider time, CancellationToken cancellationToken)
    {
        if (!AutomaticTls.IsLoopback(findAddress()) || LimitOf(settings, time) is not { } limit)
            return;
        await output.WriteLineAsync("==> Waiting for this machine to get a network address. To name one, set advertise-addr").ConfigureAwait(false);
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
        for (var start = time.GetTimestamp(); AutomaticTls.IsLoopback(findAddress()) && time.GetElapsedTime(start) < limit;)
            await Task.Delay(LookAgain, time, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null: it has chosen its address, or talks to no other machine.</returns>
    private static TimeSpan? LimitOf(AgentSettings settings, TimeProvider time)
    {
        var bind = AgentAddresses.Bind(settings.BindAddress);
        if (settings.AdvertiseAddress is not null || !(bind.Equals(IPAddress.Any) || bind.Equals(IPAddress.IPv6Any)))
            return null;

        // A server that joins as 127.0.0.1 makes the others give the cluster up.
        if (settings.ServerEnabled && settings.Server.Seeds.Any(IsRemote))
            return TimeSpan.MaxValue;
        var earlier = settings.DataDir is null ? null : new OwnCertificates(settings.DataDir, settings.Region, time).ReadAddress();
        return settings.Client.Servers.Any(IsRemote) || (earlier is not null && IsRemote(earlier)) ? Brief : null;
    }

    private static bool IsRemote(string address) => !AutomaticTls.IsLoopback(AutomaticTls.HostOf(address));
}
