using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Scheduling.Deployments;

/// <summary>How far a deployment is, counted from the allocations themselves.</summary>
internal sealed class Progress
{
    /// <summary>A time that is further in the future was written by a clock that was ahead.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <summary>One crash may have another cause than a new secret.</summary>
    private const int CrashesOfSecret = 2;

    private readonly Dictionary<string, GroupProgress> _groups = new(StringComparer.Ordinal);

    /// <summary>The index at which something of it last became healthy; 0: nothing has.</summary>
    public ulong LatestHealthIndex { get; private set; }

    /// <summary>Allocations of older versions still run in its groups.</summary>
    public bool OlderRun { get; set; }

    /// <summary>Allocations of groups that its version does not have still run.</summary>
    public bool RemovedRun { get; private set; }

    public static Progress Of(RegionState state, Deployment deployment)
    {
        var progress = new Progress();
        var job = state.FindJobVersion(deployment.JobId, deployment.JobVersion);
        var canRevert = state.FindJob(deployment.JobId) is { IsApplication: true } && DeploymentActions.RevertTarget(state, deployment) is not null;
        var changesOnlySecrets = canRevert && job is not null && SecretRevisions.FindBaseline(state.FindJob(deployment.JobId)!, job) is not null;
        foreach (var (name, wanted) in deployment.TaskGroups)
        {
            var group = job?.GroupNamed(name);
            progress._groups[name] = new GroupProgress
            {
                RevertsAtFirstFailure = canRevert && wanted is { AutoRevert: true, DesiredCanaries: 0 },
                ChangesOnlySecrets = changesOnlySecrets,
                Policy = group is null ? null : RescheduleRules.PolicyOf(job!, group),
                Pause = DeploymentContext.PauseOf(group?.Update),
            };
        }

        foreach (var allocation in state.AllocationsOfJob(deployment.JobId))
        {
            if (!progress._groups.TryGetValue(allocation.TaskGroup, out var group))
            {
                progress.RemovedRun |= !allocation.Terminal && job?.GroupNamed(allocation.TaskGroup) is null;
                continue;
            }

            if (allocation is { Terminal: false, Canary: false }) group.Regular++;
            if (allocation.DeploymentId == deployment.Id) progress.Count(group, allocation);
            else if (!allocation.Terminal && allocation.JobVersion < deployment.JobVersion) progress.OlderRun = true;
        }

        return progress;
    }

    /// <summary>Why it has failed; null: it has not.</summary>
    public DeploymentFailure? Failure(Deployment deployment, DateTimeOffset now)
    {
        foreach (var (name, wanted) in deployment.TaskGroups)
        {
            var group = _groups[name];
            // Without a deadline the first unhealthy one is one too many; with one, what failed may be placed again until then.
            if (wanted.ProgressDeadline <= TimeSpan.Zero && group.Unhealthy is { } unhealthy)
            {
                return new(DeploymentDescriptions.Unhealthy, Why(unhealthy, $"allocation {unhealthy.Id.Short} of group {name} is unhealthy"));
            }

            if (!Waits(wanted, group)) continue;
            if (group.Hopeless is { } hopeless) return new(DeploymentDescriptions.Unhealthy, Why(hopeless.Allocation, $"allocation {hopeless.Allocation.Id.Short} of group {name} {hopeless.Why}"));
            if (Deadline(wanted, group, now) is not { } deadline) continue;
            if (deadline <= now) return new(DeploymentDescriptions.NoProgress, Why(group.Latest, Stalled(name, wanted, group)));

            // Nothing can become healthy until the deadline: there is nothing to wait for.
            if (group.Undecided == 0 && group.NextAttempt > deadline && (OlderRun || group.Live + group.Delayed >= wanted.DesiredTotal))
            {
                return new(DeploymentDescriptions.Unhealthy, Why(group.Latest, $"group {name} would be rescheduled in {GoDuration.Format(Seconds(group.NextAttempt.Value - now))}, after its progress deadline"));
            }
        }

        return null;
    }

    /// <summary>New progress deadlines for the groups whose own was set by a clock that was ahead.</summary>
    public static IReadOnlyDictionary<string, DateTimeOffset> CorrectedDeadlines(Deployment deployment, DateTimeOffset now) => deployment.TaskGroups
        .Where(g => g.Value.ProgressDeadline > TimeSpan.Zero && g.Value.RequireProgressBy > now + g.Value.ProgressDeadline + ClockTolerance)
        .ToDictionary(g => g.Key, g => now + g.Value.ProgressDeadline, StringComparer.Ordinal);

