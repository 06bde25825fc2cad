using System.Net.Sockets;

namespace Actors.Testing;

public static class TcpPorts
{
    /// <returns>False if the connection is refused, or its packets are dropped for 2 s.</returns>
    public static async Task<bool> CanConnectAsync(string address, int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            var connecting = socket.ConnectAsync(address, port);
            await Task.WhenAny(connecting, Task.Delay(TimeSpan.FromSeconds(2)));

            // The kernel decides: in a busy process, the timer may fire before an established connection is reported.
            if (!connecting.IsCompleted && !socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite))
                return false;

            await connecting;
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
