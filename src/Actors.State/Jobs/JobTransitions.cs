using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.State.Previews;

namespace Actors.State.Jobs;

/// <summary>How a job's own events change it. What follows from its allocations and evaluations (its status) is the region's to derive.</summary>
public static class JobTransitions
{
    /// <summary>The job after an event.</summary>
    /// <param name="state">Before; null when there was no such job.</param>
    /// <exception cref="InvalidOperationException">The event is about a job that does not exist, or is of an unknown kind.</exception>
    public static JobState Apply(JobState? state, IJobEvent happened, ulong index)
    {
        var changed = happened switch
        {
            JobRegistered registered => WithVersion(state, registered.Job, index, registered.Submission, registered.SubmittedCounts),
            JobDeregistered deregistered => Stopped(Existing(state, happened, index), deregistered, index),
            JobEvaluated evaluated => JobCommits.Add(Existing(state, happened, index), evaluated.Commit),
            JobStabilityChanged stability => WithStability(Existing(state, happened, index), stability.Version, stability.Stable, index),
            JobLaunched launched => Launched(Existing(state, happened, index), launched.Due),
            JobLaunchSkipped skipped => Launched(Existing(state, happened, index), skipped.Due) with { SkippedLaunch = new SkippedLaunch(skipped.Due, skipped.Reason) },
            JobVersionTagged tagged => WithTag(Existing(state, happened, index), tagged, index),
            JobScaled scaled => WithScaling(Existing(state, happened, index), scaled.Scaling with { CreateIndex = index }),
            AppChangeRecorded recorded => WithChange(Existing(state, happened, index), recorded.Change with { ModifyIndex = index }),
            DeploymentChanged deployment => AfterDeployment(Existing(state, happened, index), deployment, index),
            _ => throw new InvalidOperationException($"index {index}: {happened.GetType().Name} of job {happened.JobId} is no event that a job knows"),
        };
        var expiresAt = (happened as JobRegistered)?.ExpiresAt ?? (happened as JobEvaluated)?.ExpiresAt;
        if (expiresAt is not null) changed = changed with { Expiry = new PreviewExpiry(expiresAt.Value, index) };
        if (happened is JobRegistered { RebalancesByDefault: true }) changed = changed with { RebalancesByDefault = true };
        return Remember(changed, happened, index);
    }

    private static JobState Existing(JobState? state, IJobEvent happened, ulong index) => state
        ?? throw new InvalidOperationException($"index {index}: {happened.GetType().Name} of job {happened.JobId}, which does not exist");

    /// <summary>A job with a new version.</summary>
    internal static JobState WithVersion(JobState? state, Job job, ulong index, JobSubmission? submission = null, EquatableMap<int>? submittedCounts = null)
    {
        var continues = state is { Purged: false };
        job = job with
        {
            CreateIndex = continues ? state!.Job.CreateIndex : index,
            ModifyIndex = index,
            JobModifyIndex = index,
        };
        // After a purge the versions count on (old ones may still run), but the history starts anew.
        EquatableList<Job> earlier = continues ? Keep(job, state!.Versions) : [];
        if (state?.RunningChange?.KeptVersion is { } needed && state.FindVersion(needed) is { } kept)
            earlier = [.. earlier.Append(kept).DistinctBy(version => version.Version).OrderByDescending(version => version.Version)];
        return new JobState
        {
            Job = job,
            Earlier = earlier,
            RecentRequests = state?.RecentRequests ?? [],
            PeriodicFrom = ScheduleBegins(continues ? state : null, job),
            SkippedLaunch = continues && job.Periodic is not null ? state!.SkippedLaunch : null,
            Submissions = Keep(continues ? state!.Submissions : null, earlier, job.Version, submission),
            Scalings = continues ? state!.Scalings : null,
            Changes = continues ? state!.Changes : null,
            Expiry = continues ? state!.Expiry : null,
            RebalancesByDefault = continues && state!.RebalancesByDefault,
            SubmittedCounts = submittedCounts ?? (continues ? state!.SubmittedCounts : null),
        };
    }

    /// <summary>A schedule that stays goes on where it was: what is due but not launched yet is not lost by a change of something else.</summary>
    private static DateTimeOffset? ScheduleBegins(JobState? state, Job job) =>
        job.Periodic is null ? null
        : state is not null && state.Job.Stop != true && state.Job.Periodic == job.Periodic ? state.LaunchedUntil
        : SubmittedAt(job);

    private static EquatableList<VersionSubmission>? Keep(EquatableList<VersionSubmission>? known, EquatableList<Job> earlier, ulong version, JobSubmission? submission)
    {
        var kept = (known ?? []).Where(s => earlier.Any(e => e.Version == s.Version));
        if (submission is not null) kept = kept.Append(new VersionSubmission(version, submission));
        var list = kept.ToEquatableList();
        return list.IsEmpty ? null : list;
    }

