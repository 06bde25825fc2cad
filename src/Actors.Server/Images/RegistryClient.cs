using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;
using Actors.Contracts.Images;

namespace Actors.Server.Images;

/// <summary>Asks container registries for the digests of tags (OCI distribution API, with Docker's token authentication).</summary>
internal static partial class RegistryClient
{
    private const int MaxAnswerBytes = 256 << 10;

    private const string ManifestTypes = "application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json, "
        + "application/vnd.oci.image.manifest.v1+json, application/vnd.docker.distribution.manifest.v2+json";

    // The author of a job chooses the host, so it must not lead the server to other addresses.
    private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        MaxResponseContentBufferSize = MaxAnswerBytes,
        DefaultRequestHeaders = { UserAgent = { new("Actors", null) } },
    };

    /// <exception cref="HttpRequestException">The registry does not answer with a digest. The message contains nothing of its answer but the status.</exception>
    public static async Task<string> GetDigestAsync(RegistryImage image, CancellationToken cancellationToken)
    {
        var address = image.ManifestAddress;
        using var first = await HeadAsync(address, null, cancellationToken).ConfigureAwait(false);
        if (first.StatusCode != HttpStatusCode.Unauthorized || await AuthenticateAsync(image, first.Headers.WwwAuthenticate.FirstOrDefault(), cancellationToken).ConfigureAwait(false) is not { } credentials)
            return DigestOf(first);
        using var second = await HeadAsync(address, credentials, cancellationToken).ConfigureAwait(false);
        return DigestOf(second);
    }

    private static string DigestOf(HttpResponseMessage response) =>
        !response.IsSuccessStatusCode ? throw Refusal(response.StatusCode)
        : response.Headers.TryGetValues("Docker-Content-Digest", out var values) && values.First() is var digest && RegionImage.IsDigest(digest) ? digest
        : throw Problem("its registry sent no digest");

    private static HttpRequestException Refusal(HttpStatusCode status) => Problem(status switch
    {
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => "its registry requires a login. Add an auth block to the task's config",
        HttpStatusCode.NotFound => "its registry has no such tag",
        _ => $"its registry answered {(int)status}",
    });

    private static HttpRequestException Problem(string message) => new(HttpRequestError.InvalidResponse, message, statusCode: HttpStatusCode.BadGateway);

    private static async Task<HttpResponseMessage> HeadAsync(Uri address, AuthenticationHeaderValue? credentials, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, address) { Headers = { Authorization = credentials } };
        request.Headers.TryAddWithoutValidation("Accept", ManifestTypes);
        return await Http.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    private static async Task<AuthenticationHeaderValue?> AuthenticateAsync(RegistryImage image, AuthenticationHeaderValue? challenge, CancellationToken cancellationToken)
    {
        var login = image.Login is null ? null : new AuthenticationHeaderValue("Basic", image.Login);
        if (challenge is not { Parameter: { } text } || !challenge.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return login;
        var parameters = Parameter().Matches(text).ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value, StringComparer.OrdinalIgnoreCase);

        // The answer of the realm is sent to the registry. So a remote registry must not name a service of this machine, or a cloud's metadata service.
        if (!Uri.TryCreate(parameters["realm"].FirstOrDefault(), UriKind.Absolute, out var realm)
            || !(realm.IsLoopback ? image.ManifestAddress.IsLoopback && realm.Scheme is "http" or "https" : realm.Scheme == Uri.UriSchemeHttps))
            throw Problem("its registry names a token service without HTTPS");
        var query = $"service={Uri.EscapeDataString(parameters["service"].FirstOrDefault() ?? "")}&scope={Uri.EscapeDataString($"repository:{image.Repository}:pull")}";
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{realm.GetLeftPart(UriPartial.Query)}{(realm.Query.Length > 0 ? '&' : '?')}{query}") { Headers = { Authorization = login } };
        using var response = await Http.SendAsync(request, cancellationToken).ConfigureAwait(false);
        return response.IsSuccessStatusCode
            ? ReadToken(await response.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false)) ?? throw Problem("its registry sent no token")
            : throw Refusal(response.StatusCode);
    }

    private static AuthenticationHeaderValue? ReadToken(byte[] answer)
    {
        try
        {
            using var json = JsonDocument.Parse(answer);
            return json.RootElement.TryGetProperty("token", out var token) || json.RootElement.TryGetProperty("access_token", out token) ? new("Bearer", token.GetString()) : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    [GeneratedRegex("(\\w+)=\"([^\"]*)\"", RegexOptions.NonBacktracking)]
    private static partial Regex Parameter();
}
