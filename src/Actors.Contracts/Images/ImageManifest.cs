using System.Text.Json;

namespace Actors.Contracts.Images;

/// <summary>What a manifest refers to.</summary>
/// <param name="MediaType">Its content type.</param>
/// <param name="Blobs">Its configuration and its layers.</param>
/// <param name="Platforms">The manifests of an image for several platforms.</param>
public sealed record ImageManifest(string MediaType, IReadOnlyList<ImageBlob> Blobs, IReadOnlyList<ImageBlob> Platforms)
{
    /// <summary>The largest manifest that the specification expects registries to accept.</summary>
    public const int MaxBytes = 4 << 20;

    /// <summary>The media type of an image in the OCI specification.</summary>
    public const string OciImage = "application/vnd.oci.image.manifest.v1+json";

    /// <summary>The media type of a list of images in the OCI specification.</summary>
    public const string OciIndex = "application/vnd.oci.image.index.v1+json";

    private const int MaxParts = 1000;

    /// <summary>The media types of images for one platform.</summary>
    public static IReadOnlyList<string> ImageTypes { get; } = [OciImage, "application/vnd.docker.distribution.manifest.v2+json"];

    /// <summary>The media types of images for several platforms.</summary>
    public static IReadOnlyList<string> IndexTypes { get; } = [OciIndex, "application/vnd.docker.distribution.manifest.list.v2+json"];

    /// <summary>The digest of the manifest that it is attached to, or null.</summary>
    public string? Subject { get; private init; }

    /// <summary>Its own, or else the media type of its configuration, or null.</summary>
    public string? ArtifactType { get; private init; }

    /// <summary>The annotations as JSON text, or null if the manifest has none.</summary>
    public string? Annotations { get; private init; }

    /// <summary>Reads a manifest.</summary>
    /// <param name="json">Its bytes.</param>
    /// <param name="contentType">The content type with which it was sent.</param>
    /// <exception cref="InvalidDataException">It is invalid, or has an unknown format.</exception>
    public static ImageManifest Read(ReadOnlyMemory<byte> json, string contentType)
    {
        try
        {
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 32 });
            var root = document.RootElement;
            var own = root.TryGetProperty("mediaType", out var said) ? said.GetString() : null;
            var type = own ?? contentType.Split(';')[0].Trim();
            var manifest = ImageTypes.Contains(type) ? new ImageManifest(type, [Descriptor(root.GetProperty("config")), .. Descriptors(root, "layers")], [])
                : IndexTypes.Contains(type) ? new ImageManifest(type, [], [.. Descriptors(root, "manifests")])
                : throw Invalid($"has the format \"{type}\". Expected {string.Join(", ", ImageTypes.Concat(IndexTypes))}");
            return manifest with
            {
                Subject = Text(Member(root, "subject"), "digest") is { } subject && RegionImage.IsDigest(subject) ? subject : null,
                ArtifactType = Text(root, "artifactType") ?? Text(Member(root, "config"), "mediaType"),
                Annotations = Member(root, "annotations") is { ValueKind: JsonValueKind.Object } annotations ? annotations.GetRawText() : null,
            };
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw Invalid($"cannot be read: {e.Message}");
        }
    }

    private static JsonElement Member(JsonElement owner, string name) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out var member) ? member : default;

    private static string? Text(JsonElement owner, string name) =>
        Member(owner, name) is { ValueKind: JsonValueKind.String } member && member.GetString() is { Length: > 0 } text ? text : null;

    private static IEnumerable<ImageBlob> Descriptors(JsonElement root, string name)
    {
        var list = root.GetProperty(name);
        if (list.GetArrayLength() > MaxParts)
            throw Invalid($"has {list.GetArrayLength()} {name}, the limit is {MaxParts}");

        // Layers with addresses may lie elsewhere, such as those of Windows.
        return list.EnumerateArray().Where(part => !part.TryGetProperty("urls", out var urls) || urls.GetArrayLength() == 0).Select(Descriptor).ToList();
    }

    private static ImageBlob Descriptor(JsonElement part)
    {
        var (digest, size) = (part.GetProperty("digest").GetString() ?? "", part.GetProperty("size").GetInt64());
        return RegionImage.IsDigest(digest) && size >= 0
            ? new ImageBlob(digest, size)
            : throw Invalid($"refers to \"{digest}\". Expected sha256: and 64 hexadecimal digits");
    }

    private static InvalidDataException Invalid(string problem) => new($"The manifest {problem}");
}
