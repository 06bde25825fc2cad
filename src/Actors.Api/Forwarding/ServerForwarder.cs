using System.Net;
using System.Net.Sockets;
using Actors.Api.Hosting;
using Actors.Tls;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Api.Forwarding;

/// <summary>
/// Streams requests to other servers and their answers back, over the port that servers offer to agents (HTTP/2). A server that cannot be reached is skipped.
/// A request that may have changed something is never sent twice.
/// </summary>
/// <param name="roles">What the other side must be, if connections are encrypted.</param>
internal sealed class ServerForwarder(ApiOptions options, PeerRoles roles) : IDisposable
{
    private const string NoServer = "none of its servers is known";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    // A broken connection is found by pings. This is for a server that answers them but not the request: longer than any blocking query.
    private static readonly ForwarderRequestConfig Config = new() { ActivityTimeout = TimeSpan.FromMinutes(11), Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    // Without a log: YARP writes two lines for each request, and callers are told what fails. Only an agent that forwards something loads it.
    private readonly Lazy<ServiceProvider> _yarp = new(() => new ServiceCollection().AddLogging().AddHttpForwarder().BuildServiceProvider());

    private readonly HttpMessageInvoker _http = new(new AgentHttpHandler(options.Tls, roles, tls => new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        AutomaticDecompression = DecompressionMethods.None,
        UseCookies = false,
        UseProxy = false,
        ConnectTimeout = ConnectTimeout,
        EnableMultipleHttp2Connections = true,
        KeepAlivePingDelay = TimeSpan.FromSeconds(5),
        KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        PooledConnectionIdleTimeout = TimeSpan.FromMinutes(10),
        SslOptions = tls,
    }));

    private readonly string _scheme = options.Tls is { Options.Rpc: true } ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;

    /// <summary>Passes a request on to the first server that can be reached.</summary>
    /// <param name="servers">Their <c>host:port</c> for agents, best first.</param>
    /// <param name="mark">A header that tells the server that the request was forwarded.</param>
    /// <returns>Why none answered; null when the request was answered.</returns>
    public async Task<string?> TryForwardAsync(HttpContext context, IEnumerable<string> servers, KeyValuePair<string, string> mark)
    {
        // The server knows its limits.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = null;
        var problems = new List<string>();
        foreach (var server in servers)
        {
            var error = await _yarp.Value.GetRequiredService<IHttpForwarder>().SendAsync(context, $"{_scheme}://{server}", _http, Config, new Transformer(options, mark));
            if (error == ForwarderError.None || context.Response.HasStarted || context.RequestAborted.IsCancellationRequested)
                return null;

            var cause = context.Features.Get<IForwarderErrorFeature>()?.Exception;
            problems.Add($"{server}: {cause?.GetBaseException().Message ?? error.ToString()}");
            context.Response.Clear();
            if (!IsRepeatable(context.Request) && !IsUnsent(cause))
                return $"{problems[^1]}. The request may have been carried out";
        }

        return problems.Count > 0 ? string.Join("; ", problems) : NoServer;
    }

    /// <summary>Sends a request of its own to the first server that can be reached, with the caller's token.</summary>
    /// <param name="target">Path and query.</param>
    /// <param name="patience">How long each server may take.</param>
    /// <inheritdoc cref="TryForwardAsync"/>
    /// <returns>The status and the text of the answer; 502 and the reason when there is none.</returns>
    public async Task<(int Status, string Answer)> SendAsync(HttpContext caller, IEnumerable<string> servers, HttpMethod method, string target, byte[]? json, KeyValuePair<string, string> mark, TimeSpan patience)
    {
        var problem = NoServer;
        foreach (var server in servers)
        {
            using var request = new HttpRequestMessage(method, $"{_scheme}://{server}{target}") { Version = Config.Version!, VersionPolicy = Config.VersionPolicy!.Value };
            if (json is not null)
                request.Content = new ByteArrayContent(json);
            request.Headers.Add(mark.Key, mark.Value);
            foreach (var name in (string[])["X-Nomad-Token", "Authorization", "Cookie"])
                request.Headers.TryAddWithoutValidation(name, caller.Request.Headers[name].ToString());
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(caller.RequestAborted);
            deadline.CancelAfter(patience);
            try
            {
                using var response = await _http.SendAsync(request, deadline.Token);
                return ((int)response.StatusCode, await response.Content.ReadAsStringAsync(deadline.Token));
            }
            catch (Exception e) when (e is HttpRequestException or SocketException or IOException or OperationCanceledException
                && !caller.RequestAborted.IsCancellationRequested)
            {
                problem = $"{server}: {(deadline.IsCancellationRequested ? $"no answer within {patience.TotalSeconds:0} s" : e.GetBaseException().Message)}";
                if (method != HttpMethod.Get && !IsUnsent(e))
                    break;
            }
        }

        return (StatusCodes.Status502BadGateway, problem);
    }

    public void Dispose()
    {
        _http.Dispose();
        if (_yarp.IsValueCreated)
            _yarp.Value.Dispose();
    }

    // A WebSocket may have started a command.
    private static bool IsRepeatable(HttpRequest request) => (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method)) && !IsWebSocket(request.HttpContext);

    private static bool IsWebSocket(HttpContext context) =>
        context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true } || context.Features.Get<IHttpExtendedConnectFeature>() is { IsExtendedConnect: true };

    // The handler reports its connect timeout as a cancellation.
    private static bool IsUnsent(Exception? cause) =>
        cause is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError }
            or OperationCanceledException { InnerException: TimeoutException };

    private sealed class Transformer(ApiOptions options, KeyValuePair<string, string> mark) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
        {
            await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);

            // As it was sent: what is escaped in a job's ID stays so.
            var raw = httpContext.Features.Get<IHttpRequestFeature>()?.RawTarget;
            proxyRequest.RequestUri = new Uri(destinationPrefix + (raw is ['/', ..] ? raw : httpContext.Request.GetEncodedPathAndQuery()), new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
            proxyRequest.Headers.Host = null;
            proxyRequest.Headers.TryAddWithoutValidation(mark.Key, mark.Value);
            proxyRequest.Headers.TryAddWithoutValidation("X-Forwarded-For", $"{httpContext.Connection.RemoteIpAddress} ({options.Name}, region {options.Region})");

            // The web UI takes forms from its own host only.
            if (!httpContext.Request.Headers.ContainsKey("X-Forwarded-Host"))
                proxyRequest.Headers.TryAddWithoutValidation("X-Forwarded-Host", httpContext.Request.Host.Value);
        }

        public override async ValueTask<bool> TransformResponseAsync(HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
        {
            var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);

            // A stream such as a log can wait long for its first line. The caller needs the status before.
            if (proxyResponse is { Content.Headers.ContentLength: null } && !IsWebSocket(httpContext))
                await httpContext.Response.Body.FlushAsync(cancellationToken);
            return hasBody;
        }
    }
}
