using Actors.Contracts.Images;

namespace Actors.State.Images;

/// <summary>Finds images that can be deleted: no stored version of a job and no allocation needs them, and they are older than a day.</summary>
public static class ImageGc
{
    /// <summary>How long an image stays that nothing needs.</summary>
    public static readonly TimeSpan KeptUnused = TimeSpan.FromDays(1);

    /// <summary>The keys of the images that can be deleted.</summary>
    public static IReadOnlyList<string> Collectable(RegionState state, DateTimeOffset now)
    {
        var images = state.Operator.Images;
        var old = images.Images.Where(image => now - image.Value.PushedAt >= KeptUnused).ToList();
        if (old.Count == 0)
            return [];
        var use = ImageNeeds.Of(state);
        var kept = KeptWith(images, images.Images.Values.Where(image => now - image.PushedAt < KeptUnused || use.Needs(image)));
        return [.. old.Select(image => image.Key).Where(key => !kept.Contains(key))];
    }

    /// <summary>The keys of the images that are deleted with their namespace. Those that jobs of other namespaces need stay until they can be collected.</summary>
    public static IReadOnlyList<string> DeletableWith(RegionState state, string ofNamespace)
    {
        var own = state.Operator.Images.Images.Values.Where(image => image.Namespace == ofNamespace).ToList();
        if (own.Count == 0)
            return [];
        var use = ImageNeeds.Of(state);
        var kept = KeptWith(state.Operator.Images, own.Where(image => use.VersionsWith(image).Any(version => version.Job.Namespace != ofNamespace)));
        return [.. own.Select(ImageState.KeyOf).Where(key => !kept.Contains(key))];
    }

    /// <summary>The keys of images, of the platforms that they consist of, and of all that is attached to any of these.</summary>
    private static HashSet<string> KeptWith(ImageState images, IEnumerable<StoredImage> needed)
    {
        var kept = new HashSet<string>();
        var left = new Stack<string>(needed.Select(ImageState.KeyOf));
        while (left.TryPop(out var key))
        {
            if (!kept.Add(key) || !images.Images.TryGetValue(key, out var image))
                continue;
            var platforms = image.Platforms.Select(digest => ImageState.KeyOf($"{image.Namespace}/{image.Name}", digest));
            foreach (var other in platforms.Concat(ImageIndex.Of(images).Attachments[key]))
                left.Push(other);
        }

        return kept;
    }
}
