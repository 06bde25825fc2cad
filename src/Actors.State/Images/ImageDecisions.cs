using Actors.Contracts.Collections;
using Actors.Contracts.Images;
using Actors.Contracts.Operators;
using Actors.State.Operators;

namespace Actors.State.Images;

/// <summary>Decides commands about images.</summary>
public static class ImageDecisions
{
    /// <summary>The limit for all images of the region together: every server keeps the facts about them in memory.</summary>
    private const int MaxImages = 20_000;

    /// <summary>Returns the decision, or null when the command is about something else.</summary>
    internal static Decision? Decide(RegionState region, IOperatorCommand command, DateTimeOffset now) => command switch
    {
        PushImage push => Push(region, push, now),
        CollectImages collect => Collect(region, collect, now),
        ShareImageKey share => region.Operator.Images.Key.Length > 0 ? Decision.Nothing(index => new CommandAccepted(index)) : Done(new ImageKeyShared(share.Key, share.Context.RequestId, now)),
        _ => null,
    };

    private static Decision Push(RegionState region, PushImage command, DateTimeOffset now)
    {
        var (image, tag) = (command.Image, command.Tag);
        if (region.Operator.FindNamespace(image.Namespace) is null)
            return Decision.Refuse(RefusalKind.Invalid, OperatorState.MissingNamespace(image.Namespace));
        if (!RegionImage.IsName(image.Name))
            return Decision.Refuse(RefusalKind.Invalid, $"invalid name \"{image.Name}\" of an image: expected lower-case letters, digits and separators");
        if (!RegionImage.IsDigest(image.Digest) || (tag.Length > 0 && !RegionImage.IsTag(tag)))
            return Decision.Refuse(RefusalKind.Invalid, $"invalid tag \"{tag}\" or digest \"{image.Digest}\"");
        var images = region.Operator.Images;
        return images.Images.Count >= MaxImages && !images.Images.ContainsKey(ImageState.KeyOf(image))
            ? Decision.Refuse(RefusalKind.Invalid, $"the region stores {MaxImages} images, the most it can")
            : Done(new ImagePushed(image with { PushedAt = now }, tag, command.Context.RequestId, now));
    }

    // What a job needs since the command was sent stays.
    private static Decision Collect(RegionState region, CollectImages command, DateTimeOffset now)
    {
        var collected = ImageGc.Collectable(region, now).Intersect(command.Images).ToEquatableList();
        return collected.Count == 0 ? Decision.Nothing(index => new CommandAccepted(index)) : Done(new ImagesCollected(collected, command.Context.RequestId, now));
    }

    private static Decision Done(IOperatorEvent happened) => Decision.Of(happened, index => new CommandAccepted(index));
}
