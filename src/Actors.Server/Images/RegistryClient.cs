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
    private const int MaxRedirects = 5;

    private static readonly string ManifestTypes = string.Join(", ", ImageManifest.IndexTypes.Concat(ImageManifest.ImageTypes));

    // The author of a job chooses the host, so each address that it leads to is checked before it is asked.
    private static readonly HttpClient Http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        MaxResponseContentBufferSize = MaxAnswerBytes,
        DefaultRequestHeaders = { UserAgent = { new("Actors", null) } },
    };

    /// <exception cref="HttpRequestException">The registry does not answer with a digest. The message contains nothing of its answer but the status.</exception>
    public static async Task<string> GetDigestAsync(RegistryImage image, CancellationToken cancellationToken)
    {
        using var head = await AskAsync(HttpMethod.Head, image, cancellationToken).ConfigureAwait(false);
        if (head.Headers.TryGetValues("Docker-Content-Digest", out var values) && values.First() is var digest && RegionImage.IsDigest(digest))
            return digest;

        // A store of files, to which a registry may redirect, names no digest.
        using var whole = await AskAsync(HttpMethod.Get, image, cancellationToken).ConfigureAwait(false);
        var manifest = await whole.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false);
        return IsManifest(manifest) ? ImageDigest.Of(manifest) : throw Problem("its registry sent no digest");
    }

    /// <summary>Follows redirects, and authenticates where it is asked to.</summary>
    /// <returns>A successful answer.</returns>
    private static async Task<HttpResponseMessage> AskAsync(HttpMethod method, RegistryImage image, CancellationToken cancellationToken)
    {
        var (address, redirects) = (image.ManifestAddress, 0);
        AuthenticationHeaderValue? credentials = null;
        while (true)
        {
            using var request = new HttpRequestMessage(method, address) { Headers = { Authorization = credentials } };
            request.Headers.TryAddWithoutValidation("Accept", ManifestTypes);
            var response = await Http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
                return response;
            var (status, location, challenge) = (response.StatusCode, response.Headers.Location, response.Headers.WwwAuthenticate.FirstOrDefault());
            response.Dispose();
            if ((int)status is >= 300 and < 400 && location is not null)
            {
                if (!Uri.TryCreate(address, location, out var target) || !MayAsk(target, image))
                    throw Problem("its registry redirects to an address without HTTPS");
                if (++redirects > MaxRedirects)
                    throw Problem("its registry redirects too often");
                (address, credentials) = (target, IsSameServer(address, target) ? credentials : null);
                continue;
            }

            credentials = status == HttpStatusCode.Unauthorized && credentials is null
                ? await AuthenticateAsync(image, address, challenge, cancellationToken).ConfigureAwait(false) ?? throw Refusal(status)
                : throw Refusal(status);
        }
    }

    // The answer of a token service is sent to the registry. So a remote registry must not name a service of this machine, or a cloud's metadata service.
    private static bool MayAsk(Uri address, RegistryImage image) =>
        address.IsLoopback ? image.ManifestAddress.IsLoopback && address.Scheme is "http" or "https" : address.Scheme == Uri.UriSchemeHttps;

    private static bool IsSameServer(Uri one, Uri other) => (one.Scheme, one.Authority) == (other.Scheme, other.Authority);

    private static bool IsManifest(byte[] answer)
    {
        try
        {
            using var json = JsonDocument.Parse(answer);
            return json.RootElement.TryGetProperty("schemaVersion", out var version) && version.TryGetInt32(out var number) && number == 2;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    private static HttpRequestException Refusal(HttpStatusCode status) => Problem(status switch
    {
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => "its registry requires a login. Add an auth block to the task's config",
        HttpStatusCode.NotFound => "its registry has no such tag",
        _ => $"its registry answered {(int)status}",
    });

    private static HttpRequestException Problem(string message) => new(HttpRequestError.InvalidResponse, message, statusCode: HttpStatusCode.BadGateway);

    /// <param name="address">Where the challenge came from. The task's login is only for the registry that the task names.</param>
    private static async Task<AuthenticationHeaderValue?> AuthenticateAsync(
        RegistryImage image, Uri address, AuthenticationHeaderValue? challenge, CancellationToken cancellationToken)
    {
        var login = image.Login is not null && IsSameServer(address, image.ManifestAddress) ? new AuthenticationHeaderValue("Basic", image.Login) : null;
        if (challenge is not { Parameter: { } text } || !challenge.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase))
            return login;
        var parameters = Parameter().Matches(text).ToLookup(match => match.Groups[1].Value, match => match.Groups[2].Value, StringComparer.OrdinalIgnoreCase);
        if (!Uri.TryCreate(parameters["realm"].FirstOrDefault(), UriKind.Absolute, out var realm) || !MayAsk(realm, image))
            throw Problem("its registry names a token service without HTTPS");

        // After a redirect, the repository may have another name.
        var scope = (address == image.ManifestAddress ? null : parameters["scope"].FirstOrDefault()) ?? $"repository:{image.Repository}:pull";
        var query = $"service={Uri.EscapeDataString(parameters["service"].FirstOrDefault() ?? "")}&scope={Uri.EscapeDataString(scope)}";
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
