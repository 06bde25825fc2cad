using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;

namespace Actors.State.Csi;

/// <summary>What the leader does next for a volume and a node.</summary>
public abstract record AttachmentStep
{
    /// <summary>Stores the attachment, or removes it if it is null.</summary>
    public sealed record Store(CsiAttachment? Attachment) : AttachmentStep;

    /// <summary>Asks the provider to attach the volume, and stores the result if that succeeds.</summary>
    public sealed record Attach(CsiAttachment Result) : AttachmentStep;

    /// <summary>Asks the provider to detach the volume, and removes the attachment if that succeeds.</summary>
    public sealed record Detach : AttachmentStep;

    /// <summary>Stores the attachment if the node's machine does not answer.</summary>
    public sealed record StoreIfUnreachable(Node Node, CsiAttachment Attachment) : AttachmentStep;

    /// <summary>Waits for a time, or for a change if there is none.</summary>
    public sealed record Wait(TimeSpan? Delay = null) : AttachmentStep;
}

/// <summary>
/// Moves an attachment through its states. A node shows a mount before it is granted, and only attached volumes are granted. So a state that shows an
/// attachment in another phase also shows all of its grants: only then is the attachment narrowed or ended.
/// </summary>
public static class AttachmentRules
{
    /// <summary>Covers the time that a node needs to kill its tasks, and differences between the clocks of servers.</summary>
    public static readonly TimeSpan FenceMargin = TimeSpan.FromSeconds(30);

    public static AttachmentStep Next(RegionState region, CsiVolume volume, NodeId nodeId, DateTimeOffset now)
    {
        var node = region.FindNode(nodeId);
        if (volume.AttachmentTo(nodeId) is not { } attachment) return node is null ? new AttachmentStep.Wait() : Begin(region, volume, node, now);

        // A mount that the attachment does not cover was never granted.
        var mounts = node?.MountsOf(volume).Where(mount => attachment.Access.Covers(mount.Access)).ToList() ?? [];
        if (attachment.State == CsiAttachmentState.Detaching)
        {
            var mayBeGranted = mounts.Count > 0 && !attachment.IsForced;
            if (mayBeGranted) return Enter(attachment, CsiAttachmentState.Attaching, now);
            return attachment.UsesController && !IsAttachedAsAlias(region, volume, nodeId) ? new AttachmentStep.Detach() : new AttachmentStep.Store(null);
        }

        var isWanted = !attachment.IsRefused && IsWanted(region, volume, attachment);
        if (!isWanted && node is null) return LeaveUnknownNode(attachment, now);
        if (!isWanted && mounts.Count == 0) return Enter(attachment, CsiAttachmentState.Detaching, now);
        if (!isWanted && CsiTexts.IsAway(node!)) return LeaveAbsentNode(attachment, node!, mounts, now);
        if (node is null || attachment.IsRefused) return new AttachmentStep.Wait();
        return attachment.State == CsiAttachmentState.Attaching ? Finish(attachment, mounts, now) : Adjust(region, volume, attachment, node, mounts, now);
    }

    /// <summary>What keeps a node from using a volume in a certain way, as a sentence without a full stop. Null if nothing does.</summary>
    public static string? FindObstacle(RegionState region, CsiVolume volume, NodeId node, CsiAccess access)
    {
        foreach (var alias in region.WithAliases(volume))
        {
            if (alias.IsDeleting) return "It is being deleted";
            if (alias.Attachments.FirstOrDefault(other => other.NodeId != node && other.Access.ConflictsWith(access)) is { } other)
                return CsiTexts.DescribeHold(region, alias, other);

            // A node that has lost its attachment may come back with its tasks, and a restored region may lack the record.
            var returned = region.Nodes.FirstOrDefault(found => found.Id != node && !CsiTexts.IsAway(found) && found.MountsOf(alias).Any(IsRival));
            if (returned is not null) return $"Tasks on node {returned.Name} still use it";
        }

        return null;

        bool IsRival(CsiMount mount) => mount.State == CsiMountState.Granted && mount.Access.ConflictsWith(access);
    }

    /// <summary>Whether a connected node still runs tasks on a volume.</summary>
    public static bool IsStopping(RegionState region, CsiVolume volume, CsiAttachment attachment) =>
        region.FindNode(attachment.NodeId) is { Status: NodeStatus.Ready } node && node.MountsOf(volume).Any(mount => mount.State == CsiMountState.Granted);

    private static AttachmentStep Begin(RegionState region, CsiVolume volume, Node node, DateTimeOffset now)
    {
        if (Requests(region, volume, node).FirstOrDefault() is not { } request) return new AttachmentStep.Wait();
        if (node.NodeServiceOf(volume.PluginId) is not { IsHealthy: true, Node: { } service }) return new AttachmentStep.Wait();
        if (FindObstacle(region, volume, node.Id, request.Access) is not null) return new AttachmentStep.Wait();
        return new AttachmentStep.Store(new CsiAttachment
        {
            NodeId = node.Id,
            NodeName = node.Name,
            ExternalNodeId = service.Id,
            Access = request.Access,
            State = CsiAttachmentState.Attaching,
            Since = now,
            UsesController = NeedsController(region, volume),
        });
    }

