using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;

namespace Actors.Scheduling.Reconciliation;

/// <summary>When a failed allocation is placed again, by its group's policy: Nomad's rules.</summary>
public static class RescheduleRules
{
    /// <summary>An allocation that is due within this time is placed again at once.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private static readonly ReschedulePolicy ServiceDefault = new()
    {
        Delay = TimeSpan.FromSeconds(30),
        DelayFunction = "exponential",
        MaxDelay = TimeSpan.FromHours(1),
        Unlimited = true,
        Attempts = 0,
        Interval = TimeSpan.Zero,
    };

    /// <summary>What ran for so long before it ended begins with the first delay again.</summary>
    private static readonly TimeSpan Steady = TimeSpan.FromMinutes(5);

    private static readonly ReschedulePolicy BatchDefault = new()
    {
        Delay = TimeSpan.FromSeconds(5),
        DelayFunction = "constant",
        Unlimited = false,
        Attempts = 1,
        Interval = TimeSpan.FromHours(24),
    };

    /// <summary>
    /// The policy of a group, with the defaults of the job's type for what it leaves unset. System jobs can't have one of their own: what
    /// fails on a node is placed there again with the delays of a service. Null for sysbatch jobs: what failed there is left alone.
    /// </summary>
    /// <param name="job">The job.</param>
    /// <param name="group">The group.</param>
    public static ReschedulePolicy? PolicyOf(Job job, TaskGroup group)
    {
        if (job.Type == JobTypes.SysBatch) return null;
        if (job.Type == JobTypes.System) return ServiceDefault;
        var standard = job.Type == JobTypes.Batch ? BatchDefault : ServiceDefault;
        if (group.ReschedulePolicy is not { } own) return standard;
        return new ReschedulePolicy
        {
            Attempts = own.Attempts ?? standard.Attempts,
            Interval = own.Interval ?? standard.Interval,
            Delay = own.Delay ?? standard.Delay,
            DelayFunction = own.DelayFunction.Length == 0 ? standard.DelayFunction : own.DelayFunction,
            MaxDelay = own.MaxDelay ?? standard.MaxDelay,
            Unlimited = own.Unlimited ?? standard.Unlimited,
        };
    }

    /// <summary>When a failed allocation ended: the last end of its tasks, or else its last change.</summary>
    /// <remarks>Tasks end by the clock of their client, all else is by the region's: a client whose clock is behind must not make delays look over, nor one that is ahead make them endless.</remarks>
    public static DateTimeOffset FailedAt(Allocation allocation)
    {
        DateTimeOffset? last = null;
        foreach (var (_, task) in allocation.TaskStates)
        {
            if (task.FinishedAt is { } finished && (last is null || finished > last)) last = finished;
        }

        if (last is not { } ended || ended > allocation.ModifyTime) return allocation.ModifyTime;
        return ended > allocation.CreateTime ? ended : allocation.CreateTime;
    }

    /// <summary>How long an allocation that failed (or ended, where it should not) waits until it is placed again.</summary>
    /// <param name="allocation">The allocation, with the history of its chain.</param>
    /// <param name="policy">Its group's policy.</param>
    public static TimeSpan NextDelay(Allocation allocation, ReschedulePolicy policy)
    {
        var least = LeastDelay(allocation);
        if (allocation.ClientStatus != AllocationClientStatus.Failed) return least;
        var delay = PolicyDelay(allocation, policy);
        return delay > least ? delay : least;
    }

    // Whatever the policy says, what fails again and again waits longer each time (2, 4, … 32 s): placing it would be all that the region does.
    private static TimeSpan LeastDelay(Allocation allocation)
    {
        var history = allocation.Reschedules;
        if (history.Count == 0 || FailedAt(allocation) - history[^1].At > Steady) return TimeSpan.Zero;
        return new Backoff(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(32)).Delay(history.Count - 1);
    }

    private static TimeSpan PolicyDelay(Allocation allocation, ReschedulePolicy policy)
    {
        var first = policy.Delay ?? TimeSpan.Zero;
        var history = allocation.Reschedules;
        if (history.Count == 0) return first;

        var last = history[^1].Delay;
        var delay = policy.DelayFunction switch
        {
            "exponential" => last * 2,
            "fibonacci" when history.Count >= 2 => Fibonacci(history[^2].Delay, last, policy),
            _ => first,
        };
        if (policy.MaxDelay is not { } max || max <= TimeSpan.Zero || delay <= max) return delay;

        // What ran well for longer than the longest delay starts anew.
        return FailedAt(allocation) - history[^1].At > max ? first : max;
    }

    /// <summary>When an allocation that failed (or ended, where it should not) is to be placed again; null: never, its attempts are used up.</summary>
    /// <param name="policy">Its group's policy, or null.</param>
    public static DateTimeOffset? NextTime(Allocation allocation, ReschedulePolicy? policy)
    {
        if (policy is null || allocation.ServerTerminal || allocation.ClientStatus is not (AllocationClientStatus.Failed or AllocationClientStatus.Complete)) return null;

        var failedAt = FailedAt(allocation);
        var delay = NextDelay(allocation, policy);
        if (policy.Unlimited == true || allocation.ClientStatus == AllocationClientStatus.Complete) return failedAt + delay;

        var attempts = policy.Attempts ?? 0;
        var interval = policy.Interval ?? TimeSpan.Zero;
        if (attempts == 0) return null;
        var used = allocation.Reschedules.Count(r => failedAt - r.At < interval);
        return used < attempts && (allocation.Reschedules.Count == 0 || PolicyDelay(allocation, policy) < interval) ? failedAt + delay : null;
    }

    /// <summary>When an allocation that ended by itself is placed again, as the job and its deployment are now; null: not before something else happens.</summary>
    internal static DateTimeOffset? DueAt(ReconcileInput input, Allocation allocation, ReschedulePolicy? policy)
    {
        if (allocation.Migrate || allocation.ForceReschedule) return input.Now;

        // A deployment that is paused or has failed gives no more chances to what never became healthy; one that is running does until its deadline.
        // Where the version works elsewhere, its policy goes on to decide.
        if (allocation is { DeploymentId: { } id, Health: not { Healthy: true } }
            && input.Deployment is { } deployment && deployment.Id == id
            && (deployment.Status == DeploymentStatus.Paused || HasFailedForGood(input, deployment)))
        {
            return null;
        }

        if (NextTime(allocation, policy) is not { } at) return null;
        return at - input.Now <= Window || allocation.FollowupEvaluation == input.Evaluation.Id ? input.Now : at;
    }

    // A later version gets a new chance even if its tasks are the same, as after a stop and a start.
    private static bool HasFailedForGood(ReconcileInput input, Deployment deployment) =>
        deployment.Status == DeploymentStatus.Failed && input.Job?.Stable != true && !(input.Job?.Version > deployment.JobVersion);

    private static TimeSpan Fibonacci(TimeSpan beforeLast, TimeSpan last, ReschedulePolicy policy) =>
        // The series was reset: it starts anew.
        beforeLast == policy.MaxDelay && last == policy.Delay ? last : beforeLast + last;
}
