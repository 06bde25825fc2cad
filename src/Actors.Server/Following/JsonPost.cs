using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Actors.Server.Following;

/// <param name="Text">Names only the host: the rest of the URL may be a secret.</param>
/// <param name="Status">Of the answer; 0: there was none.</param>
public sealed record PostFailure(string Text, int Status = 0);

/// <summary>Sends JSON to a server outside the region. Redirects are not followed, and the answer's body is not read.</summary>
public static class JsonPost
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);

    /// <param name="body">Null: the request is a GET.</param>
    /// <param name="trust">Null: the CAs that the machine trusts.</param>
    /// <returns>Why it failed, or null.</returns>
    public static async Task<PostFailure?> SendAsync(
        Uri url, JsonNode? body, Action<HttpRequestHeaders> addHeaders, X509ChainPolicy? trust, CancellationToken cancellationToken)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !url.IsLoopback, SslOptions = { CertificateChainPolicy = trust } }) { Timeout = Deadline };
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        request.Headers.UserAgent.ParseAdd("Actors");
        addHeaders(request.Headers);
        try
        {
            using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
            var status = (int)response.StatusCode;
            return response.IsSuccessStatusCode ? null : new PostFailure($"{url.Authority} answered with status {status} ({response.StatusCode})", status);
        }
        catch (HttpRequestException e)
        {
            return new PostFailure($"cannot reach {url.Authority}: {ForeignText.Line(e.GetBaseException().Message).TrimEnd('.')}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new PostFailure($"{url.Authority} did not answer within {Deadline.TotalSeconds:0} s");
        }
    }
}
