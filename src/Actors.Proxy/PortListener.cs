using System.Net;
using System.Net.Sockets;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Proxy;

/// <summary>A port that the proxy keeps open.</summary>
internal interface IOpenPort : IAsyncDisposable
{
    /// <summary>The file descriptor of its socket.</summary>
    int Handle { get; }
}

/// <summary>Accepts the connections of one port.</summary>
internal sealed class PortListener : IOpenPort
{
    private const int Backlog = 4096;
    private static readonly TimeSpan AcceptAgain = TimeSpan.FromMilliseconds(10);

    private readonly Socket _socket;
    private readonly Action<Socket> _accepted;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <param name="socket">Listens already.</param>
    /// <param name="accepted">Takes each connection, at once.</param>
    public PortListener(Socket socket, Action<Socket> accepted)
    {
        (_socket, _accepted) = (socket, accepted);
        _running = Task.Run(AcceptAsync);
    }

    public int Handle => (int)_socket.SafeHandle.DangerousGetHandle();

    /// <summary>Opens a port, for TCP or UDP.</summary>
    /// <exception cref="SocketException">It is in use, or the process may not.</exception>
    /// <exception cref="IOException">The network is gone.</exception>
    public static Socket Open(ListenAddress address) => address.Network.Length == 0 ? Listen(address) : CreateIn(address.Network, () => Listen(address));

    /// <summary>Creates a socket in the network of a group.</summary>
    /// <exception cref="IOException">The network is gone.</exception>
    public static Socket CreateIn(string network, Func<Socket> create)
    {
        // A socket stays in the network in which it was made. The thread that went there is not used again.
        Socket? socket = null;
        Exception? problem = null;
        var thread = new Thread(() =>
        {
            try
            {
                if (Libc.EnterNetwork(network) is var error and not 0) throw new IOException($"Cannot enter the network {network}: error {error}.");
                socket = create();
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                problem = e;
            }
        });
        thread.Start();
        thread.Join();
        return socket ?? throw problem!;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _socket.Dispose();
        _stop.Dispose();
    }

    private static Socket Listen(ListenAddress address)
    {
        var ip = IPAddress.Parse(address.Address);
        var socket = address.IsUdp ? new Socket(ip.AddressFamily, SocketType.Dgram, ProtocolType.Udp) : new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (ip.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(new IPEndPoint(ip, address.Port));
            if (!address.IsUdp) socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                _accepted(await _socket.AcceptAsync(_stop.Token).ConfigureAwait(false));
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (SocketException)
            {
                // The caller left at once, or the process has no file descriptor left.
                await Task.Delay(AcceptAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
