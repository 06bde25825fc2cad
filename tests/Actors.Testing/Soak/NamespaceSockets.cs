using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Actors.Testing.Soak;

/// <summary>
/// Connects from inside a network namespace while the process itself stays outside. A socket belongs for ever to the namespace of the thread
/// that created it, so one thread enters the namespace and creates all sockets.
/// </summary>
internal sealed partial class NamespaceSockets : IDisposable
{
    private const int NetworkNamespace = 0x40000000;

    private readonly BlockingCollection<TaskCompletionSource<Socket>> _requests = [];

    public NamespaceSockets(string path) => new Thread(() => CreateSockets(path)) { IsBackground = true, Name = $"sockets of {path}" }.Start();

    /// <summary>A handler whose connections start inside the namespace.</summary>
    public SocketsHttpHandler CreateHandler() => new()
    {
        ConnectTimeout = TimeSpan.FromSeconds(5),
        PooledConnectionLifetime = TimeSpan.FromSeconds(30),
        ConnectCallback = async (context, cancellationToken) =>
        {
            var request = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
            _requests.Add(request, cancellationToken);
            var socket = await request.Task;
            try
            {
                await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    };

    public void Dispose() => _requests.CompleteAdding();

    private void CreateSockets(string path)
    {
        Exception? failure = null;
        using (var file = File.OpenHandle(path))
        {
            if (EnterNamespace((int)file.DangerousGetHandle(), NetworkNamespace) != 0)
                failure = new Win32Exception(Marshal.GetLastPInvokeError(), $"cannot enter network namespace {path}: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        foreach (var request in _requests.GetConsumingEnumerable())
        {
            // A closed socket must drop what it could not send. Else a request that its caller gave up arrives when a cut ends, and undoes later writes.
            if (failure is null) request.SetResult(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, LingerState = new LingerOption(true, 0) });
            else request.SetException(failure);
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int EnterNamespace(int file, int type);
}
