using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Actors.Api.Following;

/// <summary>The ways in which git servers prove that they know the secret of a webhook.</summary>
internal static class WebhookProof
{
    private const string Basic = "Basic ";
    private const string SigningToken = "whsec_";

    /// <param name="secret">"": no request is valid.</param>
    public static bool IsValid(IHeaderDictionary headers, ReadOnlySpan<byte> body, string secret) => secret.Length > 0
        && (HasSignature(headers, body, secret) || HasStandardSignature(headers, body, secret) || HasSecret(headers, secret));

    // GitHub, Gitea and Forgejo send the first header, and Bitbucket the second.
    private static bool HasSignature(IHeaderDictionary headers, ReadOnlySpan<byte> body, string secret)
    {
        var signature = $"sha256={Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), body))}";
        return AreEqual(headers["X-Hub-Signature-256"], signature) || AreEqual(headers["X-Hub-Signature"], signature);
    }

    // GitLab's signing tokens follow the specification Standard Webhooks. The age is not checked, because a repeated event does no harm.
    private static bool HasStandardSignature(IHeaderDictionary headers, ReadOnlySpan<byte> body, string secret)
    {
        if (!secret.StartsWith(SigningToken, StringComparison.Ordinal) || Decode(secret[SigningToken.Length..]) is not { Length: > 0 } key) return false;
        using var hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
        hmac.AppendData(Encoding.UTF8.GetBytes($"{headers["webhook-id"]}.{headers["webhook-timestamp"]}."));
        hmac.AppendData(body);
        var signature = $"v1,{Convert.ToBase64String(hmac.GetHashAndReset())}";
        return headers["webhook-signature"].ToString().Split(' ').Any(sent => AreEqual(sent, signature));
    }

    // GitLab's secret tokens have their own header. Azure DevOps signs nothing, and sends a user name and a password.
    private static bool HasSecret(IHeaderDictionary headers, string secret)
    {
        var authorization = headers.Authorization.ToString();
        var login = authorization.StartsWith(Basic, StringComparison.OrdinalIgnoreCase) ? Decode(authorization[Basic.Length..]) : [];
        return AreEqual(headers["X-Gitlab-Token"], secret) || AreEqual(Encoding.UTF8.GetString(login).Split(':', 2).ElementAtOrDefault(1), secret);
    }

    private static byte[] Decode(string text) => Base64.IsValid(text) ? Convert.FromBase64String(text) : [];

    private static bool AreEqual(string? sent, string expected) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(sent ?? ""), Encoding.UTF8.GetBytes(expected));
}
