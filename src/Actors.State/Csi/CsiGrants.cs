using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;

namespace Actors.State.Csi;

/// <summary>The answer to a node that asks for a volume.</summary>
public abstract record CsiVerdict
{
    public sealed record Granted(CsiVolume Volume, CsiAttachment Attachment, CsiClaim Claim) : CsiVerdict;

    public sealed record Waiting(string Reason) : CsiVerdict;

    public sealed record Refused(string Reason) : CsiVerdict;
}

/// <summary>Decides whether an allocation may mount a volume. The state must be current, or the attachment may have ended.</summary>
public static class CsiGrants
{
    /// <param name="isRenewal">Whether the node only wants to renew the lease of a writer, which has not lapsed.</param>
    public static CsiVerdict Decide(RegionState region, Allocation allocation, string volumeId, bool isRenewal = false)
    {
        if (region.FindCsiVolume(allocation.JobId.Namespace, volumeId) is not { } volume) return new CsiVerdict.Refused($"volume not found: {volumeId}");
        var claim = region.ClaimsOn(allocation.NodeId, volume).FirstOrDefault(found => found.Allocation.Id == allocation.Id);
        if (claim is null) return new CsiVerdict.Refused($"Allocation {allocation.Id.Short} has ended, or does not ask for volume {volumeId}");
        if (!volume.Capabilities.Contains(claim.Access.Capability)) return new CsiVerdict.Refused(CsiTexts.LacksCapability(volume, claim.Access));

        var node = region.FindNode(allocation.NodeId);
        var mount = node?.MountsOf(volume).FirstOrDefault(found => found.AllocationId == allocation.Id && found.State != CsiMountState.Releasing);
        if (node is not { Status: NodeStatus.Ready } || mount is null) return Wait("The servers have not received the node's request yet");

        // An allocation that is stopping keeps what it has, and gets nothing new.
        if (allocation.ServerTerminal && mount.State != CsiMountState.Granted) return Wait("The allocation is stopping");

        var attachment = volume.AttachmentTo(node.Id);
        if (isRenewal && attachment is not null && IsHeldFor(attachment, mount)) return new CsiVerdict.Granted(volume, attachment, claim);
        if (attachment is { IsRefused: true, State: CsiAttachmentState.Attaching })
            return new CsiVerdict.Refused($"Cannot mount volume {volumeId}. {CsiTexts.DescribeHold(region, volume, attachment)}");
        return FindWait(region, volume, node, mount) is { } reason ? Wait(reason) : new CsiVerdict.Granted(volume, attachment!, claim);

        CsiVerdict Wait(string reason) => new CsiVerdict.Waiting($"Waiting for volume {volumeId}. {reason}");
    }

    /// <summary>Why a request cannot be granted yet, as a sentence without a full stop. Null if it can.</summary>
    public static string? FindWait(RegionState region, CsiVolume volume, Node node, CsiMount mount)
    {
        if (FindEarlier(region, volume, node, mount) is { } earlier) return CsiTexts.DescribeMount(node, earlier);
        var isAttached = volume.AttachmentTo(node.Id) is { State: CsiAttachmentState.Attached } attachment && attachment.Access.Covers(mount.Access);
        return isAttached ? null : DescribeWait(region, volume, node, mount.Access);
    }

    /// <summary>An attachment that is being repeated or widened still keeps other nodes out, so a slow controller need not stop a running writer.</summary>
    private static bool IsHeldFor(CsiAttachment attachment, CsiMount mount) =>
        mount.State == CsiMountState.Granted && attachment.State == CsiAttachmentState.Attaching && attachment.Access.Covers(mount.Access);

    private static string DescribeWait(RegionState region, CsiVolume volume, Node node, CsiAccess access)
    {
        if (AttachmentRules.FindObstacle(region, volume, node.Id, access) is { } obstacle) return obstacle;
        var attachment = volume.AttachmentTo(node.Id);
        if (attachment is null && AttachmentRules.FindLack(region, volume, node) is { } lack) return lack;
        if (attachment is null or { State: CsiAttachmentState.Attaching, Problem: null }) return $"It is being attached to node {node.Name}";
        return CsiTexts.DescribeHold(region, volume, attachment);
    }

    /// <summary>The uses of one node take turns in the order of their requests.</summary>
    private static CsiMount? FindEarlier(RegionState region, CsiVolume volume, Node node, CsiMount mount)
    {
        var keys = region.WithAliases(volume).Select(alias => alias.Key).ToHashSet();
        return node.CsiMounts!
            .TakeWhile(other => other != mount)
            .FirstOrDefault(other => other.AllocationId != mount.AllocationId && keys.Contains(other.VolumeKey) && other.Access.ConflictsWith(mount.Access));
    }
}