    private static AttachmentStep Finish(CsiAttachment attachment, List<CsiMount> mounts, DateTimeOffset now)
    {
        var attached = attachment with { State = CsiAttachmentState.Attached, Access = Narrow(attachment.Access, mounts), Since = now, Problem = null };
        return attachment.UsesController ? new AttachmentStep.Attach(attached) : new AttachmentStep.Store(attached);
    }

    private static AttachmentStep Adjust(RegionState region, CsiVolume volume, CsiAttachment attachment, Node node, List<CsiMount> mounts, DateTimeOffset now)
    {
        // The controller may have started after the node's plugin.
        if (!attachment.UsesController && NeedsController(region, volume)) return Enter(attachment with { UsesController = true }, CsiAttachmentState.Attaching, now);

        var wider = Requests(region, volume, node)
            .Select(request => request.Access)
            .FirstOrDefault(access => !attachment.Access.Covers(access) && access.Covers(attachment.Access));
        if (wider is not null && FindObstacle(region, volume, node.Id, wider) is null) return Enter(attachment with { Access = wider }, CsiAttachmentState.Attaching, now);
        return Narrow(attachment.Access, mounts) == attachment.Access ? new AttachmentStep.Wait() : Enter(attachment, CsiAttachmentState.Attaching, now);
    }

    /// <summary>Gives up the right to write if only readers are left, so that another node can have it.</summary>
    private static CsiAccess Narrow(CsiAccess access, List<CsiMount> mounts)
    {
        var hasOnlyReaders = mounts.Count > 0 && mounts.TrueForAll(mount => mount.Access.Sharing == CsiSharing.Reader);
        return hasOnlyReaders && access.Sharing != CsiSharing.Reader ? mounts[0].Access : access;
    }

    private static AttachmentStep LeaveAbsentNode(CsiAttachment attachment, Node node, List<CsiMount> mounts, DateTimeOffset now)
    {
        var forced = Force(attachment, now);
        var running = mounts.FindAll(mount => mount.State != CsiMountState.Releasing);
        TimeSpan? fenceDelay = null;
        if (running.Count > 0 && running.TrueForAll(mount => mount.StopsAfter is not null))
            fenceDelay = DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt) + running.Max(mount => mount.StopsAfter) + FenceMargin - now;
        if (fenceDelay <= TimeSpan.Zero) return new AttachmentStep.Store(forced);

        // A provider keeps a detached node out. But a stopped agent looks like a dead machine, and its database still serves.
        return attachment.UsesController ? new AttachmentStep.StoreIfUnreachable(node, forced) : new AttachmentStep.Wait(fenceDelay);
    }

    /// <summary>The region forgets a node that has been down for long, which does not prove that its tasks have ended.</summary>
    private static AttachmentStep LeaveUnknownNode(CsiAttachment attachment, DateTimeOffset now)
    {
        var isShared = attachment.Access.Sharing is CsiSharing.Reader or CsiSharing.SharedWriter;
        return attachment.UsesController || isShared ? new AttachmentStep.Store(Force(attachment, now)) : new AttachmentStep.Wait();
    }

    /// <summary>The mounts that a connected node asks for or has, for allocations that are to run.</summary>
    private static IEnumerable<CsiMount> Requests(RegionState region, CsiVolume volume, Node node) =>
        from mount in node.MountsOf(volume)
        where node.Status == NodeStatus.Ready && mount.State != CsiMountState.Releasing
        where volume.Capabilities.Contains(mount.Access.Capability)
        let allocation = region.FindAllocation(mount.AllocationId)
        where allocation is { Terminal: false } && allocation.NodeId == node.Id && region.CsiVolumesOf(allocation).Any(asked => asked.Key == volume.Key)
        select mount;

    /// <summary>An allocation that has not asked yet keeps the attachment too, so that an update does not detach the volume.</summary>
    private static bool IsWanted(RegionState region, CsiVolume volume, CsiAttachment attachment) =>
        region.ClaimsOn(attachment.NodeId, volume).Any(claim => !claim.Allocation.Terminal && attachment.Access.Covers(claim.Access));

    private static bool NeedsController(RegionState region, CsiVolume volume) =>
        volume.NeedsController || region.CsiPluginOf(volume.PluginId).Supports(CsiControllerFeatures.AttachDetach);

    private static bool IsAttachedAsAlias(RegionState region, CsiVolume volume, NodeId node) => region.WithAliases(volume)
        .Any(alias => alias.Key != volume.Key && alias.AttachmentTo(node) is { State: not CsiAttachmentState.Detaching });

    private static AttachmentStep.Store Enter(CsiAttachment attachment, CsiAttachmentState state, DateTimeOffset now) =>
        new(attachment with { State = state, Since = now, Problem = null, IsRefused = false });

    private static CsiAttachment Force(CsiAttachment attachment, DateTimeOffset now) =>
        attachment with { State = CsiAttachmentState.Detaching, IsForced = true, Since = now, Problem = null };
}
