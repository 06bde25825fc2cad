using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Explaining;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Deployments;

/// <param name="Blocker">What the allocation waits for, or null if it may restart now.</param>
/// <param name="Command">What the leader must send, or null. With <see cref="ReserveRestart"/>, the allocation restarts only if that succeeds.</param>
public sealed record RestartDecision(string? Blocker, INodeCommand? Command = null);

/// <summary>
/// Decides when an allocation may restart because of a change for its whole group, such as a variable. An instance that serves restarts only while
/// the others are healthy, so a bad value never stops them all.
/// </summary>
/// <param name="runs">The current observation of each of <see cref="InstancesOf"/>.</param>
/// <param name="context">The context of the decision's command.</param>
public sealed class RestartTurns(RegionState state, IReadOnlyDictionary<AllocationId, InstanceRun> runs, CommandContext context, DateTimeOffset now)
{
    private const string ReplacementStarts = "its replacement is not healthy yet";
    private static readonly TimeSpan DefaultMinHealthyTime = TimeSpan.FromSeconds(10);

    /// <summary>Longer than a failover, during which the checks of a good instance fail too.</summary>
    private static readonly TimeSpan CheckGracePeriod = TimeSpan.FromMinutes(2);

    private static readonly RestartDecision RestartNow = new(Blocker: null);

    /// <summary>The allocations that hold a place in the same group, including those that have failed and were not replaced yet.</summary>
    public static IEnumerable<Allocation> InstancesOf(RegionState state, Allocation allocation) =>
        from other in state.AllocationsOfJob(allocation.JobId)
        where other.TaskGroup == allocation.TaskGroup && !other.ServerTerminal
        where other.NextAllocation is null || other.ClientStatus == AllocationClientStatus.Running
        where other.CreateIndex >= state.FindJob(other.JobId)?.Job.CreateIndex
        select other;

    /// <summary>When an allocation began to wait for its turn to restart, or null if it does not wait.</summary>
    public static DateTimeOffset? WaitingSince(Allocation allocation)
    {
        if (allocation.Terminal) return null;
        var waits =
            from task in allocation.TaskStates.Values
            where task.State == TaskRunState.Running
            from happened in task.Events
            where happened.At > task.StartedAt && happened.Details?.ContainsKey(TaskEvent.RestartBlocker) == true
            select (DateTimeOffset?)happened.At;
        return waits.Min();
    }

    /// <param name="mayBeReplaced">A new allocation would do as well as a restart.</param>
    public RestartDecision Decide(Allocation allocation, bool mayBeReplaced)
    {
        if (allocation.ServerTerminal) return new("it is being stopped");
        var job = state.FindJob(allocation.JobId);
        if (job?.Job.GroupNamed(allocation.TaskGroup) is not { } group) return RestartNow;
        if ((group.Update ?? job.Job.Update) is not { MaxParallel: > 0 } update) return RestartNow;

        // The old database password no longer works. An instance that was waiting before has another variable to apply.
        var needsPassword = job.RunningChange?.Kind == AppChangeKind.Password && WaitingSince(allocation) is null;
        if (needsPassword || IsDown(allocation)) return RestartNow;

        var others = InstancesOf(state, allocation).Where(other => other.Id != allocation.Id).ToList();
        var decision = mayBeReplaced && NeedsReplacement(job, group, allocation)
            ? Replace(job.Job, allocation, others)
            : TakeTurn(job.Job, group, update, allocation, others);
        return decision.Blocker is null ? decision : decision with { Command = decision.Command ?? RetryFailed(others) };
    }

    // Job files restart in place, as in Nomad.
    private static bool NeedsReplacement(JobState job, TaskGroup group, Allocation allocation)
    {
        var isOnlyInstance = (group.Count ?? 1) == 1 && !allocation.Canary;
        return isOnlyInstance && job.IsApplication && Overlap.IsAllowed(job.Job, group) && !allocation.HoldsDatabase();
    }

    private RestartDecision Replace(Job job, Allocation allocation, List<Allocation> others)
    {
        if (!allocation.Migrate)
        {
            var isOutdated = allocation.JobVersion != job.Version && state.LatestDeployment(allocation.JobId) is { Active: true };
            if (isOutdated) return new("a deployment is replacing it");
            var predecessorServes = others.Exists(other => allocation.IsSuccessorOf(other) && other.Serves());
            return predecessorServes ? RestartNow : new(ReplacementStarts, Migrate(allocation, isCancelled: false));
        }

        var successors = others.FindAll(other => other.IsSuccessorOf(allocation) && !other.Canary);
        var lacksRoom = successors.Count == 0 && BlockedPlacements.Of(state, allocation.JobId).ContainsKey(allocation.TaskGroup);
        return lacksRoom ? RestartNow with { Command = Migrate(allocation, isCancelled: true) } : new(ReplacementStarts);
    }

    private RestartDecision TakeTurn(Job job, TaskGroup group, UpdateStrategy update, Allocation allocation, List<Allocation> others)
    {
        var budget = DisruptionBudget.Of(state, Disruption.Restart, job, group, now);
        var unhealthy = others.Where(other => !budget.IsAvailable(other) || !IsStable(other, update)).Select(other => other.Id.Short).ToList();
        if (others.Count - unhealthy.Count >= budget.Minimum)
        {
            // Only the instances of a service are also taken by others.
            return job.Type == JobTypes.Service ? RestartNow with { Command = new ReserveRestart(context, allocation.NodeId, allocation.Id) } : RestartNow;
        }

        if (unhealthy.Count == 0) return new("another instance is missing");
        return new($"{string.Join(", ", unhealthy)} {(unhealthy.Count == 1 ? "is" : "are")} not healthy yet");
    }

    private bool IsDown(Allocation allocation) => !allocation.Serves() && now - runs[allocation.Id].StableSince >= CheckGracePeriod;

    private bool IsStable(Allocation allocation, UpdateStrategy update)
    {
        var run = runs[allocation.Id];
        return !run.HasTurn && now - run.StableSince >= (update.MinHealthyTime ?? DefaultMinHealthyTime);
    }

    // A corrected value must not wait for the reschedule delay, which grows to an hour.
    private StopAllocation? RetryFailed(List<Allocation> others)
    {
        var failed = others.Find(other => other is { ClientStatus: AllocationClientStatus.Failed, Migrate: false } && HasNewerVariable(other));
        return failed is null ? null : Stop(failed);
    }

    private bool HasNewerVariable(Allocation allocation) => state.Operator.Variables.Variables.Values.Any(variable =>
        variable.ModifyIndex > allocation.ModifyIndex
        && variable.Namespace == allocation.JobId.Namespace
        && $"{variable.Path}/".StartsWith($"nomad/jobs/{allocation.JobId.Id}/", StringComparison.Ordinal));

    private MigrateAllocation Migrate(Allocation allocation, bool isCancelled) => new(context, allocation.NodeId, allocation.Id, isCancelled);

    private StopAllocation Stop(Allocation allocation) => new(context, allocation.NodeId, allocation.Id);
}
