using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.JobSpec;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Following;

/// <summary>The result of the leader's last look at a repository.</summary>
/// <param name="Request">The value of <see cref="FollowSource.Requests"/> before it looked.</param>
/// <param name="Plan">The last commit that this leader could read, or null.</param>
/// <param name="FetchProblem">Why it could not read the repository this time, or "".</param>
public sealed record FollowCheck(long Request, FollowPlan? Plan, string FetchProblem = "");

/// <summary>The new status of a source, and at most one change of the region.</summary>
public sealed record FollowStep(FollowStatus Status, PlannedJob? Register = null, JobId? Stop = null);

/// <summary>Decides what a source does next. A step that is repeated after a failure of the leader has the same effect.</summary>
public static class FollowRules
{
    /// <param name="taken">The jobs of other sources.</param>
    public static FollowStep Next(Followed followed, FollowCheck check, RegionState state, IReadOnlySet<JobId> taken)
    {
        var (source, before) = followed;
        var plan = check.Plan;
        var files = (plan?.Jobs ?? []).ToDictionary(file => file.Id);
        var status = before with
        {
            Answered = Math.Max(before.Answered, check.Request),
            FetchProblem = check.FetchProblem,
            Commit = plan?.Commit ?? before.Commit,
            Problem = plan?.Problem ?? before.Problem,
            Jobs =
            [
                .. before.Jobs.Where(job => source.AllNamespaces().Contains(job.Id.Namespace))
                    .Select(job => Observe(job, state, files.GetValueOrDefault(job.Id) is { } file && file.Hash == job.Hash ? file.Admitted : null, source.Enforce)),
            ],
        };
        if (plan is not { Problem: "" }) return new FollowStep(status);

        bool IsAsked(long request) => request > before.Answered && request <= check.Request;
        var retries = plan.Digest != before.Digest || IsAsked(source.RetryRequest);
        var enforces = source.Enforce || IsAsked(source.EnforceRequest);
        var orphans = status.Jobs.Where(job => job.Commit.Length > 0 && !files.ContainsKey(job.Id) && !taken.Contains(job.Id) && state.FindJob(job.Id) is { Job.Stop: not true })
            .Select(job => job with { Phase = JobPhase.Orphaned, Reason = source.Prune ? "Its file is gone. It is stopped when all other jobs are healthy." : "Its file is gone. Only -prune stops it." });
        var known = status.Jobs.ToDictionary(job => job.Id);
        status = status with { Digest = plan.Digest, Jobs = [.. plan.Jobs.Select(file => Adopt(known.GetValueOrDefault(file.Id), file, retries, enforces)), .. orphans] };

        return status.Jobs.FirstOrDefault(job => job.Phase is JobPhase.Pending or JobPhase.Deploying or JobPhase.Failed) switch
        {
            { Phase: JobPhase.Pending } next when source.Prune && FindOldWriter(status, state, files[next.Id]) is { } old => new FollowStep(status, Stop: old),
            { Phase: JobPhase.Pending } next => new FollowStep(status, Register: files[next.Id]),
            null when source.Prune => new FollowStep(status, Stop: status.Jobs.LastOrDefault(job => job.Phase == JobPhase.Orphaned)?.Id),
            _ => new FollowStep(status),
        };
    }

    // A renamed job must not run beside its successor on a volume, so it is stopped first.
    private static JobId? FindOldWriter(FollowStatus status, RegionState state, PlannedJob next)
    {
        var volumes = WrittenBy(next.Admitted).ToHashSet();
        var orphans = status.Jobs.Where(job => job.Phase == JobPhase.Orphaned && job.Id.Namespace == next.Id.Namespace);
        return orphans.FirstOrDefault(orphan => WrittenBy(state.FindJob(orphan.Id)!.Job).Any(volumes.Contains))?.Id;

        static IEnumerable<string> WrittenBy(Job job) => job.TaskGroups.SelectMany(group => group.VolumesWrittenBy(nameIndex: 0));
    }

    /// <summary>The status after the region answered a registration.</summary>
    /// <param name="state">A state that shows the registration.</param>
    public static FollowStatus Registered(FollowStatus status, PlannedJob file, ICommandReply reply, RegionState state)
    {
        return status with { Jobs = [.. status.Jobs.Select(job => job.Id == file.Id ? After(job) : job)] };

        FollowedJob After(FollowedJob job) => reply switch
        {
            JobChanged changed => job with
            {
                Phase = JobPhase.Deploying,
                Hash = file.Hash,
                Commit = status.Commit!.Short,
                JobModifyIndex = changed.JobModifyIndex,
                Version = state.FindJob(job.Id)?.Versions.FirstOrDefault(version => version.JobModifyIndex <= changed.JobModifyIndex)?.Version ?? 0,
                IsRefused = false,
                Ends = file.Admitted.Stop == true || RunsOnce(file.Admitted),
                Reason = "",
            },
            CommandRefused { Kind: RefusalKind.Unavailable or RefusalKind.Timeout or RefusalKind.Overloaded or RefusalKind.Conflict } busy => job with { Reason = Sentence(busy.Message) },
            CommandRefused refused => job with { Phase = JobPhase.Failed, Hash = file.Hash, IsRefused = true, Reason = Sentence($"The region refused it: {refused.Message}") },
            _ => throw new InvalidOperationException($"a registration was answered with {reply.GetType().Name}"),
        };
    }

