using System.Globalization;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Actors.Server.Variables;
using Actors.State.Volumes;

namespace Actors.Server.Backups;

/// <summary>
/// A gzipped segment as the target has it: the nonce, the ciphertext and the tag of AES-GCM. Its name tells what it is, and ends with its hash like
/// the names of restic's files, so that servers copy and repair it in the same way.
/// </summary>
internal sealed partial record WalFile(string Name, ArchivedSegment Segment)
{
    private const int NonceBytes = 12;
    private const int TagBytes = 16;

    /// <returns>Null: it is the name of something else.</returns>
    public static WalFile? Parse(string name)
    {
        if (NamePattern().Match(name) is not { Success: true, Groups: var parts }) return null;
        var number = long.Parse(parts["number"].Value, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var closedAt = DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(parts["time"].Value, CultureInfo.InvariantCulture));
        return new WalFile(name, new ArchivedSegment(parts["line"].Value, number, closedAt));
    }

    /// <summary>The nonce follows from the content. So a segment that is stored again, after a crash, becomes the same file.</summary>
    /// <exception cref="InvalidDataException">The segment cannot have a name.</exception>
    public static (WalFile File, byte[] Content) Seal(Keyring keyring, ArchivedSegment segment, ReadOnlySpan<byte> gzipped)
    {
        var label = LabelOf(segment);
        var content = new byte[NonceBytes + gzipped.Length + TagBytes];
        HMACSHA256.HashData(keyring.Derive($"nonces of the archive {label}"), gzipped).AsSpan(0, NonceBytes).CopyTo(content);
        using var cipher = CipherOf(keyring, label);
        cipher.Encrypt(content.AsSpan(0, NonceBytes), gzipped, content.AsSpan(NonceBytes, gzipped.Length), content.AsSpan(^TagBytes));
        var name = $"{label}-{Convert.ToHexStringLower(SHA256.HashData(content))}";
        return (Parse(name) ?? throw new InvalidDataException($"A node has named a segment {label}"), content);
    }

    /// <returns>The gzipped segment.</returns>
    /// <exception cref="InvalidDataException">The content is damaged, or belongs to another name or key.</exception>
    public byte[] Open(Keyring keyring, ReadOnlySpan<byte> content)
    {
        try
        {
            var gzipped = new byte[Math.Max(content.Length - NonceBytes - TagBytes, 0)];
            using var cipher = CipherOf(keyring, LabelOf(Segment));
            cipher.Decrypt(content[..NonceBytes], content.Slice(NonceBytes, gzipped.Length), content[^TagBytes..], gzipped);
            return gzipped;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentOutOfRangeException)
        {
            throw new InvalidDataException($"The segment {Name} is damaged, or was written with another key", e);
        }
    }

    private static string LabelOf(ArchivedSegment segment) =>
        string.Create(CultureInfo.InvariantCulture, $"{segment.Line}-{segment.Number:x12}-{segment.ClosedAt.ToUnixTimeMilliseconds()}");

    // Each segment has a key of its own, so that none can take the place of another.
    private static AesGcm CipherOf(Keyring keyring, string label) => new(keyring.Derive($"archive {label}"), TagBytes);

    [GeneratedRegex(@"^(?<line>[0-9]{1,19}-[0-9a-f]{16}-[0-9a-f]{8})-(?<number>[0-9a-f]{12})-(?<time>[0-9]{1,14})-[0-9a-f]{64}\z")]
    private static partial Regex NamePattern();
}
