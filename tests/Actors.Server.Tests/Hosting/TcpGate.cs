using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Actors.Testing;

namespace Actors.Server.Tests.Hosting;

/// <summary>
/// A port that leads to another one. It can be closed: then every byte, also of open connections, waits in silence, as behind a cut network.
/// It can be refused: then connections end, and new ones are refused, as when the server is stopped.
/// </summary>
internal sealed class TcpGate : IAsyncDisposable
{
    private readonly int _target;
    private readonly ConcurrentBag<Task> _tasks = [];

    // Not port 0: while the gate refuses, any connection of the machine could be given such a port.
    private TcpListener _listener = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private CancellationTokenSource _ended = new();
    private volatile TaskCompletionSource _open = new();

    public TcpGate(int target)
    {
        _target = target;
        _open.SetResult();
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _tasks.Add(AcceptAsync(_listener, _ended.Token));
    }

    public int Port { get; }

    public void Close() => _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Refuse()
    {
        _listener.Stop();
        _ended.Cancel();
    }

    /// <summary>Everything passes again, also what waited.</summary>
    public void Open()
    {
        if (_ended.IsCancellationRequested)
        {
            _ended.Dispose();
            _ended = new CancellationTokenSource();
            _listener = new TcpListener(IPAddress.Loopback, Port);
            _listener.Start();
            _tasks.Add(AcceptAsync(_listener, _ended.Token));
        }

        _open.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        Refuse();
        await Task.WhenAll(_tasks);
        _ended.Dispose();
    }

    private async Task AcceptAsync(TcpListener listener, CancellationToken ended)
    {
        try
        {
            while (true)
                _tasks.Add(ServeAsync(await listener.AcceptTcpClientAsync(ended), ended));
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The gate takes no more connections.
        }
    }

    private async Task ServeAsync(TcpClient near, CancellationToken ended)
    {
        using var _ = near;
        using var far = new TcpClient();
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ended);
        try
        {
            await _open.Task.WaitAsync(over.Token);
            await far.ConnectAsync(IPAddress.Loopback, _target, over.Token);

            // Taken once, because GetStream throws after the other flow has seen a reset.
            var (nearStream, farStream) = (near.GetStream(), far.GetStream());
            Task[] flows = [FlowAsync(nearStream, farStream, over.Token), FlowAsync(farStream, nearStream, over.Token)];
            await Task.WhenAny(flows);
            await over.CancelAsync();
            await Task.WhenAll(flows);
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException)
        {
            // Nobody listens behind the gate, or it refuses: the connection ends.
        }
    }

    private async Task FlowAsync(NetworkStream from, NetworkStream to, CancellationToken cancellation)
    {
        var buffer = new byte[64 << 10];
        try
        {
            while (await from.ReadAsync(buffer, cancellation) is > 0 and var count)
            {
                await _open.Task.WaitAsync(cancellation);
                await to.WriteAsync(buffer.AsMemory(0, count), cancellation);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // One end is gone: so is the other.
        }
    }
}
