using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Proxy;

/// <summary>Where the datagrams of a port go.</summary>
internal sealed record DatagramRoute(Func<ProxyView, Backend> FindBackend, IngressRule Rule, bool IsNearest)
{
    private static readonly IngressRule OfNames = new() { Protocol = InstanceProtocol.Udp };

    public static DatagramRoute To(Destination destination, bool isNearest) => new(view => view.BackendOf(destination), destination.Newest.Rule, isNearest);

    public static DatagramRoute To(UpstreamPort name) => new(view => view.BackendOf(name), OfNames, IsNearest: false);
}

/// <summary>Passes datagrams on to instances of a service, and their answers back. A caller keeps its instance while there is traffic.</summary>
internal sealed class UdpPort : IOpenPort
{
    private const int MaxDatagram = 65_535;

    // Each caller costs a socket.
    private const int MaxCallers = 10_000;

    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly Socket _socket;
    private readonly ProxyTables _tables;
    private readonly Func<IPAddress, DatagramRoute?> _route;
    private readonly ConcurrentDictionary<Caller, Flow> _flows = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <param name="socket">Is bound already.</param>
    /// <param name="route">Where the datagrams for an address of this machine go now; null: nowhere.</param>
    public UdpPort(Socket socket, ProxyTables tables, Func<IPAddress, DatagramRoute?> route)
    {
        (_socket, _tables, _route) = (socket, tables, route);
        _running = Task.WhenAll(Task.Run(ReceiveAsync), Task.Run(EndIdleAsync));
    }

    /// <param name="Own">The address of this machine to which the caller sends. It accepts answers only from there.</param>
    private readonly record struct Caller(IPEndPoint EndPoint, IPAddress Own);

    /// <summary>The datagrams between a caller and its instance.</summary>
    private sealed record Flow(Caller Caller, Socket Socket, Backend Backend, Target Target)
    {
        public long LastUsed { get; set; } = Environment.TickCount64;

        public bool IsWanted => !Target.HasLeft;
    }

    public int Handle => (int)_socket.SafeHandle.DangerousGetHandle();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        foreach (var flow in _flows.Values) End(flow);
        _socket.Dispose();
        _stop.Dispose();
    }

    private async Task ReceiveAsync()
    {
        var buffer = new byte[MaxDatagram];
        var any = new IPEndPoint(_socket.AddressFamily is AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
        var caller = default(Caller);
        var turn = new ThreadShare();
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var received = await _socket.ReceiveMessageFromAsync(buffer, SocketFlags.None, any, _stop.Token).ConfigureAwait(false);
                var length = received.ReceivedBytes;
                caller = new Caller((IPEndPoint)received.RemoteEndPoint, received.PacketInformation.Address);
                if (turn.IsOver(length)) await Task.Yield();
                if (FlowOf(caller) is not { } flow) continue;
                flow.LastUsed = Environment.TickCount64;
                await flow.Socket.SendAsync(buffer.AsMemory(0, length), _stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // An instance that is gone says so to the next datagram, which is lost as others are: callers of UDP ask again, and get another instance.
                if (_flows.TryGetValue(caller, out var flow)) Fail(flow);
            }
        }
    }

    private Flow? FlowOf(Caller caller)
    {
        if (_flows.TryGetValue(caller, out var known))
        {
            if (known.IsWanted) return known;
            End(known);
        }

        if (_route(caller.Own) is not { } route || (!route.IsNearest && !route.Rule.AllowsConnection(caller.EndPoint.Address))) return null;
        var backend = route.FindBackend(_tables.Current);
        if ((route.IsNearest ? backend.ChooseNearest(except: null) : backend.Choose(except: null)) is not { } target) return null;

        if (_flows.Count >= MaxCallers) EndOldest();
        var socket = new Socket(target.EndPoint.AddressFamily is AddressFamily.Unspecified ? AddressFamily.InterNetwork : target.EndPoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            // A connected socket takes datagrams only from the instance.
            socket.Connect(target.EndPoint);
        }
        catch (SocketException)
        {
            socket.Dispose();
            target.Fail();
            return null;
        }

        var flow = new Flow(caller, socket, backend, target);
        _flows[caller] = flow;
        target.Begin();
        backend.Meter.Begin();
        _ = ReturnAsync(flow);
        return flow;
    }

    private async Task ReturnAsync(Flow flow)
    {
        var turn = new ThreadShare();
        var caller = flow.Caller.EndPoint.Serialize();
        while (true)
        {
            byte[]? buffer = null;
            try
            {
                // Thousands of callers that are silent need no buffers.
                await flow.Socket.ReceiveAsync(Memory<byte>.Empty, _stop.Token).ConfigureAwait(false);
                buffer = ArrayPool<byte>.Shared.Rent(MaxDatagram);
                var length = await flow.Socket.ReceiveAsync(buffer, _stop.Token).ConfigureAwait(false);
                flow.LastUsed = Environment.TickCount64;
                if (turn.IsOver(length)) await Task.Yield();

                // It is lost if the socket's buffer is full, as on the way.
                _ = _socket.TrySendFrom(flow.Caller.Own, caller, buffer.AsSpan(0, length));
            }
            catch (SocketException)
            {
                Fail(flow);
                return;
            }
            catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException)
            {
                // The flow, or the port, was closed.
                return;
            }
            finally
            {
                if (buffer is not null) ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    private async Task EndIdleAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            await Task.Delay(LookAgain, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_flows.IsEmpty) continue;
            foreach (var flow in _flows.Values.Where(flow => !flow.IsWanted || IsIdle(flow))) End(flow);
        }
    }

    private bool IsIdle(Flow flow) => Environment.TickCount64 - flow.LastUsed > (_route(flow.Caller.Own)?.Rule.IdleTimeout.TotalMilliseconds ?? 0);

    // Callers that ask once, as those of DNS, use a new port each time. Several go at once, because looking for them takes time.
    private void EndOldest()
    {
        foreach (var flow in _flows.Values.OrderBy(flow => flow.LastUsed).Take(MaxCallers / 10)) End(flow);
    }

    private void Fail(Flow flow)
    {
        flow.Target.Fail();
        End(flow, isError: true);
    }

    private void End(Flow flow, bool isError = false)
    {
        if (!_flows.TryRemove(KeyValuePair.Create(flow.Caller, flow))) return;
        flow.Socket.Dispose();
        flow.Target.End();
        flow.Backend.Meter.End(TimeSpan.Zero, isError);
    }
}
