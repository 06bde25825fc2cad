using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Operators;
using Actors.State.Operators;

namespace Actors.State.Csi;

/// <summary>The commands and events of CSI volumes. All attachments pass through one actor, which makes conflicts between them impossible.</summary>
internal static class CsiDecisions
{
    public static Decision Apply(RegionState region, ApplyCsiVolume command, DateTimeOffset now)
    {
        var volume = command.Volume;
        var known = region.Operator.CsiVolumes.GetValueOrDefault(volume.Key);

        // A restore keeps the present volumes, also those whose namespace it removes.
        var lacksNamespace = known is null && region.Operator.FindNamespace(volume.Namespace) is null;
        if (lacksNamespace) return Decision.Refuse(RefusalKind.Invalid, OperatorState.MissingNamespace(volume.Namespace));
        if ((known?.ModifyIndex ?? 0) != volume.ModifyIndex) return HasChanged(volume.Id);
        var uses = region.WithAliases(volume).Select(alias => region.DescribeUse(alias)).OfType<string>();
        var beginsDeletion = volume.IsDeleting && known?.IsDeleting != true;
        if (beginsDeletion && uses.FirstOrDefault() is { } use) return Decision.Refuse(RefusalKind.Invalid, use);

        var applied = volume with { Attachments = known?.Attachments ?? [], CreateTime = known?.CreateTime ?? now, ModifyTime = now };

        // A volume that is registered after a restore may have been registered and mounted in the lost history.
        var isDoubted = known is null ? region.HasUnconfirmedVolumes() : volume.IsUnconfirmed && !known.IsUnconfirmed;
        if (isDoubted) applied = UnconfirmedVolumes.Doubt(applied);
        return Done(new CsiVolumeApplied(applied, command.Context.RequestId, now));
    }

    public static Decision Deregister(RegionState region, DeregisterCsiVolume command, DateTimeOffset now)
    {
        if (!region.Operator.CsiVolumes.TryGetValue(command.Key, out var volume)) return NotFound(command.Key);
        if (!volume.IsDeleting && region.DescribeUse(volume, ignoresAttachments: command.IsForced) is { } use) return Decision.Refuse(RefusalKind.Invalid, use);
        return Done(new CsiVolumeDeregistered(volume.Namespace, volume.Id, command.Context.RequestId, now));
    }

    public static Decision Change(RegionState region, ChangeCsiAttachment command, DateTimeOffset now)
    {
        if (!region.Operator.CsiVolumes.TryGetValue(command.Key, out var volume)) return NotFound(command.Key);
        if (command.Term != region.Term || volume.AttachmentTo(command.NodeId) != command.Before) return HasChanged(volume.Id);
        var hasNewAccess = command.After is { IsForced: false } after && after.Access != command.Before?.Access;
        if (hasNewAccess && !Admits(region, volume, command.After!)) return HasChanged(volume.Id);
        return Done(new CsiAttachmentChanged(command.Key, command.NodeId, command.After, command.Context.RequestId, now));
    }

    public static EquatableMap<CsiVolume> After(EquatableMap<CsiVolume> volumes, CsiVolumeApplied applied, ulong index)
    {
        var key = applied.Volume.Key;
        return volumes.SetItem(key, applied.Volume with { CreateIndex = volumes.GetValueOrDefault(key)?.CreateIndex ?? index, ModifyIndex = index });
    }

    public static EquatableMap<CsiVolume> After(EquatableMap<CsiVolume> volumes, CsiAttachmentChanged changed, ulong index)
    {
        if (!volumes.TryGetValue(changed.Key, out var volume)) return volumes;
        var others = volume.Attachments.Where(attachment => attachment.NodeId != changed.NodeId);
        return volumes.SetItem(changed.Key, volume with
        {
            Attachments = [.. changed.Attachment is null ? others : others.Append(changed.Attachment)],
            NeedsController = volume.NeedsController || changed.Attachment?.UsesController == true,
            ModifyTime = changed.At,
            ModifyIndex = index,
        });
    }

    /// <summary>Whether a volume can have a new attachment, or one with another access.</summary>
    private static bool Admits(RegionState region, CsiVolume volume, CsiAttachment attachment)
    {
        if (region.FindNode(attachment.NodeId) is { } node)
        {
            // What a node has already is recorded, whatever it conflicts with.
            if (UnconfirmedVolumes.FindUnrecordedUse(volume, node) == attachment.Access) return true;
            if (volume.AttachmentTo(node.Id) is null && AttachmentRules.FindLack(region, volume, node) is not null) return false;
        }

        return !region.WithAliases(volume).Any(alias => alias.IsDeleting || alias.Attachments.Any(other => Excludes(other, attachment)));
    }

    private static bool Excludes(CsiAttachment one, CsiAttachment other) => one.NodeId != other.NodeId && one.Access.ConflictsWith(other.Access);

    private static Decision HasChanged(string id) => Decision.Refuse(RefusalKind.Conflict, $"Volume {id} has changed meanwhile. Try again");

    private static Decision NotFound(string key) =>
        Decision.Refuse(RefusalKind.NotFound, $"volume not found: {key[(key.IndexOf('/', StringComparison.Ordinal) + 1)..]}");

    private static Decision Done(IOperatorEvent happened) => Decision.Of(happened, index => new CommandAccepted(index));
}
