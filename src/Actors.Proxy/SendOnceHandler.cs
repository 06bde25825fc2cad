namespace Actors.Proxy;

/// <summary>
/// Keeps <see cref="SocketsHttpHandler"/> from repeating requests that change something. When a connection is closed without an answer, that handler sends
/// a request up to three more times if it has no content or expects "100 Continue", whatever its method. It has no setting for this.
/// </summary>
internal sealed class SendOnceHandler(SocketsHttpHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // HTTP/2 repeats only what the instance says it has not begun.
        if (request.Version.Major == 1 && request.Method.Method is not ("GET" or "HEAD" or "OPTIONS" or "TRACE"))
        {
            request.Content ??= new ByteArrayContent([]);

            // The proxy itself tells the caller to continue.
            request.Headers.Remove("Expect");
        }

        return base.SendAsync(request, cancellationToken);
    }
}
