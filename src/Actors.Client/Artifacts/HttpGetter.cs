using System.Net;
using System.Net.Security;

namespace Actors.Client.Artifacts;

/// <summary>Fetches a file over HTTP.</summary>
internal static class HttpGetter
{
    private const int MaxRedirects = 10;

    private static readonly HashSet<string> Secrets = new(StringComparer.OrdinalIgnoreCase) { "Authorization", "Cookie", "Cookie2", "WWW-Authenticate" };

    private static readonly HttpClient Checked = NewClient(insecure: false);
    private static readonly HttpClient Unchecked = NewClient(insecure: true);

    /// <summary>Fetches it into a file.</summary>
    /// <exception cref="ArtifactException">It can't be had.</exception>
    public static async Task GetAsync(Uri address, string path, Fetching fetching, CancellationToken cancellationToken)
    {
        using var response = await SendAsync(NewRequest(address, fetching), address, fetching, cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw Refused(response, address);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await fetching.SaveAsync(body, path, response.Content.Headers.ContentLength ?? 0, 0, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Fetches a short text, such as a list of checksums.</summary>
    /// <exception cref="ArtifactException">It can't be had, or is no short text.</exception>
    public static async Task<string> TextAsync(Uri address, Fetching fetching, CancellationToken cancellationToken)
    {
        const int most = 1 << 20;
        using var response = await SendAsync(NewRequest(address, fetching), address, fetching, cancellationToken).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw Refused(response, address);
        await using var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        var buffer = new byte[most + 1];
        var length = await body.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
        return length > most ? throw new ArtifactException($"{Shown(address)} is longer than 1 MiB") : System.Text.Encoding.UTF8.GetString(buffer, 0, length);
    }

    /// <summary>Sends a request, and follows where the server leads. What goes wrong on the way is an error that may pass.</summary>
    /// <param name="newRequest">Makes the request for an address. The second argument tells whether that is of the first address's host, which alone hears its credentials.</param>
    public static async Task<HttpResponseMessage> SendAsync(Func<Uri, bool, HttpRequestMessage> newRequest, Uri address, Fetching fetching, CancellationToken cancellationToken)
    {
        try
        {
            var next = address;
            for (var redirects = 0; ; redirects++)
            {
                using var request = newRequest(next, IsOfHost(next, address));
                var response = await (fetching.Insecure ? Unchecked : Checked).SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken).ConfigureAwait(false);
                if (RedirectOf(response, next) is not { } target || redirects == MaxRedirects) return response;
                response.Dispose();
                next = target;
            }
        }
        catch (HttpRequestException e)
        {
            throw new ArtifactException($"cannot reach {Shown(address)}: {e.InnerException?.Message ?? e.Message}", recoverable: true, e);
        }
    }

    /// <summary>What a refusal means.</summary>
    public static ArtifactException Refused(HttpResponseMessage response, Uri address) =>
        new($"{Shown(address)} answered {(int)response.StatusCode} {response.ReasonPhrase}", recoverable: true);

    /// <summary>An address without its credentials.</summary>
    public static string Shown(Uri address) => new UriBuilder(address) { UserName = "", Password = "", Query = "" }.Uri.ToString();

    private static Func<Uri, bool, HttpRequestMessage> NewRequest(Uri first, Fetching fetching) => (address, isTrusted) =>
    {
        var request = new HttpRequestMessage(HttpMethod.Get, new UriBuilder(address) { UserName = "", Password = "" }.Uri);
        if (isTrusted && first.UserInfo.Length > 0)
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(Uri.UnescapeDataString(first.UserInfo))));
        foreach (var (name, value) in fetching.Headers.Where(header => isTrusted || !Secrets.Contains(header.Key))) request.Headers.TryAddWithoutValidation(name, value);
        return request;
    };

    /// <summary>As Go's client: the same host or one below it, whatever the port. What was sent encrypted is never sent in the clear.</summary>
    private static bool IsOfHost(Uri address, Uri first) =>
        (address.Host.Equals(first.Host, StringComparison.OrdinalIgnoreCase) || (first.HostNameType == UriHostNameType.Dns && address.Host.EndsWith($".{first.Host}", StringComparison.OrdinalIgnoreCase)))
        && (address.Scheme == first.Scheme || address.Scheme == Uri.UriSchemeHttps);

    private static Uri? RedirectOf(HttpResponseMessage response, Uri from)
    {
        if (response.StatusCode is not (HttpStatusCode.MovedPermanently or HttpStatusCode.Found or HttpStatusCode.SeeOther or HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect) || response.Headers.Location is not { } location) return null;
        var target = new Uri(from, location);
        return target.Scheme == Uri.UriSchemeHttps || (target.Scheme == Uri.UriSchemeHttp && from.Scheme == Uri.UriSchemeHttp) ? target : null;
    }

    private static HttpClient NewClient(bool insecure) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        ConnectTimeout = TimeSpan.FromSeconds(30),
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
        // An archive is kept as it is: only its own name says how it is unpacked.
        AutomaticDecompression = DecompressionMethods.None,
        // Only what the job asks for by name: the artifact of one job is no reason to trust less elsewhere.
        SslOptions = insecure ? new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true } : new(),
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
        DefaultRequestHeaders = { UserAgent = { UserAgent.Value } },
    };
}
