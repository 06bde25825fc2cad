using System.Net.Sockets;

namespace Actors.Proxy;

/// <summary>
/// Ends the connections to an instance that has left and whose machine does not answer. Callers would otherwise wait for minutes, although another
/// instance has taken over. One that only finishes its work keeps them.
/// </summary>
internal static class SilentInstances
{
    // TCP_INFO of Linux. Its third byte counts the retransmissions in a row.
    private const int TcpLevel = 6;
    private const int TcpInfo = 11;

    /// <summary>The fifth is sent after about 6 s.</summary>
    private const int MostRetransmissions = 5;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Returns when the connection is closed.</summary>
    public static async Task WatchAsync(Socket instance)
    {
        try
        {
            instance.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, MostRetransmissions);
            instance.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
            instance.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 2);

            // The kernel sends no keep-alive while data is not acknowledged.
            if (!OperatingSystem.IsLinux()) return;
            while (CountRetransmissions(instance) < MostRetransmissions) await Task.Delay(Interval).ConfigureAwait(false);
            instance.Close(timeout: 0);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // It has ended by itself.
        }
    }

    private static int CountRetransmissions(Socket socket)
    {
        Span<byte> info = stackalloc byte[8];
        socket.GetRawSocketOption(TcpLevel, TcpInfo, info);
        return info[2];
    }
}
