using Actors.Contracts.Allocations;

namespace Actors.State.Jobs;

/// <summary>In a handover, an allocation that migrates keeps serving until its successor is healthy.</summary>
public static class Handovers
{
    /// <summary>Enough for the pause after failures to grow to days.</summary>
    private const int RememberedMoves = 8;

    public static bool IsMigrating(this Allocation allocation) => allocation is { Terminal: false, Migrate: true, StopRequested: false };

    /// <summary>The move that rebalances the allocation now, or null.</summary>
    public static AllocationMove? CurrentMove(this Allocation allocation) =>
        allocation.IsMigrating() && allocation.Moves is [.., { Failure: null } move] ? move : null;

    /// <summary>Records the start or the failure of a move.</summary>
    internal static Allocation WithMove(this Allocation allocation, AllocationMove move)
    {
        var failed = (allocation.Moves ?? []).Where(earlier => earlier.FailedAt is not null);
        return allocation with { Moves = [.. failed.TakeLast(RememberedMoves - 1), move] };
    }

    // The links between allocations break when a failed replacement is collected, so the name decides.
    public static bool IsSuccessorOf(this Allocation allocation, Allocation earlier) =>
        allocation.NameIndex == earlier.NameIndex && allocation.CreateIndex > earlier.CreateIndex && allocation.TaskGroup == earlier.TaskGroup;

    /// <summary>Whether a migrating allocation waits for this one to become healthy.</summary>
    public static bool IsAwaited(RegionState state, Allocation allocation) =>
        state.AllocationsOfJob(allocation.JobId).Any(earlier => earlier.IsMigrating() && allocation.IsSuccessorOf(earlier));
}
