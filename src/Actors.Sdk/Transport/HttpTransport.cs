using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using Actors.Contracts;
using Actors.Contracts.Serialization;

namespace Actors.Sdk.Transport;

/// <summary>Sends messages for a region ("": that of the servers) to <c>/v1/message</c>. When a server fails or does not answer, the next one is used from then on.</summary>
internal sealed class HttpTransport(HttpConnections http, HttpServers servers, string region) : IRegionTransport
{
    private const int MaxAnswerBytes = 32 * 1024 * 1024;

    /// <summary>For each request that waits for an answer, the server that got it last.</summary>
    private readonly ConcurrentDictionary<object, int> _unanswered = new(ReferenceEqualityComparer.Instance);

    private int _current;

    public async Task<object> AskAsync(object request, bool isRepeated, CancellationToken cancellationToken)
    {
        if (isRepeated && _unanswered.TryGetValue(request, out var silent))
            Leave(silent);
        var current = _unanswered[request] = Volatile.Read(ref _current);
        Uri? server = null;
        try
        {
            var known = await servers.FindAsync(cancellationToken).ConfigureAwait(false);
            server = known[current % known.Count];
            using var message = new HttpRequestMessage(HttpMethod.Post, new Uri(server, $"/v1/message?type={Uri.EscapeDataString(Manifests.Of(request))}{QueryOf(region)}")) { Content = ContentOf(request) };
            using var response = await http.SendAsync(message, cancellationToken).ConfigureAwait(false);
            await response.Content.LoadIntoBufferAsync(MaxAnswerBytes, cancellationToken).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
            if (response.IsSuccessStatusCode && response.Headers.TryGetValues(GatewayProtocol.HttpTypeHeader, out var types))
                return GatewayProtocol.ReadAnswer(types.First(), body);
            var refused = new CommandRefused(KindOf(response), System.Text.Encoding.UTF8.GetString(body));
            if (refused.Kind is RefusalKind.Unavailable or RefusalKind.Timeout)
                Leave(current);
            return refused;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            Leave(current);
            var cause = e.InnerException as AuthenticationException ?? e;
            return new CommandRefused(IsUnsent(e) ? RefusalKind.Unavailable : RefusalKind.Timeout, $"Cannot reach {server?.ToString() ?? "a server"}: {cause.Message}");
        }
        finally
        {
            _unanswered.TryRemove(KeyValuePair.Create(request, current));
        }
    }

    /// <summary>What names the region in an address.</summary>
    public static string QueryOf(string region) => region.Length > 0 ? $"&region={Uri.EscapeDataString(region)}" : "";

    /// <summary>The kind of a refusal by the status that the HTTP API gives it.</summary>
    public static RefusalKind KindOf(HttpResponseMessage response) => response.StatusCode switch
    {
        HttpStatusCode.NotFound => RefusalKind.NotFound,
        HttpStatusCode.Conflict => RefusalKind.Conflict,
        HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized => RefusalKind.Forbidden,
        HttpStatusCode.TooManyRequests => RefusalKind.Overloaded,
        HttpStatusCode.InternalServerError when LacksLeader(response) => RefusalKind.Unavailable,
        HttpStatusCode.InternalServerError => RefusalKind.UnknownRegion,
        HttpStatusCode.ServiceUnavailable => RefusalKind.Unavailable,

        // An agent or a proxy may have passed the request on.
        > HttpStatusCode.InternalServerError => RefusalKind.Timeout,
        _ => RefusalKind.Invalid,
    };

    private static bool IsUnsent(Exception failure) => (failure as HttpRequestException)?.HttpRequestError
        is HttpRequestError.NameResolutionError or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError;

    private static bool LacksLeader(HttpResponseMessage response) => response.Headers.TryGetValues("X-Actors-Error", out var codes) && codes.Contains("no-leader");

    // Only one of several callers that see a server fail moves on to the next.
    private void Leave(int current) => Interlocked.CompareExchange(ref _current, current + 1, current);

    private static ByteArrayContent ContentOf(object request)
    {
        using var clock = WireClock.By(TimeProvider.System);
        return new ByteArrayContent(Manifests.Write(request)) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
    }
}
