using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Actors.ObjectStore;

/// <summary>Who asks an object store.</summary>
/// <param name="KeyId">The access key's id.</param>
/// <param name="Secret">The access key's secret.</param>
/// <param name="Token">The session's token, or "".</param>
public sealed record S3Credentials(string KeyId, string Secret, string Token);

/// <summary>Signs with version 4 the requests that do not go through <see cref="S3Bucket"/>: for artifacts, and for Auto Scaling groups.</summary>
public static class S3Signature
{
    /// <summary>The SHA-256 of a request without a body.</summary>
    public const string EmptyHash = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";

    /// <summary>Signs a request: adds the headers <c>x-amz-date</c>, <c>x-amz-content-sha256</c> and <c>Authorization</c>.</summary>
    /// <param name="bodyHash">The SHA-256 of the body, in hexadecimal digits.</param>
    public static void Sign(HttpRequestMessage request, S3Credentials credentials, string region, DateTimeOffset now, string bodyHash = EmptyHash, string service = "s3")
    {
        var stamp = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        request.Headers.TryAddWithoutValidation("x-amz-content-sha256", bodyHash);
        request.Headers.TryAddWithoutValidation("x-amz-date", stamp);
        if (credentials.Token.Length > 0) request.Headers.TryAddWithoutValidation("x-amz-security-token", credentials.Token);

        var address = request.RequestUri!;
        var headers = request.Headers.NonValidated.Select(h => (Name: h.Key.ToLowerInvariant(), Value: string.Join(',', h.Value).Trim()))
            .Append((Name: "host", Value: address.IsDefaultPort ? address.Host : $"{address.Host}:{address.Port}"))
            .OrderBy(h => h.Name, StringComparer.Ordinal).ToList();
        var names = string.Join(';', headers.Select(h => h.Name));
        var canonical = string.Join('\n',
            request.Method.Method, address.AbsolutePath, CanonicalQuery(address.Query),
            string.Concat(headers.Select(h => $"{h.Name}:{h.Value}\n")), names, bodyHash);

        var scope = $"{stamp[..8]}/{region}/{service}/aws4_request";
        var toSign = $"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)))}";
        var key = ((string[])[stamp[..8], region, service, "aws4_request"])
            .Aggregate(Encoding.UTF8.GetBytes("AWS4" + credentials.Secret), (k, part) => HMACSHA256.HashData(k, Encoding.UTF8.GetBytes(part)));
        var signature = Convert.ToHexStringLower(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(toSign)));
        request.Headers.TryAddWithoutValidation("Authorization", $"AWS4-HMAC-SHA256 Credential={credentials.KeyId}/{scope},SignedHeaders={names},Signature={signature}");
    }

    private static string CanonicalQuery(string query) => string.Join('&', query.TrimStart('?')
        .Split('&', StringSplitOptions.RemoveEmptyEntries)
        .Select(p => p.Contains('=', StringComparison.Ordinal) ? p : p + "=")
        .Order(StringComparer.Ordinal));
}
