using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Workflows;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Health;

/// <summary>Says in one word and one sentence how far a job is.</summary>
public static class JobReports
{
    /// <summary>A job's report; null when there is no such job.</summary>
    public static JobReport? Find(RegionState state, JobId id)
    {
        if (state.FindJob(id) is not { Job: var job })
            return null;

        var summary = state.SummaryOf(id);
        var groups = job.TaskGroups.ToDictionary(group => group.Name, group => Counts(job, group, summary), StringComparer.Ordinal);
        var deployment = state.LatestDeployment(id);
        var steps = Workflow.StepsOf(state, id);
        var (health, reason) = (job.Stop == true ? null : JudgeSteps(state, id, steps)) ?? Judge(state, job, id, groups, deployment);
        return new JobReport(job, health, reason, groups, deployment) { Steps = steps.Count > 0 ? steps : null };
    }

    /// <summary>Returns null once every step has started, because the counts of the groups then tell the rest.</summary>
    private static (JobHealth Health, string Reason)? JudgeSteps(RegionState state, JobId id, IReadOnlyList<JobStep> steps)
    {
        if (steps.FirstOrDefault(step => step.State == StepState.Failed) is { } failed)
            return (JobHealth.Failed, $"Step \"{failed.Name}\" has failed{Failure(state, id, failed.Name)}");
        if (steps.FirstOrDefault(step => step.State == StepState.Pending) is { } pending)
            return (JobHealth.Pending, $"Step \"{pending.Name}\" is pending{Shortfall(state, id, pending.Name)}");
        return steps.FirstOrDefault(step => step.State == StepState.Waiting) is { } waiting
            ? (JobHealth.Pending, $"Step \"{waiting.Name}\" waits for {string.Join(", ", waiting.After)}")
            : null;
    }

    private static (JobHealth Health, string Reason) Judge(RegionState state, Job job, JobId id, Dictionary<string, GroupCounts> groups, Deployment? deployment)
    {
        if (job.Stop == true)
            return (JobHealth.Stopped, "Job is stopped");
        if (!JobDecisions.IsEvaluated(job))
            return BlockedLaunches.Find(state, job) is { } blocking ? (JobHealth.Pending, $"Launches are skipped while {blocking.Id} is waiting for resources") : (JobHealth.Healthy, "");
        if (deployment is not null && DeploymentRules.HasUnstartedGroups(state, deployment) && DeploymentRules.WaitsFor(state, deployment).FirstOrDefault(w => w.For == DeploymentWaitKind.Order) is { } wait)
            return (JobHealth.Pending, $"{deployment.StatusDescription}: {wait.Text}");
        if (deployment is { Status: not DeploymentStatus.Successful } && deployment.JobVersion == job.Version)
            return (deployment.Active ? JobHealth.Pending : JobHealth.Failed, deployment.StatusDetails is { } details ? $"{deployment.StatusDescription}: {details}" : deployment.StatusDescription);

        var open = state.EvaluationsOfJob(id).Where(evaluation => !evaluation.Terminal).ToList();
        if (open.Any(evaluation => evaluation is { Status: EvaluationStatus.Pending, WaitUntil: null }))
            return (JobHealth.Pending, "Job is being placed");

        // The counts below cannot tell of nodes, drivers and checks.
        var lacking = ServiceHealth.Of(state, job, now: null).Where(health => health.Healthy.Count < health.Wanted).MaxBy(health => health.Status);
        foreach (var (name, counts) in groups.OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var placed = counts.Starting + counts.Running;
            if (counts.Queued > 0)
                return (JobHealth.Pending, $"Group \"{name}\" has no node for {counts.Queued} of {counts.Queued + placed} allocations{Shortfall(state, id, name)}");
            if (counts.Starting > 0)
                return (JobHealth.Pending, lacking is { IsFailing: true } ? lacking.Text.TrimEnd('.') : $"Group \"{name}\" is starting {counts.Starting} of {placed} allocations");

            var good = counts.Running + (job.Type is JobTypes.Batch or JobTypes.SysBatch ? counts.Complete : 0);
            if (good < counts.Wanted || (good == 0 && counts.Failed > 0))
                return (open.Count > 0 ? JobHealth.Pending : JobHealth.Failed, $"Group \"{name}\" runs {good} of {Math.Max(counts.Wanted, counts.Failed)} allocations{Failure(state, id, name)}");
        }

        return lacking is null ? (JobHealth.Healthy, "") : (JobHealth.Pending, lacking.Text.TrimEnd('.'));
    }

    private static string Shortfall(RegionState state, JobId id, string group) =>
        BlockedPlacements.Of(state, id).GetValueOrDefault(group) is { Verdicts.Count: > 0 } found
            ? $": {Shortfalls.Describe(found.Verdicts[0])}"
            : "";

    private static string Failure(RegionState state, JobId id, string group) =>
        state.AllocationsOfJob(id).Where(a => a.TaskGroup == group && a.ClientStatus == AllocationClientStatus.Failed).MaxBy(a => a.ModifyIndex) is { ClientDescription: { Length: > 0 } why }
            ? $": {why}"
            : "";

    private static GroupCounts Counts(Job job, TaskGroup group, JobSummary? summary)
    {
        var wanted = job.Type is JobTypes.System or JobTypes.SysBatch ? 0 : group.Count ?? 1;
        return summary is not null && summary.Groups.TryGetValue(group.Name, out var found)
            ? new GroupCounts(wanted, found.Queued, found.Starting, found.Running, found.Complete, found.Failed)
            : new GroupCounts(wanted, 0, 0, 0, 0, 0);
    }
}
