using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.State.Previews;

namespace Actors.State.Jobs;

/// <content>Registering: a job's new version.</content>
public static partial class JobDecisions
{
    /// <summary>Begins every refusal because of an enforced index: Nomad's tools look for it.</summary>
    public const string EnforceIndexPrefix = "Enforcing job modify index";

    private static Decision Register(JobState? state, RegionState region, RegisterJob command, DecisionContext context)
    {
        if (region.SchedulerConfiguration.RejectJobRegistration)
            return Decision.Refuse(RefusalKind.Forbidden, "job registration is switched off in the scheduler's configuration (RejectJobRegistration)");
        if (new JobId(command.Job.Namespace, command.Job.Id) != command.JobId)
            return Decision.Refuse(RefusalKind.Invalid, $"the job is {command.Job.Namespace}/{command.Job.Id}, but was sent to {command.JobId}");

        var existing = state is { Purged: false } ? state : null;
        if (command.EnforceIndex is { } expected && NotAsExpected(existing, expected) is { } conflict)
            return Decision.Refuse(RefusalKind.Conflict, $"{EnforceIndexPrefix} {expected}: {conflict}");
        if (existing is not null && Forbidden(existing.Job, command.Job) is { } problem)
            return Decision.Refuse(RefusalKind.Invalid, problem);
        if (existing is not null && JobRepositories.WhyUnfit(existing.Job, command.Job) is { } takeover)
            return Decision.Refuse(RefusalKind.Invalid, takeover);
        if (SingleWriters.FindProblem(region, command.Job) is { } secondWriter)
            return Decision.Refuse(RefusalKind.Invalid, secondWriter);
        if (DataGuard.WhyUnfit(region, existing?.Job, command.Job) is { } loss)
            return Decision.Refuse(RefusalKind.Invalid, loss);

        var version = AsVersionOf(command.Job, state, region, context);
        if (existing is not null) version = command.PreserveCounts ? WithCountsOf(existing.Job, version) : ScaledCounts.KeepUnlessEdited(existing, version);
        version = SingleWriters.Limit(region, version);
        var decision = NewVersion(state, region, version, EvaluationTriggers.JobRegister, command.Context.RequestId, context, command.EvaluationPriority, command.Submission);
        decision = PreviewNamespaces.Renew(region, command.JobId, decision, context.Now);
        var counts = ScaledCounts.Remember(existing, command.Job);
        var startsRebalancing = command.Job.Application is not null && existing?.RebalancesByDefault != true;
        return decision with { Events = [.. decision.Events.Select(Complete)] };

        IRegionEvent Complete(IRegionEvent happened) =>
            happened is JobRegistered registered ? registered with { SubmittedCounts = counts, RebalancesByDefault = startsRebalancing } : happened;
    }

    private static string? NotAsExpected(JobState? existing, ulong expected) => (existing, expected) switch
    {
        (null, 0) => null,
        (null, _) => "job does not exist",
        (_, 0) => "job already exists",
        var (state, index) => state.Job.JobModifyIndex == index ? null : $"job exists with conflicting job modify index: {state.Job.JobModifyIndex}",
    };

    private static string? Forbidden(Job existing, Job wanted)
    {
        if (existing.Type != wanted.Type) return $"cannot update job from type \"{existing.Type}\" to \"{wanted.Type}\"";
        if ((existing.Periodic is null) != (wanted.Periodic is null)) return $"cannot update {(existing.Periodic is null ? "non-periodic job to being periodic" : "periodic job to being non-periodic")}";
        return (existing.ParameterizedJob is null) != (wanted.ParameterizedJob is null)
            ? $"cannot update {(existing.ParameterizedJob is null ? "non-parameterized job to being parameterized" : "parameterized job to being non-parameterized")}"
            : null;
    }

    /// <summary>The job as the next version: what is the servers' own is theirs, whatever the caller sent.</summary>
    private static Job AsVersionOf(Job wanted, JobState? state, RegionState region, DecisionContext context)
    {
        var existing = state is { Purged: false } ? state.Job : null;
        return wanted with
        {
            // What an earlier job of this name left goes by the numbers of its versions: they are not given again.
            Version = (state?.Job.Version ?? region.LastVersionOf(new JobId(wanted.Namespace, wanted.Id))) is { } last ? last + 1 : 0,
            SubmitTime = JobTransitions.Nanoseconds(context.Now),
            Status = existing?.Status ?? (IsEvaluated(wanted) && wanted.Type != JobTypes.System ? JobStatuses.Pending : JobStatuses.Running),
            StatusDescription = "",
            Stable = false,
            VersionTag = null,
            CreateIndex = existing?.CreateIndex ?? 0,
            ModifyIndex = existing?.ModifyIndex ?? 0,
            JobModifyIndex = existing?.JobModifyIndex ?? 0,
            TaskGroups = wanted.TaskGroups.Map(g => g.Scaling is { } scaling ? g with { Scaling = Owned(scaling, g.Name, existing, context) } : g),
        };
    }

