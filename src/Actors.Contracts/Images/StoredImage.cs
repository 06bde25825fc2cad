using System.Text.Json.Serialization;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Images;

/// <summary>An image that the region stores. Its contents are files of the servers, by digest.</summary>
public sealed record StoredImage
{
    /// <summary>Its namespace.</summary>
    public required string Namespace { get; init; }

    /// <summary>Its name within the namespace.</summary>
    public required string Name { get; init; }

    /// <summary>The digest of its manifest.</summary>
    public required string Digest { get; init; }

    /// <summary>The content type of its manifest.</summary>
    public string MediaType { get; init; } = "";

    /// <summary>All that its manifest refers to, each once, and the manifest itself.</summary>
    public EquatableList<ImageBlob> Blobs { get; init => field = value ?? []; } = [];

    /// <summary>The digests of the images for several platforms that it consists of; empty for an image of one platform.</summary>
    public EquatableList<string> Platforms { get; init => field = value ?? []; } = [];

    /// <summary>The digest of the manifest that it is attached to, as a signature or an SBOM is; null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Subject { get; init; }

    /// <summary>When it was last pushed.</summary>
    public DateTimeOffset PushedAt { get; init; }

    /// <summary>The name of the token that pushed it, or "".</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string PushedBy { get; init => field = value ?? ""; } = "";

    /// <summary>The size of all blobs in bytes.</summary>
    [JsonIgnore]
    public long Size => Blobs.Sum(blob => blob.Size);
}

/// <summary>A part of an image: a layer, a configuration or a manifest.</summary>
/// <param name="Digest">Its digest, <c>sha256:…</c>.</param>
/// <param name="Size">Its size in bytes.</param>
public sealed record ImageBlob(string Digest, long Size);

/// <summary>A tag: the image that a name means now.</summary>
/// <param name="Digest">The digest of the image's manifest.</param>
/// <param name="At">When it was last pushed.</param>
public sealed record ImageTag(string Digest, DateTimeOffset At);
