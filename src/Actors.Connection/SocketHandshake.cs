using System.Net;
using System.Text;

namespace Actors.Connection;

/// <summary>Sends the request that opens a WebSocket, and keeps the text of a refusal. <c>ClientWebSocket</c> keeps only its status.</summary>
internal sealed class SocketHandshake(HttpClient http) : HttpMessageHandler
{
    private const int MaxReasonBytes = 4096;

    /// <summary>The status of the refusal; null: there was none.</summary>
    public HttpStatusCode? Status { get; private set; }

    /// <summary>Why the agent refused, or "".</summary>
    public string Reason { get; private set; } = "";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols) return response;
        using (response)
        {
            Status = response.StatusCode;
            if (response.Content.Headers.ContentType?.MediaType == "text/plain")
            {
                var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
                var bytes = new byte[MaxReasonBytes];
                var length = await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
                Reason = Encoding.UTF8.GetString(bytes, 0, length).Trim();
            }

            return new HttpResponseMessage(response.StatusCode);
        }
    }
}