    /// <summary>A job with the current counts of its groups that have a <c>scaling</c> block: those belong to whoever scales them.</summary>
    public static Job WithScaledCounts(Job job, Job? current) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => group.Scaling is { Enabled: not false } scaling && current?.TaskGroups.FirstOrDefault(known => known.Name == group.Name)?.Count is { } count
            && !(count < (scaling.Min ?? group.Count)) && !(count > scaling.Max)
            ? group with { Count = count, Scaling = scaling with { Min = scaling.Min ?? group.Count } }
            : group),
    };

    /// <summary>The jobs that sources other than one apply.</summary>
    public static IReadOnlySet<JobId> TakenByOthers(IEnumerable<Followed> all, string name) =>
        all.Where(other => other.Source.Name != name).SelectMany(other => other.Status.Jobs).Where(job => job.Phase != JobPhase.Orphaned).Select(job => job.Id).ToHashSet();

    private static FollowedJob Adopt(FollowedJob? known, PlannedJob file, bool retries, bool enforces) => known switch
    {
        null => new FollowedJob(file.Id, file.File.Path, JobPhase.Pending),
        _ when (known.Phase == JobPhase.Failed && retries) || (known.Phase == JobPhase.Drifted && enforces) => known with { Phase = JobPhase.Pending, Hash = "", Reason = "" },
        _ when known.Hash != file.Hash => known with { Phase = JobPhase.Pending, Reason = known.Phase == JobPhase.Pending ? known.Reason : "" },

        // The file is back as it was applied.
        { Phase: JobPhase.Pending or JobPhase.Orphaned } => known with { Phase = known.IsRefused ? JobPhase.Failed : JobPhase.Deploying, Reason = "" },
        _ => known,
    } with
    { File = file.File.Path };

    /// <summary>Finds out what became of a registered job.</summary>
    /// <param name="admitted">What its file says, if known. Used when the registered version is no longer kept.</param>
    private static FollowedJob Observe(FollowedJob job, RegionState state, Job? admitted, bool enforces)
    {
        if (job.Phase is JobPhase.Pending or JobPhase.Orphaned || job.IsRefused) return job;
        var current = state.FindJob(job.Id);
        var drift = current is null ? (job.Ends ? null : "It was removed by hand.") : FindDrift(current, job, admitted);
        if (current is not null && drift is null) job = job with { Version = current.Job.Version, JobModifyIndex = current.Job.JobModifyIndex };
        if (job.Phase is JobPhase.Applied or JobPhase.Drifted) return job with { Phase = drift is null ? JobPhase.Applied : JobPhase.Drifted, Reason = drift ?? "" };

        var (health, reason) = drift is null && current is not null ? HealthOf(state, current) : (JobHealth.Pending, "");
        if (health == JobHealth.Healthy) return job with { Phase = JobPhase.Applied, Reason = "" };
        if (job.Phase == JobPhase.Failed) return job;
        if (state.DeploymentsOfJob(job.Id).Where(d => d.JobVersion == job.Version && d.CreateIndex >= job.JobModifyIndex).MaxBy(d => d.CreateIndex) is { Status: DeploymentStatus.Failed } failed)
            return job with { Phase = JobPhase.Failed, Reason = Sentence(failed.StatusDetails is { } details ? $"{failed.StatusDescription} ({details})" : failed.StatusDescription) };
        return drift is not null ? job with { Phase = enforces ? JobPhase.Drifted : JobPhase.Failed, Reason = drift }
            : current is null ? job with { Phase = JobPhase.Applied, Reason = "" }
            : job with { Phase = health == JobHealth.Failed ? JobPhase.Failed : JobPhase.Deploying, Reason = Sentence(reason) };
    }

    private static (JobHealth Health, string Reason) HealthOf(RegionState state, JobState job)
    {
        var report = JobReports.Find(state, job.Id)!;
        return report.Health switch
        {
            JobHealth.Stopped => (JobHealth.Healthy, ""),
            JobHealth.Healthy when RunsOnce(job.Job) && job.Job.Status != JobStatuses.Dead => (JobHealth.Pending, "It has not completed yet"),
            JobHealth.Failed when state.AllocationsOfJob(job.Id).Where(a => a.ClientStatus == AllocationClientStatus.Failed).MaxBy(a => a.ModifyIndex) is { } last && RootCause.Of(last) is { } cause => (JobHealth.Failed, cause),
            _ => (report.Health, report.Reason),
        };
    }

    private static string? FindDrift(JobState current, FollowedJob job, Job? admitted)
    {
        if (current.Job.JobModifyIndex == job.JobModifyIndex) return null;
        var changed = $"Version {current.Job.Version} was made by hand{(current.FindSubmission(current.Job.Version)?.SubmittedBy is { } user ? $" ({user})" : "")}";
        if ((current.Versions.FirstOrDefault(version => version.JobModifyIndex == job.JobModifyIndex) ?? admitted) is not { } applied) return Sentence(changed);
        var (wanted, actual) = (SizedResource.AsWritten(WithScaledCounts(applied, current.Job)), SizedResource.AsWritten(current.Job));
        if (JobDecisions.SameSpecification(actual, wanted) || JobDiffer.Diff(wanted, actual).Type == DiffTypes.None) return null;
        return current.Job.Stop == true && applied.Stop != true ? "It was stopped by hand."
            : JobDecisions.DiffersInCountsOnly(actual, wanted) ? "It was scaled by hand."
            : Sentence(changed);
    }

    private static bool RunsOnce(Job job) => job.Type is JobTypes.Batch or JobTypes.SysBatch && JobDecisions.IsEvaluated(job);

    private static string Sentence(string text) => $"{ForeignText.Line(text).TrimEnd('.')}.";
}
