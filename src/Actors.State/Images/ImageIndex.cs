using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Actors.State.Images;

/// <summary>Lookups that are derived from one state of the images, when they are first needed.</summary>
internal sealed partial class ImageIndex(ImageState images)
{
    private static readonly ConditionalWeakTable<ImageState, ImageIndex> Known = [];

    /// <summary>Tags by the key of their image.</summary>
    public ILookup<string, string> Tags => field ??= images.Tags.ToLookup(
        tag => ImageState.KeyOfTag(tag),
        tag => tag.Key[(tag.Key.LastIndexOf(':') + 1)..]);

    /// <summary>By namespace, the sizes of parts in bytes by their digests.</summary>
    public Dictionary<string, Dictionary<string, long>> Parts => field ??= images.Images.Values.GroupBy(image => image.Namespace).ToDictionary(
        home => home.Key,
        home => home.SelectMany(image => image.Blobs).DistinctBy(blob => blob.Digest).ToDictionary(blob => blob.Digest, blob => blob.Size));

    /// <summary>The keys of signatures, SBOMs and the like, by the key of the image that they are attached to.</summary>
    public ILookup<string, string> Attachments => field ??= BySubject().Concat(ByTag()).ToLookup(pair => pair.Image, pair => pair.Attachment);

    public static ImageIndex Of(ImageState images) => Known.GetValue(images, state => new ImageIndex(state));

    private IEnumerable<(string Image, string Attachment)> BySubject() => images.Images
        .Where(image => image.Value.Subject is not null)
        .Select(image => (ImageState.KeyOf($"{image.Value.Namespace}/{image.Value.Name}", image.Value.Subject!), image.Key));

    // Clients that do not use the referrers API attach with tags: "sha256-<hex>" for an index of referrers, and cosign "sha256-<hex>.sig".
    private IEnumerable<(string Image, string Attachment)> ByTag() =>
        from tag in images.Tags
        let name = AttachingTag().Match(tag.Key)
        where name.Success
        select (ImageState.KeyOf(tag.Key[..name.Index], $"sha256:{name.Groups[1].Value}"), ImageState.KeyOfTag(tag));

    [GeneratedRegex(@":sha256-([0-9a-f]{64})(\.\w+)?\z")]
    private static partial Regex AttachingTag();
}
