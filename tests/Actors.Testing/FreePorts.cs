using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Actors.Testing;

/// <summary>
/// Ports that nobody listens on. They lie below those from which Linux gives a connection its own port
/// (<c>ip_local_port_range</c>): one from among those is soon taken by some connection between the asking and the listening, even by a connection
/// to that very port, which then talks to itself. And they lie below a node's dynamic ports, which a test's own tasks are given.
/// </summary>
public static class FreePorts
{
    private const int First = 10_000;
    private const int Last = 19_999;

    // By default, a server also listens on the two ports after its cluster port.
    private const int Gap = 2;

    // Test projects run side by side, and a port is taken long before somebody listens on it. So all processes count in one file.
    private static readonly string Counter = Path.Combine(Path.GetTempPath(), $"actors-tests-next-port-{Environment.UserName}");

    /// <summary>Takes some ports, all different from each other and from those of earlier calls.</summary>
    /// <exception cref="InvalidOperationException">Not so many are free.</exception>
    public static int[] Take(int count)
    {
        var ports = new List<int>(count);
        for (var tries = First; ports.Count < count && tries <= Last; tries++)
        {
            var port = Reserve(1);
            if (AreFree(port, 1))
                ports.Add(port);
        }

        return ports.Count == count ? [.. ports] : throw new InvalidOperationException($"{ports.Count} ports from {First} to {Last} are free, {count} are needed");
    }

    /// <summary>Takes ports that follow each other.</summary>
    /// <returns>The first of them.</returns>
    /// <exception cref="InvalidOperationException">No such row is free.</exception>
    public static int TakeRow(int count)
    {
        for (var tries = First; tries <= Last; tries += count)
        {
            var first = Reserve(count);
            if (AreFree(first, count))
                return first;
        }

        throw new InvalidOperationException($"no {count} ports in a row are free from {First} to {Last}");
    }

    /// <returns>The first of the ports, which no process gets again before all others had their turn.</returns>
    private static int Reserve(int count)
    {
        using var file = LockCounter();
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        var stored = file.Read(bytes) == bytes.Length ? BitConverter.ToInt32(bytes) : First;
        var first = stored >= First && stored + count + Gap - 1 <= Last ? stored : First;
        file.Position = 0;
        file.Write(BitConverter.GetBytes(first + count + Gap));
        return first;
    }

    private static FileStream LockCounter()
    {
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return new FileStream(Counter, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0);
            }
            catch (IOException) when (Stopwatch.GetElapsedTime(begun) < TimeSpan.FromMinutes(1))
            {
                Thread.Sleep(1);
            }
        }
    }

    private static bool AreFree(int first, int count) => Enumerable.Range(first, count + Gap).All(IsFree);

    // The socket does not listen: a child that another test forks meanwhile would keep it listening until it runs its program.
    private static bool IsFree(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, port));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            return false;
        }
    }
}
