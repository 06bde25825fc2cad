using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.State.Jobs;

namespace Actors.State.Volumes;

/// <summary>A failover, a move or a restore ends an allocation before its volume is ready for the next one, which can take days.</summary>
public static class UnreplacedAllocations
{
    /// <summary>The latest allocation of each name in a group, if it was lost or stopped for a replacement that has found no node yet.</summary>
    public static IEnumerable<Allocation> Find(IEnumerable<Allocation> ofGroup) =>
        from allocation in ofGroup
        where !allocation.Canary
        group allocation by allocation.NameIndex into sameName
        let latest = sameName.MaxBy(allocation => allocation.CreateIndex)!
        where LacksReplacement(latest)
        orderby latest.NameIndex
        select latest;

    /// <summary>Whether the scheduler still needs an ended allocation. A held deployment allows only replacements, and they take its version.</summary>
    internal static bool IsNeeded(RegionState region, Allocation allocation)
    {
        if (!LacksReplacement(allocation)) return false;
        if (region.FindJob(allocation.JobId)?.Job is not { Type: JobTypes.Service, Stop: not true } job) return false;
        if (job.GroupNamed(allocation.TaskGroup) is not { } group) return false;
        if (group.Volumes.Count == 0 && !allocation.HoldsDatabase()) return false;
        if (allocation.NameIndex >= (group.Count ?? 1)) return false;

        var ofGroup = region.AllocationsOfJob(allocation.JobId).Where(other => other.TaskGroup == group.Name);
        return Find(ofGroup).Any(unreplaced => unreplaced.Id == allocation.Id);
    }

    private static bool LacksReplacement(Allocation allocation) => allocation is { ServerTerminal: true, NextAllocation: null }
        && (allocation.StopRequested || allocation.ClientStatus == AllocationClientStatus.Lost);
}
