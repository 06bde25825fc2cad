using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Operators;

namespace Actors.State.Images;

/// <summary>The images of a region.</summary>
public sealed record ImageState
{
    public static ImageState Initial { get; } = new();

    /// <summary>By <see cref="KeyOf(string, string)"/>.</summary>
    public EquatableMap<StoredImage> Images { get; init => field = value ?? EquatableMap<StoredImage>.Empty; } = EquatableMap<StoredImage>.Empty;

    /// <summary>With this key, servers prove to each other who they are when they copy images; "": no server needed it yet.</summary>
    public string Key { get; init => field = value ?? ""; } = "";

    /// <summary>By <c>namespace/name:tag</c>.</summary>
    public EquatableMap<ImageTag> Tags { get; init => field = value ?? EquatableMap<ImageTag>.Empty; } = EquatableMap<ImageTag>.Empty;

    /// <summary>The name of an image in the region: <c>namespace/name@digest</c>.</summary>
    public static string KeyOf(string repository, string digest) => $"{repository}@{digest}";

    public static string KeyOf(StoredImage image) => KeyOf($"{image.Namespace}/{image.Name}", image.Digest);

    /// <summary>The key of the image that an entry of <see cref="Tags"/> means.</summary>
    internal static string KeyOfTag(KeyValuePair<string, ImageTag> tag) => KeyOf(tag.Key[..tag.Key.LastIndexOf(':')], tag.Value.Digest);

    /// <summary>An image by its tag or its digest; null: there is none.</summary>
    /// <param name="repository">Its namespace and name.</param>
    public StoredImage? Find(string repository, string reference) => reference.StartsWith("sha256:", StringComparison.Ordinal)
        ? Images.GetValueOrDefault(KeyOf(repository, reference))
        : Tags.TryGetValue($"{repository}:{reference}", out var tag) ? Images.GetValueOrDefault(KeyOf(repository, tag.Digest)) : null;

    /// <summary>The tags of an image or, without a digest, of all images of a name.</summary>
    public IEnumerable<string> TagsOf(string repository, string? digest = null)
    {
        if (digest is not null)
            return ImageIndex.Of(this).Tags[KeyOf(repository, digest)];
        var prefix = repository + ":";
        return Tags.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Select(key => key[prefix.Length..]);
    }

    /// <summary>The manifests that are attached to another one, in the order of their digests. Those that a client listed under a tag count, too.</summary>
    public IEnumerable<StoredImage> ReferrersOf(string repository, string digest)
    {
        var attached = ImageIndex.Of(this).Attachments[KeyOf(repository, digest)].Select(key => Images.GetValueOrDefault(key));
        var direct = attached.Where(image => image?.Subject == digest);
        var listed = (Find(repository, digest.Replace(':', '-'))?.Platforms ?? []).Select(part => Find(repository, part));
        return direct.Concat(listed).OfType<StoredImage>().DistinctBy(image => image.Digest).OrderBy(image => image.Digest, StringComparer.Ordinal);
    }

    /// <summary>The state after an event; null when the event is about something else.</summary>
    public ImageState? Apply(IOperatorEvent happened) => happened switch
    {
        ImagePushed { Image: var image, Tag: var tag, At: var at } => this with
        {
            Images = Images.SetItem(KeyOf(image), image),
            Tags = tag.Length > 0 ? Tags.SetItem($"{image.Namespace}/{image.Name}:{tag}", new ImageTag(image.Digest, at)) : Tags,
        },
        ImageKeyShared { Key: var key } => this with { Key = key },
        ImagesCollected { Images: var collected } => Without(collected.ToHashSet()),
        NamespaceDeleted { Images: { } deleted } => Without(deleted.ToHashSet()),
        _ => null,
    };

    private ImageState Without(HashSet<string> collected) => this with
    {
        Images = Images.Where(image => !collected.Contains(image.Key)).ToEquatableMap(),
        Tags = Tags.Where(tag => !collected.Contains(KeyOfTag(tag))).ToEquatableMap(),
    };

    /// <summary>The digests of all parts of all images.</summary>
    public IReadOnlySet<string> Digests() => Images.Values.SelectMany(image => image.Blobs).Select(blob => blob.Digest).ToHashSet();

    /// <summary>Whether an image of a namespace has a part.</summary>
    public bool HasPart(string ofNamespace, string digest) => PartsOf(ofNamespace).ContainsKey(digest);

    /// <summary>The parts of a namespace's images: their sizes in bytes by their digests.</summary>
    public IReadOnlyDictionary<string, long> PartsOf(string ofNamespace) => ImageIndex.Of(this).Parts.GetValueOrDefault(ofNamespace) ?? [];
}
