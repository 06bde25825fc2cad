using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Actors.Ingress;

namespace Actors.Proxy;

/// <summary>
/// Lets host names reach the ports of a group that the job does not declare. The caller's proxy sends the port and its proof first.
/// The connection to it is made inside the group's network and to the group's own address, so nothing else can be reached this way.
/// </summary>
internal sealed class RelayGate(UpstreamPort relay, ProxyTables tables, TcpGate tcp)
{
    // The caller is connected already, so the program gets some time to open its port.
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(250);

    private static ReadOnlySpan<byte> PlainMark => "\0PORT1"u8;

    private static ReadOnlySpan<byte> ProvenMark => "\0PORT2"u8;

    /// <param name="name">The host name that leads to the relay.</param>
    /// <param name="node">The ID of the relay's node.</param>
    public static byte[] HeaderFor(RelayAccess access, UpstreamPort name, string node, int port) => ProofOf(access, name, node) is { } proof
        ? [.. ProvenMark, (byte)(port >> 8), (byte)port, .. proof]
        : [.. PlainMark, (byte)(port >> 8), (byte)port];

    public void Take(Socket connection) => _ = TakeAsync(connection);

    // Another task may have the port of a relay that has ended. What it receives opens no other job.
    private static byte[]? ProofOf(RelayAccess access, UpstreamPort name, string node) =>
        access.Keys.TryGetValue(node, out var key) ? HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{name.Service.Namespace}/{name.Job}")) : null;

    private async Task<bool> IsAdmittedAsync(byte[] header, NetworkStream stream, CancellationToken cancellationToken)
    {
        if (header.AsSpan().StartsWith(PlainMark))
            return tables.Relays.Unproven.Contains(((IPEndPoint)stream.Socket.RemoteEndPoint!).Address.ToString());
        if (!header.AsSpan().StartsWith(ProvenMark)) return false;
        var proof = new byte[HMACSHA256.HashSizeInBytes];
        await stream.ReadExactlyAsync(proof, cancellationToken).ConfigureAwait(false);
        return CryptographicOperations.FixedTimeEquals(proof, ProofOf(tables.Relays, relay, tables.Current.Settings.NodeId));
    }

    private async Task TakeAsync(Socket connection)
    {
        try
        {
            using var deadline = new CancellationTokenSource(ReadyWithin);
            await using var stream = new NetworkStream(connection);
            var header = new byte[PlainMark.Length + sizeof(ushort)];
            await stream.ReadExactlyAsync(header, deadline.Token).ConfigureAwait(false);
            var port = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(PlainMark.Length));
            var own = (IPEndPoint)connection.LocalEndPoint!;
            if (port == own.Port || !await IsAdmittedAsync(header, stream, deadline.Token).ConfigureAwait(false)) return;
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
            var socket = PortListener.CreateIn(relay.Network, () => new Socket(destination.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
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
