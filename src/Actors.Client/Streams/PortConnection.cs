using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Actors.Contracts.Allocations;
using Actors.Drivers;

namespace Actors.Client.Streams;

/// <summary>A connection to a port of an allocation, in the place of a command. It ends when both sides have finished sending.</summary>
internal sealed class PortConnection(Socket socket) : IDriverExec
{
    private const int BufferSize = 32 * 1024;
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(10);

    private readonly TaskCompletionSource<int> _inputClosed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<int> Exited => _inputClosed.Task;

    public static async Task<PortConnection> OpenAsync(AllocatedPort port, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            var connecting = socket.ConnectAsync(IPAddress.Parse(port.HostIp), port.Value, cancellationToken).AsTask();
            await connecting.WaitAsync(ConnectWithin, cancellationToken).ConfigureAwait(false);
            return new PortConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public async IAsyncEnumerable<ExecOutput> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var buffer = new byte[BufferSize];
        while (await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var read)
            yield return new ExecOutput(IsError: false, buffer.AsMemory(0, read));
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        try
        {
            await socket.SendAsync(data, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // The service has closed the connection. Its last answer may still be on its way.
            _inputClosed.TrySetResult(0);
        }
    }

    public ValueTask CloseInputAsync(CancellationToken cancellationToken)
    {
        if (_inputClosed.TrySetResult(0) && socket.Connected) socket.Shutdown(SocketShutdown.Send);
        return ValueTask.CompletedTask;
    }

    public ValueTask ResizeAsync(int columns, int rows, CancellationToken cancellationToken) => ValueTask.CompletedTask;

    public ValueTask DisposeAsync()
    {
        socket.Dispose();
        return ValueTask.CompletedTask;
    }
}
