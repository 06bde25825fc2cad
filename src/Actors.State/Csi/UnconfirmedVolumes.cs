using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;
using Actors.State.Drafts;

namespace Actors.State.Csi;

/// <summary>
/// Older state does not say which node has a volume now. That node may even have joined later, so waiting for the known nodes is not enough:
/// only a person can confirm that all machines are connected or off.
/// </summary>
public static class UnconfirmedVolumes
{
    /// <summary>A saved state as servers may start with it.</summary>
    public static RegionState WithUnconfirmedVolumes(this RegionState saved)
    {
        var draft = new RegionDraft(saved, new StateChanges(saved.Index, saved.Index, []));
        draft.DoubtCsiVolumes();
        return draft.Finish();
    }

    public static bool HasUnconfirmedVolumes(this RegionState region) => region.Operator.CsiVolumes.Values.Any(volume => volume.IsUnconfirmed);

    /// <param name="index">The index of the change, or null for a state that is being loaded.</param>
    internal static EquatableMap<CsiVolume> Doubt(EquatableMap<CsiVolume> volumes, ulong? index = null) => volumes
        .Select(entry => KeyValuePair.Create(entry.Key, Doubt(entry.Value) with { ModifyIndex = index ?? entry.Value.ModifyIndex }))
        .ToEquatableMap();

    /// <summary>A deletion may have been refused since, and each attachment ended or renewed. So nothing counts as made or as ending.</summary>
    internal static CsiVolume Doubt(CsiVolume volume)
    {
        return volume with { IsUnconfirmed = true, IsDeleting = false, Attachments = [.. volume.Attachments.Select(Reset)] };

        static CsiAttachment Reset(CsiAttachment attachment) =>
            attachment with { State = CsiAttachmentState.Attaching, IsForced = false, IsRefused = false, Problem = null };
    }

    /// <summary>Whether a use must wait for the confirmation, because an unknown use could conflict with it.</summary>
    internal static bool Withholds(this CsiVolume volume, CsiAccess access)
    {
        return volume.IsUnconfirmed && volume.Capabilities.Any(capability => StrictestUseOf(capability).ConflictsWith(access));

        static CsiAccess StrictestUseOf(CsiCapability capability) =>
            new(capability.AccessMode, capability.AttachmentMode, CsiModes.IsReaderOnly(capability.AccessMode));
    }

    /// <summary>The strictest use that a node was granted in the lost history. Null if there is none, or its attachment covers it.</summary>
    internal static CsiAccess? FindUnrecordedUse(CsiVolume volume, Node node)
    {
        if (!volume.IsUnconfirmed || node.Status != NodeStatus.Ready || node.NodeServiceOf(volume.PluginId) is null) return null;
        var granted = node.MountsOf(volume).Where(mount => mount.State != CsiMountState.Requested);
        var use = granted.MaxBy(mount => mount.Access.Sharing)?.Access;
        if (use is null) return null;
        var attachment = volume.AttachmentTo(node.Id);
        var isRecorded = attachment is not null && (attachment.IsForced || attachment.Access.Covers(use));
        return isRecorded ? null : use;
    }
}
