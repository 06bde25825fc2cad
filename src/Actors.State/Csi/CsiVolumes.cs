using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Volumes;

namespace Actors.State.Csi;

/// <summary>An allocation that uses a CSI volume, or will when it starts.</summary>
public sealed record CsiClaim(Allocation Allocation, VolumeRequest Request)
{
    public CsiAccess Access => CsiAccess.Of(Request);
}

/// <summary>What follows from the region's state for a CSI volume.</summary>
public static class CsiVolumes
{
    public static CsiVolume? FindCsiVolume(this RegionState region, string volumeNamespace, string id) =>
        region.Operator.CsiVolumes.GetValueOrDefault(CsiVolume.KeyOf(volumeNamespace, id));

    /// <summary>The allocations that ask for a volume and have not ended on their clients.</summary>
    public static IEnumerable<CsiClaim> ClaimsOf(this RegionState region, CsiVolume volume) =>
        from job in region.JobsOfNamespace(volume.Namespace, "")
        where job.Versions.Any(version => version.TaskGroups.Any(HasCsiVolumes))
        from claim in ClaimsAmong(region, region.AllocationsOfJob(job.Id), volume)
        select claim;

    public static IEnumerable<CsiClaim> ClaimsOn(this RegionState region, NodeId node, CsiVolume volume) =>
        ClaimsAmong(region, region.AllocationsOfNode(node), volume);

    /// <summary>The CSI volumes that an allocation asks for and that exist.</summary>
    public static IEnumerable<CsiVolume> CsiVolumesOf(this RegionState region, Allocation allocation) =>
        region.RequestsOf(allocation)
            .Where(request => request.IsCsi())
            .Select(request => region.FindCsiVolume(allocation.JobId.Namespace, request.SourceFor(allocation.NameIndex)))
            .OfType<CsiVolume>();

    /// <summary>A volume and its other registrations. Whoever writes to one of them writes to all.</summary>
    public static IEnumerable<CsiVolume> WithAliases(this RegionState region, CsiVolume volume) => region.Operator.CsiVolumes.Values.Where(volume.IsAliasOf);

    /// <summary>Whether two registrations may mean the same data. Drivers that attach nothing can tell their shares apart by a value in the context.</summary>
    public static bool IsAliasOf(this CsiVolume volume, CsiVolume other)
    {
        if (other.ExternalId != volume.ExternalId || other.PluginId != volume.PluginId) return false;
        var isContradicted = volume.Context.Any(entry => other.Context.GetValueOrDefault(entry.Key, entry.Value) != entry.Value);
        return volume.NeedsController || other.NeedsController || !isContradicted;
    }

    /// <summary>Whether a node lies in one of the places of a volume.</summary>
    public static bool IsReachableFrom(this CsiVolume volume, CsiNodeInfo node) =>
        volume.Topologies.IsEmpty || volume.Topologies.Any(place => place.Contains(node.Topology));

    /// <summary>What a node shows of a volume, in the order of the requests.</summary>
    public static IEnumerable<CsiMount> MountsOf(this Node node, CsiVolume volume) =>
        node.CsiMounts?.Where(mount => mount.VolumeId == volume.Id && mount.Namespace == volume.Namespace) ?? [];

    /// <summary>Whether a new allocation could get the volume, apart from its present users.</summary>
    public static bool IsSchedulable(this CsiVolume volume, CsiPlugin plugin)
    {
        var needsController = volume.NeedsController || plugin.RequiresController;
        return !volume.IsDeleting && plugin.HealthyNodes > 0 && (!needsController || plugin.HealthyControllers > 0);
    }

    public static bool HasCsiVolumes(this TaskGroup group) => group.Volumes.Count > 0 && group.Volumes.Values.Any(request => request.IsCsi());

    /// <summary>Why a volume must not be deleted, or null. Nomad's clients compare the beginning.</summary>
    /// <param name="ignoresAttachments">Only allocations count.</param>
    public static string? DescribeUse(this RegionState region, CsiVolume volume, bool ignoresAttachments = false)
    {
        var start = $"volume in use: {volume.Id}.";
        var users = region.ClaimsOf(volume).Select(claim => claim.Allocation).Where(IsUser);
        if (users.FirstOrDefault() is { } user) return $"{start} Allocation {user.Id.Short} of job {user.JobId.Id} uses it. Stop that job first";
        if (ignoresAttachments) return null;
        if (volume.IsUnconfirmed) return $"{start} {CsiTexts.DescribeUnconfirmed(volume)}";
        if (volume.Attachments is [var attachment, ..]) return $"{start} {CsiTexts.DescribeHold(region, volume, attachment)}";

        var holder = region.Nodes.FirstOrDefault(node => node.Status == NodeStatus.Ready && node.MountsOf(volume).Any());
        return holder is null ? null : $"{start} Node {holder.Name} still has it mounted";

        // A lost node never reports that a stopped allocation has ended. Its attachment says whether it may still have the volume.
        bool IsUser(Allocation allocation)
        {
            if (!allocation.Terminal) return true;
            return !ignoresAttachments && region.FindNode(allocation.NodeId) is { } node && !AttachmentRules.IsAway(node);
        }
    }

    private static IEnumerable<CsiClaim> ClaimsAmong(RegionState region, IEnumerable<Allocation> allocations, CsiVolume volume) =>
        from allocation in allocations
        where !allocation.ClientTerminal && allocation.JobId.Namespace == volume.Namespace
        from request in region.RequestsOf(allocation)
        where request.IsCsi() && request.SourceFor(allocation.NameIndex) == volume.Id
        select new CsiClaim(allocation, request);
}
