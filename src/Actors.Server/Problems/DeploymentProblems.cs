using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Contracts.Text;
using Actors.Operations.Health;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Workflows;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Deployments that have failed or wait, allocations that find no node, and batch jobs that fail.</summary>
internal static class DeploymentProblems
{
    /// <param name="services">The problems of the job's services.</param>
    public static IEnumerable<Problem> Find(ProblemFacts facts, JobState job, List<Problem> services)
    {
        var state = facts.State;
        foreach (var failed in state.DeploymentsOfJob(job.Id).Where(deployment => deployment.Status == DeploymentStatus.Failed))
            yield return OfFailed(facts, job, failed);

        // In the region's list, a periodic job stands for its runs.
        var isListedWithParent = facts.Only is null && ScheduleProblems.IsRun(job);
        if (job.Job.Stop == true || !JobDecisions.IsEvaluated(job.Job) || isListedWithParent) yield break;
        var latest = state.LatestDeployment(job.Id);
        if (job.Job.Stable != true && job.Job.Type == JobTypes.Service && latest?.Status != DeploymentStatus.Successful)
        {
            var unproven = Of(job, ProblemKind.DeploymentFailed, Severity.Unlisted, "", "It ends when a deployment succeeds, or the job is stopped.");
            yield return unproven with { Alert = AlertPolicy.Holding(IncidentOf(job)) };
        }

        if (latest is { Active: true } && OfWaiting(state, job, latest) is { } waiting) yield return waiting;
        if (services.Exists(problem => problem.Service!.IsFailing)) yield break;
        var isStarting = latest is { Active: true } || services.Count > 0;
        if ((OfUnplaced(state, job) ?? OfFailingTasks(state, job, isStarting)) is { } other) yield return other;
    }

    /// <summary>Why the newest of some allocations that has a problem fails, as a sentence; or null.</summary>
    public static string? FindCause(IEnumerable<Allocation> allocations) =>
        allocations.OrderByDescending(allocation => allocation.CreateIndex).Select(RootCause.Of).OfType<string>().Select(cause => $"{cause}.").FirstOrDefault();

    // A failed higher count leaves a version that works. Its service reports the missing instances.
    private static Problem OfFailed(ProblemFacts facts, JobState job, Deployment deployment)
    {
        var isCurrent = deployment.JobVersion == job.Job.Version && job.Job.Stable != true && facts.State.LatestDeployment(job.Id)?.Id == deployment.Id;
        var wasRolledBack = deployment.JobVersion + 1 == job.Job.Version && DeploymentDescriptions.FindRollback(deployment.StatusDescription) is not null;
        var severity = Severity.Unlisted;
        if (job.Job.Stop != true && (isCurrent || wasRolledBack)) severity = isCurrent ? Severity.Error : Severity.Warning;

        var reason = $"Version {deployment.JobVersion}: {deployment.StatusDescription}. {deployment.StatusDetails}".TrimEnd('.', ' ') + ".";
        return Of(job, ProblemKind.DeploymentFailed, severity, $"Deployment of job {job.Id.Name()} failed", reason) with
        {
            Logs = new LogHint(Version: deployment.JobVersion),
            Alert = new($"deployment {deployment.Id}", severity == Severity.Error ? IncidentOf(job) : null)
            {
                FailureIndex = deployment.ModifyIndex,
                Explain = () => facts.Explainer.Explain(facts.State, deployment),
            },
        };
    }

    private static Problem? OfWaiting(RegionState state, JobState job, Deployment deployment)
    {
        var wait = DeploymentRules.WaitsFor(state, deployment).FirstOrDefault(found => found.For is DeploymentWaitKind.Promotion or DeploymentWaitKind.Somebody);
        if (wait is null) return null;
        var (status, verb) = wait.For == DeploymentWaitKind.Promotion ? ("is waiting for promotion", "promote") : ("is paused", "resume");
        var title = $"Version {deployment.JobVersion} of job {job.Id.Name()} {status}";
        var advice = $"To continue: pbm deployment {verb} {ShellWord.InNamespace(job.Id.Namespace, deployment.Id.Short)}";
        return Of(job, ProblemKind.DeploymentWaits, Severity.Warning, title, advice);
    }

    private static Problem? OfUnplaced(RegionState state, JobState job)
    {
        var queued = state.SummaryOf(job.Id)?.Groups.Values.Sum(counts => counts.Queued);
        if (queued is not > 0 || BlockedPlacements.Of(state, job.Id).Values.FirstOrDefault() is not { } blocked) return null;
        if (blocked.WaitsForTurn()) return null;
        var title = $"Job {job.Id.Name()} finds no node for {queued} {(queued == 1 ? "allocation" : "allocations")}";
        return Of(job, ProblemKind.Unplaced, Severity.Warning, title, $"{Shortfalls.Describe(blocked)}.");
    }

    // The earlier instances of a service may work while its new ones crash.
    private static Problem? OfFailingTasks(RegionState state, JobState job, bool isStarting)
    {
        var isBatch = job.Job.Type is JobTypes.Batch or JobTypes.SysBatch;
        if (!isBatch && !isStarting) return null;
        var failing = state.AllocationsOfJob(job.Id)
            .Where(allocation => allocation is { NextAllocation: null, ServerTerminal: false } && allocation.JobVersion == job.Job.Version)
            .Where(allocation => !(isBatch && allocation.ForceReschedule))
            .Where(allocation => allocation.TaskStates.Values.Any(IsStuck));
        if ((FindCause(failing) ?? FindFailedStep(state, job)) is not { } cause) return null;
        var hasEnded = isBatch && JobReports.Find(state, job.Id)!.Health == JobHealth.Failed;
        var title = hasEnded ? $"Job {job.Id.Name()} has failed" : $"Tasks of version {job.Job.Version} of job {job.Id.Name()} do not run";
        return Of(job, ProblemKind.TasksFailed, Severity.Warning, title, cause) with { Logs = new LogHint(Version: job.Job.Version) };
    }

    // The tasks of a step that reaches its time limit do not fail.
    private static string? FindFailedStep(RegionState state, JobState job) =>
        Workflow.StepsOf(state, job.Id).Select(step => step.Failure).FirstOrDefault(failure => failure is not null);

    // A template waits for ever for a variable that does not exist.
    private static bool IsStuck(TaskState task) =>
        task.Failed || (task.State == TaskRunState.Pending && (task.Restarts > 0 || task.Events.LastOrDefault()?.Type == TaskEventTypes.Template));

    private static string IncidentOf(JobState job) => $"deployments {job.Id}";

    private static Problem Of(JobState job, ProblemKind kind, Severity severity, string title, string reason) =>
        Problem.OfJob(job.Id, kind, severity, title, reason) with { Details = job.Id.Command("why") };
}
