using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Operations.Health;
using Actors.Scheduling.Workflows;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Parts;

namespace Actors.Web.Jobs;

/// <param name="Note">The type, or <c>periodic</c> or <c>parameterized</c>.</param>
/// <param name="Failed">Failed allocations, including replaced ones.</param>
/// <param name="NeedsLook">Fewer allocations run than the job wants.</param>
public sealed record JobRow(JobId Id, string Note, string State, Tone Tone, Share Share, int Running, int Waiting, int Failed, bool NeedsLook)
{
    public static JobRow Of(RegionState state, JobState job)
    {
        var summary = state.SummaryOf(job.Id);
        var groups = job.Job.TaskGroups.Select(group => (Group: group, Counts: CountsOf(state, job.Id, group))).ToList();
        var stopped = job.Job.Stop == true;
        var rollsOut = state.LatestDeployment(job.Id) is { Active: true };
        var share = groups.Select(g => ShareOf(job.Job, g.Group, g.Counts, rollsOut)).Aggregate(Share.Empty, Share.Add);
        if (!stopped && Workflow.StepsOf(state, job.Id) is [_, ..] steps) share = ShareOf(steps, share);
        var launcher = !JobDecisions.IsEvaluated(job.Job);
        var children = summary?.Children ?? default;
        if (launcher) share = new Share(children.Running, 0, children.Pending, 0, children.Dead);
        var (word, tone) = (stopped, launcher, share) switch
        {
            (true, _, { Running: > 0 }) => ("Stopping", Tone.Wait),
            (true, _, _) => ("Stopped", Tone.Done),
            (_, true, _) => (job.Job.IsScheduled() ? "Scheduled" : "Ready", Tone.Done),
            (_, _, { Waiting: > 0 }) => ("Pending", Tone.Wait),
            (_, _, { Missing: > 0, Running: 0, Starting: 0 }) => (job.Job.Type is JobTypes.Batch or JobTypes.SysBatch ? "Failed" : "Failing", Tone.Bad),
            (_, _, { Missing: > 0 }) => ("Unstable", Tone.Bad),
            (_, _, { Starting: > 0 }) => ("Starting", Tone.Wait),
            (_, _, { Running: 0, Ended: > 0 }) => ("Complete", Tone.Done),
            (_, _, { Running: > 0 }) => ("Running", Tone.Ok),
            _ => job.Job.Status == JobStatuses.Pending ? ("Pending", Tone.Wait) : ("Empty", Tone.Done),
        };
        return new JobRow(
            job.Id,
            job.Job.IsScheduled() ? "periodic" : job.Job.IsParameterized() ? "parameterized" : job.Job.Type,
            word,
            tone,
            share,
            share.Running,
            share.Waiting + share.Starting,
            groups.Sum(g => g.Counts.Failed + g.Counts.Lost),
            share.Missing > 0);
    }

    /// <summary>Corrects a row whose allocations run but do not work. It reads all allocations of the job, so lists do it only for the rows that they show.</summary>
    public JobRow WithHealth(RegionState state, DateTimeOffset? now)
    {
        var job = state.FindJob(Id)!.Job;
        var health = ServiceHealth.Of(state, job, now);
        if (health.All(group => group.Status == ServiceStatus.Healthy)) return this;

        var rollsOut = state.LatestDeployment(Id) is { Active: true };
        var share = job.TaskGroups
            .Select(group => ShareOf(job, group, CountsOf(state, Id, group), rollsOut).WithHealth(health.FirstOrDefault(own => own.Group == group.Name)))
            .Aggregate(Share.Empty, Share.Add);
        var row = this with { Share = share, Failed = Failed + share.Failing };

        // The counts cannot tell whether missing allocations are on their way.
        var isOnlyStarting = !health.Any(group => group.IsFailing);
        if (Tone == Tone.Bad && isOnlyStarting) return row with { State = "Starting", Tone = Tone.Wait, NeedsLook = false };
        return health.Where(group => group is { IsFailing: true, OnlyLacksRoom: false }).MaxBy(group => group.Status) is { } worst
            ? row with { State = worst.Status == ServiceStatus.Down ? "Failing" : "Unstable", Tone = Tone.Bad, NeedsLook = true }
            : row;
    }

    /// <summary>Divides the wanted allocations of a group by their status.</summary>
    /// <param name="rollsOut">A deployment is active, so missing allocations count as starting.</param>
    public static Share ShareOf(Job job, TaskGroup group, GroupSummary counts, bool rollsOut)
    {
        var ends = job.Type is JobTypes.Batch or JobTypes.SysBatch;
        var there = counts.Running + counts.Starting + counts.Queued + (ends ? counts.Complete : 0);
        var wanted = job.Stop == true || job.Type is JobTypes.System or JobTypes.SysBatch ? 0 : group.Count ?? 1;
        var missing = job.Type is JobTypes.System or JobTypes.SysBatch && job.Stop != true && there == 0 ? counts.Failed : Math.Max(0, wanted - there);
        var comes = rollsOut && counts.Failed + counts.Lost == 0 ? missing : 0;
        return new Share(counts.Running, counts.Starting + comes, counts.Queued, missing - comes, ends ? counts.Complete : 0);
    }

    // Steps that wait for others lack nothing.
    private static Share ShareOf(IReadOnlyList<JobStep> steps, Share counted) => counted with
    {
        Missing = steps.Where(step => step.State is StepState.Failed or StepState.Skipped).Sum(step => step.Wanted - step.Complete),
        Waiting = steps.Where(step => step.State == StepState.Pending).Sum(step => step.Wanted - step.Complete),
        Ended = steps.Sum(step => step.Complete),
    };

    internal static GroupSummary CountsOf(RegionState state, JobId job, TaskGroup group) =>
        state.SummaryOf(job) is { } summary && summary.Groups.TryGetValue(group.Name, out var counts) ? counts : default;
}
