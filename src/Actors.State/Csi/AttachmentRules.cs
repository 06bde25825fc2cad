using Actors.Contracts.Csi;
using Actors.Contracts.Nodes;
using Actors.State.Jobs;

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

    /// <summary>A node gives a plugin two minutes, and the call may wait in its queue.</summary>
    public static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(150);

    public static AttachmentStep Next(RegionState region, CsiVolume volume, NodeId nodeId, DateTimeOffset now)
    {
        var node = region.FindNode(nodeId);
        if (node is not null && UnconfirmedVolumes.FindUnrecordedUse(volume, node) is { } use) return Adopt(region, volume, node, use, now);
        if (volume.AttachmentTo(nodeId) is not { } attachment) return node is null ? new AttachmentStep.Wait() : Begin(region, volume, node, now);

        // A mount that the attachment does not cover was never granted.
        var mounts = node?.MountsOf(volume).Where(mount => attachment.Access.Covers(mount.Access)).ToList() ?? [];
        if (attachment.State == CsiAttachmentState.Detaching)
        {
            var mayBeGranted = mounts.Count > 0 && !attachment.IsForced;
            if (mayBeGranted) return Enter(attachment, CsiAttachmentState.Attaching, now);
            if (!attachment.UsesController || IsAttachedAsAlias(region, volume, nodeId)) return new AttachmentStep.Store(null);
            return ChooseController(region, volume, attachment, now) ?? new AttachmentStep.Detach();
        }

        var isWanted = !attachment.IsRefused && IsWanted(region, volume, attachment);
        if (!isWanted && volume.IsUnconfirmed) return new AttachmentStep.Wait();
        if (!isWanted && node is null) return LeaveUnknownNode(attachment, now);
        if (!isWanted && mounts.Count == 0) return Enter(attachment, CsiAttachmentState.Detaching, now);
        if (!isWanted && IsAway(node!)) return LeaveAbsentNode(region, attachment, node!, mounts, now);
        if (node is null || attachment.IsRefused) return new AttachmentStep.Wait();
        if (attachment.State == CsiAttachmentState.Attached) return Adjust(region, volume, attachment, node, mounts, now);

        var attached = Enter(attachment, CsiAttachmentState.Attached, now).Attachment!;
        attached = attached with { Access = Narrow(attachment.Access, mounts), ControllerNodeId = null, NotBefore = null };
        if (FindObstacle(region, volume, nodeId, attached.Access) is not null) return new AttachmentStep.Wait();
        if (!attachment.UsesController) return new AttachmentStep.Store(attached);
        return ChooseController(region, volume, attachment, now) ?? new AttachmentStep.Attach(attached);
    }

    /// <summary>What keeps a node from using a volume in a certain way, as a sentence without a full stop. Null if nothing does.</summary>
    public static string? FindObstacle(RegionState region, CsiVolume volume, NodeId node, CsiAccess access)
    {
        foreach (var alias in region.WithAliases(volume))
        {
            if (alias.IsDeleting) return "It is being deleted";
            if (alias.Withholds(access)) return CsiTexts.DescribeUnconfirmed(alias);
            if (alias.Attachments.FirstOrDefault(IsInTheWay) is { } other) return CsiTexts.DescribeHold(region, alias, other);

            // A node that has lost its attachment may come back with its tasks, and a restored region may lack the record.
            var returned = region.Nodes.FirstOrDefault(found => found.Id != node && !IsAway(found) && found.MountsOf(alias).Any(IsRival));
            if (returned is not null) return $"Tasks on node {returned.Name} still use it";
        }

        return null;

        // The provider has one attachment for all registrations of a volume, so a detachment from this node must end first.
        bool IsInTheWay(CsiAttachment other) => other.NodeId == node ? other.State == CsiAttachmentState.Detaching : other.Access.ConflictsWith(access);

        bool IsRival(CsiMount mount) => mount.State == CsiMountState.Granted && mount.Access.ConflictsWith(access);
    }

    /// <summary>Whether a connected node still runs tasks on a volume.</summary>
    public static bool IsStopping(RegionState region, CsiVolume volume, CsiAttachment attachment) =>
        region.FindNode(attachment.NodeId) is { Status: NodeStatus.Ready } node && node.MountsOf(volume).Any(mount => mount.State == CsiMountState.Granted);

    /// <summary>Whether an attachment cannot end by itself: its node is away, or a plugin fails.</summary>
    public static bool IsBlocked(RegionState region, CsiVolume volume, CsiAttachment attachment)
    {
        if (attachment.Problem is not null || FindAbsentNode(region, attachment) is not null) return true;
        return region.FindNode(attachment.NodeId)!.MountsOf(volume).Any(mount => mount.Problem is not null);
    }

    /// <summary>The node of an attachment if the servers cannot see whether it runs tasks, or null.</summary>
    public static Node? FindAbsentNode(RegionState region, CsiAttachment attachment)
    {
        var node = region.FindNode(attachment.NodeId);
        if (node is null) return MachineOf(attachment);
        return IsAway(node) ? node : null;
    }

    /// <summary>The attachment that a provider may have although a restored region has no record of it.</summary>
    /// <returns>Null if the plugin does not run on the node.</returns>
    public static CsiAttachment? Assume(RegionState region, CsiVolume volume, Node node, DateTimeOffset now)
    {
        if (node.NodeServiceOf(volume.PluginId)?.Node is null) return null;
        var capability = volume.Capabilities[0];
        return Create(region, volume, node, new CsiAccess(capability.AccessMode, capability.AttachmentMode, IsReadOnly: true), now);
    }

    public static bool NeedsController(RegionState region, CsiVolume volume) =>
        volume.NeedsController || region.CsiPluginOf(volume.PluginId).Supports(CsiControllerFeatures.AttachDetach);

    internal static bool IsAway(Node node) => node.Status is NodeStatus.Down or NodeStatus.Disconnected;

    /// <summary>Why a node cannot take one more volume of a plugin, as a sentence without a full stop. Null if it can.</summary>
    internal static string? FindLack(RegionState region, CsiVolume volume, Node node)
    {
        if (node.NodeServiceOf(volume.PluginId) is not { IsHealthy: true, Node: { } service }) return $"Plugin {volume.PluginId} is not healthy on node {node.Name}";
        var attached = region.Operator.CsiVolumes.Values.Count(other => other.PluginId == volume.PluginId && other.AttachmentTo(node.Id) is not null);
        return service.MaxVolumes > 0 && attached >= service.MaxVolumes ? $"Node {node.Name} has the maximum number of volumes of plugin {volume.PluginId}" : null;
    }

    private static AttachmentStep Begin(RegionState region, CsiVolume volume, Node node, DateTimeOffset now)
    {
        if (Requests(region, volume, node).FirstOrDefault() is not { } request) return new AttachmentStep.Wait();
        if ((FindLack(region, volume, node) ?? FindObstacle(region, volume, node.Id, request.Access)) is not null) return new AttachmentStep.Wait();
        return new AttachmentStep.Store(Create(region, volume, node, request.Access, now));
    }

    private static AttachmentStep.Store Adopt(RegionState region, CsiVolume volume, Node node, CsiAccess use, DateTimeOffset now)
    {
        var attachment = volume.AttachmentTo(node.Id) ?? Create(region, volume, node, use, now);
        return Enter(attachment with { Access = use }, CsiAttachmentState.Attaching, now);
    }

    private static CsiAttachment Create(RegionState region, CsiVolume volume, Node node, CsiAccess access, DateTimeOffset now) => new()
    {
        NodeId = node.Id,
        NodeName = node.Name,
        NodeAddress = node.HttpAddress,
        ExternalNodeId = node.NodeServiceOf(volume.PluginId)!.Node!.Id,
        Access = access,
        State = CsiAttachmentState.Attaching,
        Since = now,
        UsesController = NeedsController(region, volume),
    };

    /// <summary>The calls of an attachment stay with one controller, because only its queue keeps a late call from undoing a later one.</summary>
    /// <returns>Null if the recorded controller can be called now.</returns>
    private static AttachmentStep? ChooseController(RegionState region, CsiVolume volume, CsiAttachment attachment, DateTimeOffset now)
    {
        var plugin = region.CsiPluginOf(volume.PluginId);
        var recorded = plugin.Controllers.Where(instance => instance.Node.Id == attachment.ControllerNodeId).ToList();
        var unhindered = attachment with { NotBefore = null, Problem = null };
        if (recorded.Exists(instance => instance.IsHealthy)) return attachment.NotBefore is null ? null : new AttachmentStep.Store(unhindered);

        // A controller that its node no longer reports has ended, and needs no waiting. Of a forgotten node, nobody knows that.
        var isForgotten = attachment.ControllerNodeId is { } id && region.FindNode(id) is null;
        var mayStillWork = recorded.Count > 0 || isForgotten;
        if (mayStillWork && attachment.NotBefore is null)
        {
            const string Problem = "Its controller has failed. If it does not recover, another one continues in a few minutes";
            return new AttachmentStep.Store(attachment with { NotBefore = now + LongestCall, Problem = Problem });
        }

        if (mayStillWork && attachment.NotBefore > now) return new AttachmentStep.Wait(attachment.NotBefore - now);
        if (plugin.Controller is { } next) return new AttachmentStep.Store(unhindered with { ControllerNodeId = next.Node.Id });
        var waiting = attachment with { Problem = CsiTexts.NoController(plugin.Id) };
        return waiting == attachment ? new AttachmentStep.Wait() : new AttachmentStep.Store(waiting);
    }

    private static AttachmentStep Adjust(RegionState region, CsiVolume volume, CsiAttachment attachment, Node node, List<CsiMount> mounts, DateTimeOffset now)
    {
        // The controller may have started after the node's plugin.
        if (!attachment.UsesController && NeedsController(region, volume))
            return Enter(attachment with { UsesController = true }, CsiAttachmentState.Attaching, now);

        var wider = Requests(region, volume, node)
            .Select(request => request.Access)
            .FirstOrDefault(access => !attachment.Access.Covers(access) && access.Covers(attachment.Access));
        if (wider is not null && FindObstacle(region, volume, node.Id, wider) is null)
            return Enter(attachment with { Access = wider }, CsiAttachmentState.Attaching, now);
        return Narrow(attachment.Access, mounts) == attachment.Access ? new AttachmentStep.Wait() : Enter(attachment, CsiAttachmentState.Attaching, now);
    }

    /// <summary>Gives up the right to write if only readers are left, so that another node can have it.</summary>
    private static CsiAccess Narrow(CsiAccess access, List<CsiMount> mounts)
    {
        var hasOnlyReaders = mounts.Count > 0 && mounts.TrueForAll(mount => mount.Access.Sharing == CsiSharing.Reader);
        return hasOnlyReaders && access.Sharing != CsiSharing.Reader ? mounts[0].Access : access;
    }

    private static AttachmentStep LeaveAbsentNode(RegionState region, CsiAttachment attachment, Node node, List<CsiMount> mounts, DateTimeOffset now)
    {
        var forced = Force(attachment, now);
        var leases = mounts.Where(mount => mount.State != CsiMountState.Releasing).Select(mount => LeaseOf(region, mount)).ToList();
        var longestLease = leases.Contains(null) ? null : leases.Max();
        var fenceDelay = DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt) + longestLease + FenceMargin - now;
        if (fenceDelay <= TimeSpan.Zero) return new AttachmentStep.Store(forced);

        // A provider keeps a detached node out. But a stopped agent looks like a dead machine, and its database still serves.
        return attachment.UsesController ? new AttachmentStep.StoreIfUnreachable(node, forced) : new AttachmentStep.Wait(fenceDelay);
    }

    /// <summary>How long a task can outlast its last grant, or null for ever. A node may have applied an update of the job that it does not show yet.</summary>
    private static TimeSpan? LeaseOf(RegionState region, CsiMount mount)
    {
        if (mount.StopsAfter is not { } shown) return null;
        if (region.FindAllocation(mount.AllocationId) is not { } allocation) return shown;
        var wanted = region.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup)?.Disconnect?.StopOnClientAfter;
        return wanted < shown ? shown : wanted;
    }

    /// <summary>The region forgets a node that has been down for long, which does not prove that its tasks have ended.</summary>
    private static AttachmentStep LeaveUnknownNode(CsiAttachment attachment, DateTimeOffset now)
    {
        var isShared = attachment.Access.Sharing is CsiSharing.Reader or CsiSharing.SharedWriter;
        return attachment.UsesController || isShared
            ? new AttachmentStep.StoreIfUnreachable(MachineOf(attachment), Force(attachment, now))
            : new AttachmentStep.Wait();
    }

    private static Node MachineOf(CsiAttachment attachment) => new()
    {
        Id = attachment.NodeId,
        Name = attachment.NodeName,
        HttpAddress = attachment.NodeAddress,
        Resources = new NodeResources { CpuMhz = 0, MemoryMb = 0, DiskMb = 0 },
    };

    /// <summary>The mounts that a connected node asks for or has, for allocations that are to run.</summary>
    private static IEnumerable<CsiMount> Requests(RegionState region, CsiVolume volume, Node node) =>
        from mount in node.MountsOf(volume)
        where node.Status == NodeStatus.Ready && mount.State != CsiMountState.Releasing
        where volume.Capabilities.Contains(mount.Access.Capability)
        let allocation = region.FindAllocation(mount.AllocationId)
        where allocation is { Terminal: false } && allocation.NodeId == node.Id
        where region.CsiVolumesOf(allocation).Any(asked => asked.Key == volume.Key)
        select mount;

    /// <summary>An allocation that has not asked yet keeps the attachment too, so that an update does not detach the volume.</summary>
    private static bool IsWanted(RegionState region, CsiVolume volume, CsiAttachment attachment) =>
        region.ClaimsOn(attachment.NodeId, volume).Any(claim => !claim.Allocation.Terminal && attachment.Access.Covers(claim.Access));

    private static bool IsAttachedAsAlias(RegionState region, CsiVolume volume, NodeId node) => region.WithAliases(volume)
        .Any(alias => alias.Key != volume.Key && alias.AttachmentTo(node) is { State: not CsiAttachmentState.Detaching });

    private static AttachmentStep.Store Enter(CsiAttachment attachment, CsiAttachmentState state, DateTimeOffset now) =>
        new(attachment with { State = state, Since = now, Problem = null, IsRefused = false });

    private static CsiAttachment Force(CsiAttachment attachment, DateTimeOffset now) =>
        attachment with { State = CsiAttachmentState.Detaching, IsForced = true, Since = now, Problem = null };
}
