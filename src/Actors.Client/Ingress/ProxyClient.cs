using System.Diagnostics;
using Actors.Ingress;
using Actors.Machine;

namespace Actors.Client.Ingress;

/// <summary>A connection to the proxy of this node.</summary>
internal sealed class ProxyClient : IDisposable
{
    // A proxy that takes so long hangs.
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(10);

    private readonly Stream _stream;

    private ProxyClient(Stream stream) => _stream = stream;

    /// <summary>Connects to the proxy of a directory; null: there is none.</summary>
    public static async Task<ProxyClient?> ConnectAsync(string directory, CancellationToken cancellationToken) =>
        await LocalChannel.ConnectAsync(Path.Combine(directory, ProxyChannel.SocketName), cancellationToken).ConfigureAwait(false) is { } stream
            ? new ProxyClient(stream)
            : null;

    /// <summary>Starts a proxy that outlives this process. Its log is short: only what goes wrong.</summary>
    public static Process Start(IngressOptions options, string directory) =>
        ThisMachine.Processes.StartDetached([.. options.Command, "-dir", directory], Path.Combine(directory, "proxy.log"), options.Variables);

    /// <exception cref="IOException">The proxy has ended, or does not answer.</exception>
    public async Task<ProxyReply> AskAsync(ProxyRequest request, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(AnswerWithin);
        try
        {
            await ProxyChannel.WriteAsync(_stream, request, ProxyJson.Default.ProxyRequest, deadline.Token).ConfigureAwait(false);
            var reply = await ProxyChannel.ReadAsync(_stream, ProxyJson.Default.ProxyReply, deadline.Token).ConfigureAwait(false);
            return reply.Error.Length == 0 || reply.HasLeft ? reply : throw new IOException(reply.Error);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"The proxy did not answer within {AnswerWithin.TotalSeconds} s.");
        }
    }

    public void Dispose() => _stream.Dispose();
}
