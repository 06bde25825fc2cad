using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;

namespace Actors.Sdk.Transport;

/// <summary>Connections to the HTTP API, with the service's token and the CA that it trusts.</summary>
internal sealed class HttpConnections : IDisposable
{
    private static readonly TimeSpan ConnectWithin = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly string? _token;

    public HttpConnections(ActorsOptions options)
    {
        _token = options.Token;
        var handler = new SocketsHttpHandler { ConnectTimeout = ConnectWithin, AutomaticDecompression = DecompressionMethods.GZip };
        if (!string.IsNullOrEmpty(options.CaFile))
            handler.SslOptions.CertificateChainPolicy = ServerCertificates.TrustOnly(options.CaFile);
        if (ServerAddresses.AreEncryptedAkka(options))
            handler.SslOptions.RemoteCertificateValidationCallback = ServerCertificates.Check;
        if (ServerAddresses.SocketOf(options.Servers) is { } path)
            handler.ConnectCallback = async (_, cancellationToken) => await ConnectAsync(path, cancellationToken).ConfigureAwait(false);
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>Sends a request. Its answer is complete up to its headers.</summary>
    /// <exception cref="HttpRequestException">The server cannot be reached.</exception>
    public async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (!string.IsNullOrEmpty(_token))
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _token);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (e.InnerException is TimeoutException)
        {
            // The handler reports its connect timeout as a cancellation.
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"No connection within {ConnectWithin.TotalSeconds} s", e);
        }
    }

    public void Dispose() => _http.Dispose();

    private static async Task<Stream> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