    /// <summary>All that is wanted is there and healthy.</summary>
    public bool Complete(Deployment deployment)
    {
        foreach (var (name, wanted) in deployment.TaskGroups)
        {
            if (wanted is { DesiredCanaries: > 0, Promoted: false }) return false;
            if (_groups[name].Healthy < wanted.DesiredTotal) return false;
        }

        return true;
    }

    /// <summary>A rollout keeps the higher count of the version that works, and an instance that moves meanwhile may get the new version.</summary>
    public bool HasSurplus(Deployment deployment) => deployment.TaskGroups.Any(g => _groups[g.Key].Live > g.Value.DesiredTotal);

    /// <summary>The groups whose canaries may be promoted now: all or none, when every group with canaries promotes by itself.</summary>
    public IReadOnlyList<string> Promotable(Deployment deployment)
    {
        var waiting = deployment.TaskGroups.Where(g => g.Value is { DesiredCanaries: > 0, Promoted: false }).ToList();
        var all = waiting.TrueForAll(g => g.Value.AutoPromote && _groups[g.Key].HealthyCanaries >= g.Value.DesiredCanaries);
        return all ? [.. waiting.Select(g => g.Key).Order(StringComparer.Ordinal)] : [];
    }

    /// <summary>There is something left to place or to replace that does not wait for a promotion.</summary>
    public bool HasMore(Deployment deployment) =>
        OlderRun && deployment.TaskGroups.Values.Any(g => g is not { DesiredCanaries: > 0, Promoted: false })
        || deployment.TaskGroups.Any(g => g.Value is not { DesiredCanaries: > 0, Promoted: false } && _groups[g.Key].Live < g.Value.DesiredTotal);

    /// <summary>Until when the next set of replacements waits, by the group's <c>stagger</c>; null: nothing waits for the time.</summary>
    public DateTimeOffset? PausedUntil => _groups.Values.Where(g => g.Pause > TimeSpan.Zero).Max(g => g.LastSet + g.Pause);

    /// <summary>The next time at which something must be done about a group although nothing changes.</summary>
    public DateTimeOffset? NextDeadline(Deployment deployment, DateTimeOffset now)
    {
        var next = PausedUntil is { } paused && paused > now ? PausedUntil : null;
        foreach (var (name, wanted) in deployment.TaskGroups)
        {
            if (Waits(wanted, _groups[name]) && Deadline(wanted, _groups[name], now) is { } deadline && (next is null || deadline < next)) next = deadline;
        }

        return next;
    }

    /// <summary>What each group waits for.</summary>
    public IReadOnlyList<DeploymentWait> WaitsFor(Deployment deployment)
    {
        var waits = new List<DeploymentWait>();
        foreach (var (name, wanted) in deployment.TaskGroups.OrderBy(g => g.Key, StringComparer.Ordinal))
        {
            var group = _groups[name];
            if (wanted is { DesiredCanaries: > 0, Promoted: false } && wanted.DesiredTotal - group.Regular is > 0 and var added)
                waits.Add(DeploymentWait.OfCount(name, added));
            if (wanted is { DesiredCanaries: > 0, Promoted: false } && group.HealthyCanaries >= wanted.DesiredCanaries)
            {
                waits.Add(DeploymentWait.OfPromotion(name, wanted));
            }
            else if (wanted is { DesiredCanaries: > 0, Promoted: false })
            {
                waits.Add(DeploymentWait.OfHealth(name, $"{wanted.DesiredCanaries - group.HealthyCanaries} of {wanted.DesiredCanaries} canaries are not healthy yet"));
            }
            else if (group.Healthy < wanted.DesiredTotal)
            {
                var missing = wanted.DesiredTotal - group.Live;
                var placing = missing > 0 ? $", {missing} of them not placed yet" : "";
                var pause = group is { Undecided: 0, Pause.Ticks: > 0, LastSet: not null } ? $"; the next are replaced at {group.LastSet + group.Pause:HH:mm:ss} UTC (stagger {GoDuration.Format(group.Pause)})" : "";
                waits.Add(DeploymentWait.OfHealth(name, $"{wanted.DesiredTotal - group.Healthy} of {wanted.DesiredTotal} are not healthy yet{placing}{pause}"));
            }
        }

        return waits;
    }

    private static string Stalled(string name, DeploymentGroup wanted, GroupProgress group) => wanted.DesiredTotal - group.Live - group.Delayed is var missing and > 0
        ? $"{missing} of {wanted.DesiredTotal} allocations of group {name} could not be placed within {GoDuration.Format(wanted.ProgressDeadline)}"
        : $"group {name} made no progress within {GoDuration.Format(wanted.ProgressDeadline)}";

