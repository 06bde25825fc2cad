using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using Actors.Tls;

namespace Actors.Server.Certificates;

internal sealed record RenewalWindow(DateTimeOffset Start, DateTimeOffset End);

/// <summary>When an authority wants a certificate to be renewed (RFC 9773).</summary>
/// <param name="Explanation">The URL of a page with the reason, or "".</param>
/// <param name="RetryAfter">When it wants to be asked again; null: it does not say.</param>
internal sealed record RenewalInfo(RenewalWindow Window, string Explanation, TimeSpan? RetryAfter)
{
    /// <summary>The key of the renewal information URL in the ACME server's directory.</summary>
    public const string Function = "renewalInfo";

    private const int MaxUrlLength = 500;

    /// <summary>The ID of a certificate at its authority; null: it does not name the authority's key.</summary>
    public static string? IdOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier is { } key
            ? $"{Base64Url.EncodeToString(key.Span)}.{Base64Url.EncodeToString(certificate.SerialNumberBytes.Span)}"
            : null;
    }

    /// <returns>Null: the authority offers none.</returns>
    /// <exception cref="AcmeException">It does not answer, or the answer is invalid.</exception>
    public static async Task<RenewalInfo?> FetchAsync(AcmeOptions options, string pem, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            // These requests are not signed, so any key will do.
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using var session = new AcmeSession(options, key, time);
            await session.ReadDirectoryAsync(cancellationToken).ConfigureAwait(false);
            return session.FindUrl(Function) is { } url && IdOf(pem) is { } id
                ? Read(await session.GetAsync($"{url.TrimEnd('/')}/{id}", cancellationToken).ConfigureAwait(false))
                : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or CryptographicException or FormatException or TlsException)
        {
            throw new AcmeException(e.Message, e);
        }
    }

    private static RenewalInfo Read(AcmeAnswer answer)
    {
        var suggested = answer.Json["suggestedWindow"];
        var window = new RenewalWindow(TimeOf(suggested, "start"), TimeOf(suggested, "end"));
        var page = Uri.TryCreate(answer.Json["explanationURL"]?.ToString(), UriKind.Absolute, out var url) ? url.AbsoluteUri : "";
        return window.Start < window.End
            ? new RenewalInfo(window, page.Length > MaxUrlLength ? "" : page, answer.RetryAfter)
            : throw new JsonException("The suggested window ends before it starts.");
    }

    private static DateTimeOffset TimeOf(JsonNode? window, string name) =>
        DateTimeOffset.Parse(AcmeSession.Text(window, name), CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal);
}
