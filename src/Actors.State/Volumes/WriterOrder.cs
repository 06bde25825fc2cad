using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;

namespace Actors.State.Volumes;

/// <summary>
/// Keeps a writer from starting beside another group that is leaving its volume. A client does so for the allocations that it is told to stop, but the
/// plan that stops a job may follow the plan that starts its successor.
/// </summary>
internal static class WriterOrder
{
    /// <summary>An allocation of another group that writes to the same volume, and is being stopped or is about to be; null: none.</summary>
    public static Allocation? Leaving(RegionState region, Allocation allocation)
    {
        if (WrittenBy(region, allocation) is not { Count: > 0 } volumes) return null;
        return region.AllocationsOfNode(allocation.NodeId).FirstOrDefault(other =>
            !other.ClientTerminal
            && (other.JobId, other.TaskGroup) != (allocation.JobId, allocation.TaskGroup)
            && IsUnwanted(region, other)
            && WrittenBy(region, other).Exists(volumes.Contains));
    }

    /// <summary>The allocations on the nodes where a writer has changed.</summary>
    public static IEnumerable<Allocation> BesideChanged(RegionState region, StateChanges changes) => changes.Allocations
        .Select(change => change.Allocation)
        .Where(changed => WrittenBy(region, changed).Count > 0)
        .Select(changed => changed.NodeId)
        .Distinct()
        .SelectMany(region.AllocationsOfNode);

    private static bool IsUnwanted(RegionState region, Allocation allocation) => allocation.ServerTerminal
        || region.FindJob(allocation.JobId) is not { Job.Stop: not true } wanted
        || wanted.Job.TaskGroups.All(group => group.Name != allocation.TaskGroup);

    private static List<string> WrittenBy(RegionState region, Allocation allocation)
    {
        if (region.FindNode(allocation.NodeId) is not { HostVolumes.Count: > 0 }) return [];
        var job = region.FindJobVersion(allocation.JobId, allocation.JobVersion);
        return [.. job?.TaskGroups.FirstOrDefault(group => group.Name == allocation.TaskGroup)?.VolumesWrittenBy(allocation.NameIndex) ?? []];
    }
}
