using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Actors.Contracts.Link;
using Actors.Machine;
using Actors.Tls;
using Grpc.Core;
using Grpc.Net.Client;

namespace Actors.Client.Link;

/// <summary>One duplex stream to one server: frames go out in order, what comes in is handed on.</summary>
internal sealed class LinkConnection : IAsyncDisposable
{
    private const int MaxFrame = 16 * 1024 * 1024;

    // Reports of many allocations repeat themselves, so these are worth compressing.
    private const int CompressFrom = 4 * 1024;
    private static readonly Metadata Compression = new() { { "grpc-internal-encoding-request", "gzip" } };
    private static readonly WriteOptions Uncompressed = new(WriteFlags.NoCompress);

    private static readonly TimeSpan PingAfter = TimeSpan.FromSeconds(15);

    // The time counts while this process is starved or suspended as well: after 10 s, answers that had arrived were not read yet, and healthy streams ended.
    private static readonly TimeSpan PingTimeout = TimeSpan.FromSeconds(30);

    // The kernel of a busy server still acknowledges packets. If its machine is gone, this node must find another server before it is marked down.
    private static readonly TimeSpan AcknowledgedWithin = TimeSpan.FromSeconds(7);

    private readonly CancellationTokenSource _end = new();
    private readonly Channel<ClientFrame> _out = Channel.CreateUnbounded<ClientFrame>(new UnboundedChannelOptions { SingleReader = true });
    private readonly GrpcChannel _channel;
    private readonly bool _isEncrypted;

    /// <summary>Makes the connection; nothing happens before <see cref="Run"/>.</summary>
    /// <param name="server">The server's link, <c>host:port</c>.</param>
    /// <param name="tls">This agent's certificate; null: the connection is not encrypted.</param>
    public LinkConnection(string server, TlsCredentials? tls)
    {
        (Server, _isEncrypted) = (server, tls is { Options.Rpc: true });
        _channel = GrpcChannel.ForAddress(ServerUrl(server, tls), new GrpcChannelOptions
        {
            MaxReceiveMessageSize = MaxFrame,
            MaxSendMessageSize = MaxFrame,
            HttpHandler = new SocketsHttpHandler
            {
                ConnectCallback = ConnectAsync,
                ConnectTimeout = TimeSpan.FromSeconds(5),
                KeepAlivePingDelay = PingAfter,
                KeepAlivePingTimeout = PingTimeout,
                EnableMultipleHttp2Connections = true,
                UseProxy = false,
                SslOptions = ServerOptions(tls),
            },
            DisposeHttpClient = true,
        });
    }

    public string Server { get; }

    public static Uri ServerUrl(string server, TlsCredentials? tls) => new($"{(tls is { Options.Rpc: true } ? "https" : "http")}://{server}");

    /// <summary>How a server proves what it is.</summary>
    public static SslClientAuthenticationOptions ServerOptions(TlsCredentials? tls) => tls?.Connect(PeerRoles.Server) ?? new SslClientAuthenticationOptions();

    /// <summary>Completes when the connection is ended from this side.</summary>
    public CancellationToken Ended => _end.Token;

    /// <summary>Connects, and hands on what comes until the end. The end is told once.</summary>
    public void Run(Action<ServerFrame> received, Action<string> lost) => _ = Task.Run(async () =>
    {
        try
        {
            using var call = new ClientLink.ClientLinkClient(_channel).Connect(Compression, cancellationToken: _end.Token);
            var writing = WriteAsync(call.RequestStream);
            await foreach (var frame in call.ResponseStream.ReadAllAsync(_end.Token).ConfigureAwait(false)) received(frame);
            await _end.CancelAsync().ConfigureAwait(false);
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lost($"{Server} closed the stream");
        }
        catch (Exception e) when (e is RpcException or IOException or InvalidOperationException or OperationCanceledException)
        {
            lost(e is RpcException rpc ? Explain(rpc.Status) : $"{Server}: {e.Message}");
        }
    });

    /// <summary>Sends a frame after those before it.</summary>
    public void Send(ClientFrame frame) => _out.Writer.TryWrite(frame);

    public async ValueTask DisposeAsync()
    {
        _out.Writer.TryComplete();
        await _end.CancelAsync().ConfigureAwait(false);
        _channel.Dispose();
    }

    private string Explain(Status status) => status.DebugException switch
    {
        { } cause when cause.GetBaseException() is SocketException { SocketErrorCode: SocketError.TimedOut } => $"the machine of {Server} does not answer",
        HttpRequestException { InnerException: HttpIOException } when !_isEncrypted => $"{Server} does not accept unencrypted connections. "
            + "To join an encrypted region, run \"pbm node token\" on a server, and start this client with -join-token <token>",
        _ => $"{Server}: {status.Detail}",
    };

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            // A socket with a raw option cannot try several addresses of a name, so it connects first.
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken).ConfigureAwait(false);
            socket.RequireAcknowledgements(AcknowledgedWithin);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task WriteAsync(IClientStreamWriter<ClientFrame> stream)
    {
        await foreach (var frame in _out.Reader.ReadAllAsync(_end.Token).ConfigureAwait(false))
        {
            stream.WriteOptions = frame.Reports is { ReportsJson.Length: >= CompressFrom } ? null : Uncompressed;
            await stream.WriteAsync(frame, _end.Token).ConfigureAwait(false);
        }
    }
}
