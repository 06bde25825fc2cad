using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Actors.Server.Following;

/// <summary>Sends JSON to a server outside the region. Redirects are not followed, and the answer's body is not read.</summary>
public static class JsonPost
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);

    /// <param name="trust">Null: the CAs that the machine trusts.</param>
    /// <returns>Why it failed, or null. The text names only the host: the rest of the URL may be a secret.</returns>
    public static async Task<string?> SendAsync(Uri url, JsonNode body, Action<HttpRequestHeaders> addHeaders, X509ChainPolicy? trust, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !url.IsLoopback, SslOptions = { CertificateChainPolicy = trust } }) { Timeout = Deadline };
        using var request = new HttpRequestMessage(HttpMethod.Post, url) { Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json") };
        request.Headers.UserAgent.ParseAdd("Actors");
        addHeaders(request.Headers);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
            return response.IsSuccessStatusCode ? null : $"{url.Authority} answered with status {(int)response.StatusCode} ({response.StatusCode})";
        }
        catch (HttpRequestException e)
        {
            return $"cannot reach {url.Authority}: {ForeignText.Line(e.GetBaseException().Message).TrimEnd('.')}";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{url.Authority} did not answer within {Deadline.TotalSeconds:0} s";
        }
    }
}
