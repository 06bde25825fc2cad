using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Actors.Proxy;

/// <summary>Decides for one instance whether a caller has left because the instance hangs. YARP gives 400 or 502, whatever the reason was.</summary>
internal sealed class AbandonedRequests
{
    private const int MaxSlowPaths = 100;
    private const double SlowUploadBytesPerSecond = 16 * 1024;

    /// <summary>Below 5 s, which is the shortest usual timeout of callers.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan UsualTimeout = new Ingress.IngressRule().IdleTimeout;

    /// <summary>The paths that have succeeded after a long wait, as those of long polls do.</summary>
    private ConcurrentDictionary<string, bool>? _slowPaths;

    public void RecordAnswer(HttpContext context, TimeSpan elapsed)
    {
        if (elapsed < LongWait || context.Response.StatusCode >= StatusCodes.Status400BadRequest) return;
        var paths = LazyInitializer.EnsureInitialized(ref _slowPaths, () => new ConcurrentDictionary<string, bool>());
        if (paths.Count < MaxSlowPaths) paths[context.Request.Path.Value ?? ""] = true;
    }

    /// <summary>The status for the log and the meter: 504 if the instance has failed the caller, otherwise nginx's 499.</summary>
    /// <param name="timeout">That of the service. A longer one than usual declares that its answers take long.</param>
    public int StatusOf(HttpRequest request, ForwarderError error, TimeSpan elapsed, TimeSpan timeout)
    {
        // Other errors mean that the caller was still sending, or that the headers of the answer have arrived.
        // Which of two cancellations YARP reports is a race, so the end of a chunked body is checked too.
        var isSending = request.Headers.TransferEncoding.Count > 0 && !request.CheckTrailersAvailable();
        var isUnanswered = error == ForwarderError.RequestCanceled && !isSending;
        var uploadSeconds = (request.ContentLength ?? 0) / SlowUploadBytesPerSecond;
        var hasWaitedLong = (elapsed - LongWait).TotalSeconds >= uploadSeconds;
        var mayBeSlow = timeout > UsualTimeout || IsSubscription(request) || _slowPaths?.ContainsKey(request.Path.Value ?? "") == true;
        return isUnanswered && hasWaitedLong && !mayBeSlow ? StatusCodes.Status504GatewayTimeout : StatusCodes.Status499ClientClosedRequest;
    }

    // A stream may send its headers only with its first event.
    private static bool IsSubscription(HttpRequest request)
    {
        var isGrpc = request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;
        return isGrpc
            ? request.Headers.GrpcTimeout.Count == 0
            : request.Headers.Accept.ToString().Contains("text/event-stream", StringComparison.OrdinalIgnoreCase);
    }
}
