using Actors.ObjectStore;

namespace Actors.Server.Images;

/// <summary>Where the images of a region are stored, and how much they may occupy.</summary>
public sealed record ImageOptions
{
    /// <summary>The limit for one image with all its layers, in bytes.</summary>
    public long MaxImageBytes { get; init; } = 20L << 30;

    /// <summary>The limit for all images of a namespace, in bytes. Equal layers count once.</summary>
    public long MaxNamespaceBytes { get; init; } = 100L << 30;

    /// <summary>The free space, in bytes, that images leave to the region's log on the disk; null: a tenth of the disk, at most 10 GiB.</summary>
    public long? ReservedBytes { get; init; }

    /// <summary><c>s3://bucket/prefix</c>; null: every server has every image on its disk.</summary>
    public string? Bucket { get; init; }

    public S3Options S3 { get; init; } = new();

    /// <summary>How much of the bucket a server keeps on its disk, in bytes.</summary>
    public long CacheBytes { get; init; } = 1L << 30;

    /// <summary>Whether other registries are asked for the digests of the tags that jobs name.</summary>
    public bool ResolvesTags { get; init; } = true;
}
