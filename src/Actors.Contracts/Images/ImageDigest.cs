using System.Security.Cryptography;

namespace Actors.Contracts.Images;

/// <summary>Digests as registries write them: <c>sha256:…</c>.</summary>
public static class ImageDigest
{
    /// <summary>The digest of a manifest or a blob.</summary>
    public static string Of(ReadOnlySpan<byte> bytes) => Format(SHA256.HashData(bytes));

    /// <summary>The digest of the rest of a stream.</summary>
    public static async Task<string> OfAsync(Stream stream, CancellationToken cancellation) =>
        Format(await SHA256.HashDataAsync(stream, cancellation).ConfigureAwait(false));

    private static string Format(byte[] hash) => "sha256:" + Convert.ToHexStringLower(hash);
}
