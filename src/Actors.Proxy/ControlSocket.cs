using System.Net.Sockets;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Proxy;

/// <summary>Answers the agent, and the proxy that takes over from this one, on a socket in the proxy's directory.</summary>
internal sealed class ControlSocket : IAsyncDisposable
{
    private readonly LocalChannel _listener;
    private readonly Func<ProxyRequest, Task<(ProxyReply Reply, IReadOnlyList<int> Files)>> _answer;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    /// <param name="path">Replaced if it exists. Only the user of this process can connect.</param>
    public ControlSocket(string path, Func<ProxyRequest, Task<(ProxyReply Reply, IReadOnlyList<int> Files)>> answer)
    {
        _answer = answer;
        _listener = new LocalChannel(path);
        _running = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _listener.Dispose();
        _stop.Dispose();
    }

    /// <summary>Asks the proxy of a directory for its sockets and its tables; null when there is none.</summary>
    /// <exception cref="IOException">It does not answer as it should.</exception>
    public static async Task<(ProxyUpdate Known, IReadOnlyList<(ListenAddress Address, Socket Socket)> Sockets)?> TakeOverAsync(string path, CancellationToken cancellationToken)
    {
        using var stream = await LocalChannel.ConnectAsync(path, cancellationToken).ConfigureAwait(false);
        if (stream is null) return null;
        if (stream is not NetworkStream { Socket: var socket })
        {
            // A pipe cannot pass sockets. The ports are free when the running proxy has ended, which closes the pipe.
            await ProxyChannel.WriteAsync(stream, new ProxyRequest { Stop = true }, ProxyJson.Default.ProxyRequest, cancellationToken).ConfigureAwait(false);
            await stream.CopyToAsync(Stream.Null, cancellationToken).ConfigureAwait(false);
            return null;
        }

        await ProxyChannel.WriteAsync(stream, new ProxyRequest { HandOver = true }, ProxyJson.Default.ProxyRequest, cancellationToken).ConfigureAwait(false);
        var reply = await ProxyChannel.ReadAsync(stream, ProxyJson.Default.ProxyReply, cancellationToken).ConfigureAwait(false);
        if (reply is not { Sockets: { } addresses, Known: { } known }) throw new IOException($"The running proxy does not hand over: {reply.Error}");
        var files = new List<int>();
        while (files.Count < addresses.Count)
        {
            // The byte that the files come with is there, or comes at once.
            var part = await Task.Run(() => FilePassing.Receive(socket), cancellationToken).ConfigureAwait(false);
            if (part.Length == 0) throw new IOException("The running proxy sent fewer sockets than it said.");
            files.AddRange(part);
        }

        return (known, [.. addresses.Zip(files, (address, file) => (address, new Socket(new SafeSocketHandle(file, ownsHandle: true))))]);
    }

    private async Task AcceptAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                _ = AnswerAsync(await _listener.AcceptAsync(_stop.Token).ConfigureAwait(false));
            }
            catch (Exception e) when (e is OperationCanceledException or SocketException or IOException)
            {
                await Task.Delay(10, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task AnswerAsync(Stream connection)
    {
        using var stream = connection;
        try
        {
            while (true)
            {
                ProxyReply reply;
                IReadOnlyList<int> files = [];
                try
                {
                    (reply, files) = await _answer(await ProxyChannel.ReadAsync(stream, ProxyJson.Default.ProxyRequest, _stop.Token).ConfigureAwait(false)).ConfigureAwait(false);
                }
                catch (Exception e) when (e is not (IOException or OperationCanceledException))
                {
                    // One who sends nonsense must learn of it, and the next one must be answered.
                    reply = new ProxyReply { Error = $"{e.GetType().Name}: {e.Message}" };
                }

                await ProxyChannel.WriteAsync(stream, reply, ProxyJson.Default.ProxyReply, _stop.Token).ConfigureAwait(false);
                foreach (var part in files.Chunk(FilePassing.MaxFiles)) FilePassing.Send(((NetworkStream)stream).Socket, part);
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The agent has ended, or starts again: it connects anew.
            return;
        }
    }
}
