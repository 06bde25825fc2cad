using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;

namespace Actors.Scheduling.Reconciliation;

/// <summary>
/// The version that works while the job's own is not healthy yet. What must be replaced and exceeds <c>max_parallel</c> gets this
/// version: otherwise every lost node, drain or failure would put one more allocation on a version that may never become healthy.
/// </summary>
internal static class WorkingVersion
{
    /// <summary>Finds the outdated version that most of a group's allocations run well; null: there is none.</summary>
    public static ulong? Find(IReadOnlyList<Allocation> allocations, Func<ulong, bool> isOutdated)
    {
        var healthy = new Dictionary<ulong, int>();
        foreach (var allocation in allocations)
        {
            if (isOutdated(allocation.JobVersion) && HoldsPlace(allocation) && HasWorked(allocation))
                healthy[allocation.JobVersion] = healthy.GetValueOrDefault(allocation.JobVersion) + 1;
        }

        return healthy.Count == 0 ? null : healthy.MaxBy(v => (v.Value, v.Key)).Key;
    }

    /// <summary>Whether allocations of an earlier version must be replaced to take the job's.</summary>
    /// <param name="before">The earlier version; null: it is no longer known.</param>
    public static bool IsOutdated(Job? before, Job job, TaskGroup group) => before is null || TasksUpdated.Reason(before, job, group.Name) is not null;

    /// <summary>Whether an allocation became healthy, or ran where nothing asks for its health.</summary>
    public static bool HasWorked(Allocation allocation) => allocation.Health is { } health
        ? health.Healthy
        : allocation is { DeploymentId: null, PreviousAllocation: null, ClientStatus: not (AllocationClientStatus.Pending or AllocationClientStatus.Failed) };

    /// <summary>Whether an allocation serves its job now, as far as the servers know.</summary>
    public static bool Works(Allocation allocation) => allocation is { Terminal: false, ClientStatus: AllocationClientStatus.Running } && HasWorked(allocation);

    // What was evicted or lost, and not replaced, still has its place.
    private static bool HoldsPlace(Allocation allocation) => !allocation.ServerTerminal
        || (allocation.NextAllocation is null && (allocation.DesiredStatus == AllocationDesiredStatus.Evict || allocation.ClientStatus == AllocationClientStatus.Lost));
}