    // What the program or a check reported says more than that time ran out.
    private static string Why(Allocation? allocation, string consequence) =>
        allocation is not null && RootCause.Of(allocation) is { } cause ? $"{cause} (allocation {allocation.Id.Short} on {allocation.NodeName})" : consequence;

    private void Count(GroupProgress group, Allocation allocation)
    {
        if (!allocation.Terminal) group.Live++;
        if (DeploymentContext.IsOfSet(allocation, allocation.DeploymentId) && !(allocation.CreateTime <= group.LastSet)) group.LastSet = allocation.CreateTime;
        if (allocation.Health is not { Healthy: true } health)
        {
            CountUnhealthy(group, allocation);
            return;
        }

        // An instance that serves again after a restart or a failed check gives its turn back.
        LatestHealthIndex = Math.Max(LatestHealthIndex, allocation.Serves() ? allocation.ModifyIndex : health.ModifyIndex);
        if (group.HealthyAt is null || health.At > group.HealthyAt) group.HealthyAt = health.At;
        if (allocation.Terminal)
        {
            CountUnhealthy(group, allocation);
            return;
        }

        group.Healthy++;
        if (allocation.Canary) group.HealthyCanaries++;
    }

    private static void CountUnhealthy(GroupProgress group, Allocation allocation)
    {
        if (group.Latest is null || allocation.CreateIndex >= group.Latest.CreateIndex) group.Latest = allocation;
        var failed = allocation.ClientStatus == AllocationClientStatus.Failed;
        if (allocation.Health is null && !failed)
        {
            var keepsCrashing = !allocation.Terminal && allocation.TaskStates.Values.Any(task => task.Restarts >= CrashesOfSecret);
            if (group.ChangesOnlySecrets && keepsCrashing) group.Hopeless ??= (allocation, "keeps crashing");
            if (!allocation.Terminal) group.Undecided++;
            return;
        }

        if (allocation.Health is not { Healthy: true }) group.Unhealthy ??= allocation;
        if (allocation.ServerTerminal || allocation.NextAllocation is not null || allocation.Migrate || allocation.ForceReschedule) return;
        if (!failed)
        {
            // A client decides once, and only what has failed is placed again.
            if (!allocation.Terminal) group.Hopeless ??= (allocation, "did not become healthy in time");
        }
        else if (allocation.TaskStates.Values.SelectMany(task => task.Events).Any(found => found.Details?.ContainsKey(TaskEvent.Permanent) == true))
        {
            group.Hopeless ??= (allocation, "cannot start on its data");
        }
        else if (group.RevertsAtFirstFailure || group.ChangesOnlySecrets)
        {
            group.Hopeless ??= (allocation, "failed");
        }
        else if (RescheduleRules.NextTime(allocation, group.Policy) is { } next)
        {
            group.Delayed++;
            if (group.NextAttempt is null || next < group.NextAttempt) group.NextAttempt = next;
        }
        else
        {
            group.Hopeless ??= (allocation, "failed, and its reschedule policy allows no more attempts");
        }
    }

    private static TimeSpan Seconds(TimeSpan span) => TimeSpan.FromSeconds(Math.Ceiling(span.TotalSeconds));

    // Healthy canaries wait for their promotion without a deadline.
    private static bool Waits(DeploymentGroup wanted, GroupProgress group) => wanted is { DesiredCanaries: > 0, Promoted: false }
        ? group.HealthyCanaries < wanted.DesiredCanaries
        : group.Healthy < wanted.DesiredTotal;

    private static DateTimeOffset? Deadline(DeploymentGroup wanted, GroupProgress group, DateTimeOffset now)
    {
        if (wanted.ProgressDeadline <= TimeSpan.Zero || wanted.RequireProgressBy is not { } by) return null;
        return group.HealthyAt <= now + ClockTolerance && group.HealthyAt + wanted.ProgressDeadline + group.Pause is { } later && later > by ? later : by;
    }

    private sealed class GroupProgress
    {
        public int Live;

        // An application's service without canaries is down while further allocations are tried.
        public bool RevertsAtFirstFailure;
        public bool ChangesOnlySecrets;

        // Of all versions, without canaries.
        public int Regular;
        public int Healthy;
        public int HealthyCanaries;
        public Allocation? Unhealthy;

        // The newest that is not healthy.
        public Allocation? Latest;
        public ReschedulePolicy? Policy;
        public TimeSpan Pause;
        public DateTimeOffset? LastSet;

        // Cannot become healthy any more, and nothing takes its place.
        public (Allocation Allocation, string Why)? Hopeless;

        // Neither healthy nor unhealthy yet; and failed, with a later attempt.
        public int Undecided;
        public int Delayed;
        public DateTimeOffset? NextAttempt;
        public DateTimeOffset? HealthyAt;
    }
}
