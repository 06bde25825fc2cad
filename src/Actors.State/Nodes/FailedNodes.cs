using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Jobs;

namespace Actors.State.Nodes;

/// <summary>Rules for nodes that answer, but fail their test of writing to their disks.</summary>
public static class FailedNodes
{
    public static bool CannotWrite(this Node node) => NodeKeys.StorageFault.Read(node.Attributes) is not null;

    /// <summary>Such as "Node a cannot write to its disk".</summary>
    public static string Summarize(Node node) => $"Node {node.Name} cannot write to its disk";

    /// <summary>The fault and its remedy, without a final period.</summary>
    public static string Explain(Node node) =>
        $"{NodeKeys.StorageFault.Read(node.Attributes)}. Free some space or repair the disk, and the node takes work again by itself";

    /// <summary>The instances of stateless services that are replaced on other nodes now. One that serves stays, unless its replacement can start first.</summary>
    public static IEnumerable<Allocation> FindLeaving(RegionState region, Node node, DateTimeOffset now)
    {
        if (!node.CannotWrite() || !region.Nodes.Any(other => other.AcceptsAllocations)) return [];
        var leaving = region.AllocationsOfNode(node.Id).Where(allocation => allocation is { Terminal: false, Migrate: false } && MayLeave(region, allocation));
        return DisruptionBudget.Choose(region, Disruption.Move, leaving, now);
    }

    private static bool MayLeave(RegionState region, Allocation allocation)
    {
        if (region.FindJob(allocation.JobId)?.Job is not { Type: JobTypes.Service } job) return false;
        if (job.GroupNamed(allocation.TaskGroup) is not { Volumes.Count: 0 } group) return false;
        var keepsDisk = group.EphemeralDisk is { Sticky: true } or { Migrate: true };
        return !keepsDisk && !allocation.HoldsDatabase() && (Overlap.IsAllowed(job, group) || !allocation.Serves());
    }
}