    private static ScalingPolicy Owned(ScalingPolicy policy, string group, Job? existing, DecisionContext context)
    {
        var known = existing?.GroupNamed(group)?.Scaling;
        return policy with
        {
            Id = known?.Id ?? context.NewId().ToString("D"),
            CreateIndex = known?.CreateIndex ?? 0,
            ModifyIndex = known?.ModifyIndex ?? 0,
        };
    }

    /// <summary>
    /// Registers a version, unless nothing is different: then the job is only evaluated, and what failed is placed again. A version whose
    /// deployment failed goes no further, so that the same specification is a new version then.
    /// </summary>
    private static Decision NewVersion(JobState? state, RegionState region, Job job, string trigger, string requestId, DecisionContext context, int? priority = null, JobSubmission? submission = null)
    {
        var evaluation = IsEvaluated(job) ? NewEvaluation(job, trigger, context, priority) : null;
        var registered = new JobRegistered(new JobId(job.Namespace, job.Id), job, evaluation, requestId, context.Now, submission);
        if (state is not { Purged: false } || !SameSpecification(state.Job, job))
        {
            // How many run says nothing about whether the version works.
            if (state is { Purged: false } && DiffersInCountsOnly(state.Job, job))
                registered = registered with { Job = job with { Stable = state.Job.Stable } };
            return Decision.Of(registered, index => new JobChanged(index, index, evaluation?.Id, []));
        }

        var unchanged = state.Job.JobModifyIndex;
        var commit = JobCommits.FindNew(state, submission);
        var evaluated = new JobEvaluated(state.Id, ForceReschedule: false, evaluation, requestId, context.Now) { Commit = commit };
        if (evaluation is null)
            return new Decision(commit is null ? [] : [evaluated], index => new JobChanged(index, unchanged, null, []));

        var force = region.AllocationsOfJob(state.Id).Any(a => CanRerun(state.Job, a) && a.FollowupEvaluation is null);
        var deployment = region.LatestDeployment(state.Id) is { } latest && latest.JobVersion == state.Job.Version ? latest : null;
        if (deployment is { Status: DeploymentStatus.Failed })
        {
            return new Decision(
                [new JobEvaluated(state.Id, force, Evaluation: null, "", context.Now), registered],
                index => new JobChanged(index, index, evaluation.Id, []));
        }

        var why = deployment is { Status: DeploymentStatus.Paused }
            ? $"Job \"{job.Id}\" is unchanged, and its deployment is paused. Resume it with: pbm deployment resume {deployment.Id.Short}"
            : !force && IsOver(state.Job)
                ? $"Job \"{job.Id}\" is unchanged and complete, so it does not run again. Stop it first: pbm job stop {ShellWord.InNamespace(job.Namespace, job.Id)}"
                : null;
        return Decision.Of(evaluated with { ForceReschedule = force }, index => new JobChanged(index, unchanged, evaluation.Id, [], why));
    }

    private static bool IsOver(Job job) => job is { Type: JobTypes.Batch or JobTypes.SysBatch, Status: JobStatuses.Dead } && job.Stop != true;

    /// <summary>Whether two versions of a job say the same but for how many allocations their groups have.</summary>
    public static bool DiffersInCountsOnly(Job one, Job other) => SameSpecification(one, WithCountsOf(one, other));

    /// <summary>A job whose groups have as many allocations as in another version of it.</summary>
    internal static Job WithCountsOf(Job counted, Job job) =>
        job with { TaskGroups = job.TaskGroups.Map(g => g with { Count = counted.GroupNamed(g.Name)?.Count ?? g.Count }) };

    /// <summary>Whether two versions of a job say the same, apart from what the servers keep about them and what has no effect.</summary>
    public static bool SameSpecification(Job one, Job other) => AreEqual(InertFields.Remove(one), InertFields.Remove(other));

    private static bool AreEqual(Job one, Job other) => one == other with
    {
        Version = one.Version,
        SubmitTime = one.SubmitTime,
        Status = one.Status,
        StatusDescription = one.StatusDescription,
        Stable = one.Stable,
        VersionTag = one.VersionTag,
        Application = one.Application,
        CreateIndex = one.CreateIndex,
        ModifyIndex = one.ModifyIndex,
        JobModifyIndex = one.JobModifyIndex,
        Multiregion = other.Multiregion is { } regions ? regions with { SubmittedAt = one.Multiregion?.SubmittedAt ?? 0 } : null,
    };
}
