using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Deployments;

/// <summary>
/// Decides when an allocation may restart because of something that has changed for its whole group, such as a variable. The job's <c>update</c> settings apply as to a new version: at most <c>max_parallel</c> at a time, and the next ones only when these are healthy.
/// </summary>
public static class RestartTurns
{
    private static readonly TimeSpan DefaultMinHealthyTime = TimeSpan.FromSeconds(10);

    /// <summary>Says what an allocation has to wait for; null: it may restart now.</summary>
    /// <param name="turns">When allocations got their last turn.</param>
    public static string? Blocker(RegionState state, Allocation allocation, IReadOnlyDictionary<AllocationId, DateTimeOffset> turns, DateTimeOffset now)
    {
        if (state.FindJobVersion(allocation.JobId, allocation.JobVersion) is not { } job || (job.GroupNamed(allocation.TaskGroup)?.Update ?? job.Update) is not { MaxParallel: > 0 and var parallel } update) return null;
        var healthyAfter = update.MinHealthyTime ?? DefaultMinHealthyTime;
        var busy = state.AllocationsOfJob(allocation.JobId)
            .Where(other => other.TaskGroup == allocation.TaskGroup && other.Id != allocation.Id && !other.ClientTerminal && other.DesiredStatus == AllocationDesiredStatus.Run && !IsHealthy(other, turns, healthyAfter, now))
            .Select(other => other.Id.Short)
            .ToList();
        return busy.Count < parallel ? null : $"{string.Join(", ", busy)} {(busy.Count == 1 ? "is" : "are")} not healthy yet";
    }

    private static bool IsHealthy(Allocation allocation, IReadOnlyDictionary<AllocationId, DateTimeOffset> turns, TimeSpan healthyAfter, DateTimeOffset now) =>
        allocation.ClientStatus == AllocationClientStatus.Running
        && !(turns.TryGetValue(allocation.Id, out var restarted) && now - restarted < healthyAfter)

        // A task that fails again and again runs in between. The clock of its node may be ahead: then its start says nothing.
        && allocation.TaskStates.Values.All(task => task.State != TaskRunState.Pending && !(task.State == TaskRunState.Running && task.StartedAt is { } started && started <= now && now - started < healthyAfter));
}