    /// <summary>The decision lets a launch go back in time only when a clock was ahead.</summary>
    private static JobState Launched(JobState state, DateTimeOffset? due) =>
        due is not { } launched ? state
        : launched > state.LaunchedUntil ? state with { PeriodicFrom = due }
        : state with
        {
            PeriodicFrom = due,
            SkippedLaunch = new SkippedLaunch(launched, $"a server's clock was ahead, at {state.LaunchedUntil.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC"),
        };

    private static JobState WithTag(JobState state, JobVersionTagged happened, ulong index)
    {
        Job Mark(Job job) => job.Version == happened.Version ? job with { VersionTag = happened.Tag, ModifyIndex = index } : job;
        return state with { Job = Mark(state.Job), Earlier = state.Earlier.Map(Mark) };
    }

    private static JobState WithChange(JobState state, AppChange change) =>
        state with { Changes = [.. (state.Changes ?? []).Where(other => other.Id != change.Id).Prepend(change).Take(JobState.TrackedChanges)] };

    private static JobState WithScaling(JobState state, ScalingEvent scaling)
    {
        var all = (state.Scalings ?? []).Append(scaling).ToList();
        if (all.Count(s => s.Group == scaling.Group) > JobState.TrackedScalings) all.RemoveAt(all.FindIndex(s => s.Group == scaling.Group));
        return state with { Scalings = all.ToEquatableList() };
    }

    private static EquatableList<Job> Keep(Job current, IEnumerable<Job> earlier)
    {
        var kept = earlier.ToList();
        var untagged = kept.Count(v => v.VersionTag is null) + (current.VersionTag is null ? 1 : 0);
        if (untagged <= JobState.TrackedVersions) return kept.ToEquatableList();
        var stable = current.Stable == true ? null : kept.Find(v => v.Stable == true);
        var releaseBefore = kept.Find(v => v is { Stable: true, Stop: not true } && !JobDecisions.IsSameRelease(v, current));
        for (; untagged > JobState.TrackedVersions; untagged--)
        {
            // The way back to the latest version known to be good always stays open.
            var oldestFirst = Enumerable.Range(1, kept.Count).Select(i => kept.Count - i).Where(i => kept[i].VersionTag is null && !ReferenceEquals(kept[i], stable)).ToList();
            if (oldestFirst.Count == 0) break;

            // Counts are no versions: those that changed nothing else go first, and what was registered stays.
            var counted = oldestFirst.FindIndex(i => i + 1 < kept.Count && JobDecisions.DiffersInCountsOnly(kept[i + 1], kept[i]));
            kept.RemoveAt(oldestFirst[Math.Max(counted, 0)]);
        }

        // An undo returns to it, however often the job was stopped and started since. It takes the place of no other version.
        if (releaseBefore is not null && !kept.Exists(v => v.Version == releaseBefore.Version)) kept.Add(releaseBefore);
        return kept.OrderByDescending(v => v.Version).ToEquatableList();
    }

    private static JobState Stopped(JobState state, JobDeregistered happened, ulong index)
    {
        if (happened.Purge) return state with { Purged = true, Job = state.Job with { Stop = true, ModifyIndex = index } };

        if (happened.NoShutdownDelay && state.Job.Stop == true) return state;

        // Stopping is a new version of the job, as every other change of its specification.
        var stopped = state.Job with { Stop = true, Version = state.Job.Version + 1, Stable = false, VersionTag = null, SubmitTime = Nanoseconds(happened.At) };
        return WithVersion(state, stopped, index);
    }

    private static JobState WithStability(JobState state, ulong version, bool stable, ulong index)
    {
        Job Mark(Job job) => job.Version == version ? job with { Stable = stable, ModifyIndex = index } : job;
        return state with { Job = Mark(state.Job), Earlier = state.Earlier.Map(Mark) };
    }

    private static JobState AfterDeployment(JobState state, DeploymentChanged happened, ulong index)
    {
        if (happened.StableVersion is { } version) state = WithStability(state, version, true, index);
        return happened.Job is { } job ? WithVersion(state, job, index) : state;
    }

    private static JobState Remember(JobState state, IJobEvent happened, ulong index)
    {
        if (happened.RequestId.Length == 0) return state;

        EquatableList<EvaluationId> evaluations = happened.Evaluation is { } evaluation ? [evaluation.Id] : [];
        var request = new HandledRequest(happened.RequestId, index, state.Job.JobModifyIndex, evaluations, (happened as JobLaunched)?.Child.Id, happened.At);
        return state with { RecentRequests = HandledRequest.Remember(state.RecentRequests, request) };
    }

    /// <summary>When a version was submitted.</summary>
    public static DateTimeOffset SubmittedAt(Job job) => DateTimeOffset.UnixEpoch.AddTicks(job.SubmitTime / TimeSpan.NanosecondsPerTick);

    /// <summary>Nanoseconds since 1970, Nomad's unit for submit times.</summary>
    internal static long Nanoseconds(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
}
