using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Actors.Proxy;

/// <summary>
/// Lets host names reach the ports of a group that the job does not declare. The caller's proxy sends the port first.
/// The connection to it is made inside the group's network and to the group's own address, so nothing else can be reached this way.
/// </summary>
internal sealed class RelayGate(string network, TcpGate tcp)
{
    // The caller is connected already, so the program gets some time to open its port.
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(250);

    private static ReadOnlySpan<byte> Mark => "\0PORT1"u8;

    public static byte[] HeaderFor(int port) => [.. Mark, (byte)(port >> 8), (byte)port];

    public void Take(Socket connection) => _ = TakeAsync(connection);

    private async Task TakeAsync(Socket connection)
    {
        try
        {
            using var deadline = new CancellationTokenSource(ReadyWithin);
            await using var stream = new NetworkStream(connection);
            var (header, own) = (HeaderFor(0), (IPEndPoint)connection.LocalEndPoint!);
            await stream.ReadExactlyAsync(header, deadline.Token).ConfigureAwait(false);
            var port = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(Mark.Length));
            if (!header.AsSpan().StartsWith(Mark) || port == own.Port) return;
            using var instance = await ConnectAsync(new IPEndPoint(own.Address, port), deadline.Token).ConfigureAwait(false);
            await tcp.JoinAsync(connection, instance).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            // Sends a reset.
            connection.Close(timeout: 0);
        }
        finally
        {
            connection.Dispose();
        }
    }

    private async Task<Socket> ConnectAsync(IPEndPoint destination, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Entering the network waits for another thread, which the threads that serve sockets must not do.
            await Task.Yield();
            var socket = PortListener.CreateIn(network, () => new Socket(destination.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
            try
            {
                await socket.ConnectAsync(destination, cancellationToken).ConfigureAwait(false);
                return socket;
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                socket.Dispose();
                await Task.Delay(LookAgain, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
