using Actors.Api.Mapping;
using Actors.Api.Models;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Periodic;
using Actors.Contracts.Text;
using Actors.Operations.Balance;
using Actors.Operations.Health;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Reconciliation;
using Actors.Scheduling.Workflows;
using Actors.Server.Problems;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Api.Explaining;

/// <summary>Why things are as they are, as data and as text.</summary>
internal static class Explanations
{
    /// <summary>Allocations that the text of an evaluation or a job names at most; the data has all.</summary>
    private const int ShownAllocations = 20;

    private const string Paused = "is waiting, because an operator paused all evaluations (resume: pbm operator scheduler set-config -pause-eval-broker=false)";

    /// <summary>The problems that the explanation of a job describes with all their details instead of in one line.</summary>
    private static readonly ProblemKind[] DetailedKinds = [ProblemKind.DeploymentFailed, ProblemKind.DeploymentWaits, ProblemKind.Unplaced, ProblemKind.TasksFailed];

    /// <summary>An evaluation: what it placed where, and what nowhere.</summary>
    public static EvaluationExplanation Of(RegionState state, Evaluation evaluation)
    {
        var placed = state.AllocationsOfEvaluation(evaluation.Id).Select(a => Placements.Of(state, a)).ToList();
        var failed = Failed(BlockedPlacements.Of(state, evaluation));
        return new EvaluationExplanation
        {
            EvalId = evaluation.Id.ToString(),
            JobId = evaluation.JobId.Id,
            Namespace = evaluation.JobId.Namespace,
            TriggeredBy = evaluation.TriggeredBy,
            Status = Wire.Word(evaluation.Status),
            StatusDescription = evaluation.StatusDescription,
            SnapshotIndex = evaluation.SnapshotIndex,
            Placed = placed,
            Failed = failed,
            Text = [.. Lines(state, evaluation), .. Placements.Lines(failed), .. Shown(placed)],
        };
    }

    /// <summary>An allocation: why it is where it is, took the place of another, and is as it is.</summary>
    public static AllocationExplanation Of(RegionState state, Allocation allocation)
    {
        var placement = Placements.Of(state, allocation);
        return new AllocationExplanation
        {
            AllocId = allocation.Id.ToString(),
            JobId = allocation.JobId.Id,
            Namespace = allocation.JobId.Namespace,
            EvalId = allocation.EvaluationId.ToString(),
            DesiredStatus = Wire.Word(allocation.DesiredStatus),
            DesiredDescription = allocation.DesiredDescription,
            ClientStatus = Wire.Word(allocation.ClientStatus),
            Placement = placement,
            Text = [.. Placements.Lines(placement), .. Lines(state, allocation), .. DescribeMove(allocation)],
        };
    }

    /// <summary>A job: what runs, what finds no room, what its deployment waits for, what its last update forced.</summary>
    /// <param name="known">The job's entries in the list of problems.</param>
    /// <param name="isBrief">Leaves the differences of the last update out of the text.</param>
    public static JobExplanation Of(RegionState state, Job job, IEnumerable<Problem> known, DateTimeOffset now, bool isBrief = false)
    {
        var id = new JobId(job.Namespace, job.Id);
        var queued = QueueStatus.Of(state, id, now);
        var failed = Failed(queued?.Blocked ?? BlockedPlacements.Of(state, id));
        var steps = Workflow.StepsOf(state, id);
        var deployment = state.LatestDeployment(id);
        // What finds no room is told with all its details.
        var waits = deployment is null ? [] : Texts(state, deployment, DeploymentRules.WaitsFor(state, deployment).Where(w => w.For != DeploymentWaitKind.Room));
        var destructive = new Dictionary<string, string>(StringComparer.Ordinal);
        var before = job.Version == 0 ? null : state.FindJobVersion(id, job.Version - 1);
        foreach (var group in before is null ? [] : job.TaskGroups)
        {
            if (before!.TaskGroups.Any(g => g.Name == group.Name) && TasksUpdated.Reason(before, job, group.Name) is { } reason)
                destructive[group.Name] = reason;
        }

        List<string> problems = [.. Problems(state, id)];
        List<string> overview = [.. Lines(state, job, id, known, now), .. StepLines.Of(id, steps, job.Stop == true)];
        var moves = MoveProgress.List(state, state.AllocationsOfJob(id), now);
        overview.AddRange(moves.GroupBy(move => move.Instance.Name).Select(ofInstance => ofInstance.Last().Text).TakeLast(ShownAllocations));
        if (queued is not null) overview.Add(queued.Text);
        foreach (var restore in VolumeTexts.DescribePendingRestores(state, id))
        {
            var isNamed = overview.Exists(line => line.Contains(restore, StringComparison.Ordinal));
            if (!isNamed) overview.Add($"{restore}. It will replace the present data.");
        }

        return new JobExplanation
        {
            JobId = job.Id,
            Namespace = job.Namespace,
            Version = job.Version,
            Status = job.Status,
            QueuePosition = queued?.Position,
            Steps = steps.Count > 0 ? steps : null,
            Failed = failed,
            DeploymentWaits = waits,
            DestructiveUpdates = destructive,
            Text = [.. overview, .. problems, .. Unplaced(state, job, failed, overview, now),
                .. waits.Select(w => $"Deployment {deployment!.Id.Short} is waiting: {w}."), .. Failure(job, deployment, isExplained: problems.Count > 0),
                .. Rollback(state, job, id), .. isBrief ? [] : Updates(state, job, id, before, destructive)],
        };
    }

    /// <summary>A deployment: what it waits for.</summary>
    public static DeploymentExplanation Of(RegionState state, Deployment deployment)
    {
        var all = DeploymentRules.WaitsFor(state, deployment);
        var waits = Texts(state, deployment, all);
        return new DeploymentExplanation
        {
            DeploymentId = deployment.Id.ToString(),
            JobId = deployment.JobId.Id,
            Namespace = deployment.JobId.Namespace,
            Status = Wire.Word(deployment.Status),
            StatusDescription = deployment.StatusDescription,
            Waits = waits,
            Unplaced = Texts(state, deployment, all.Where(w => w.For == DeploymentWaitKind.Room)),
            Text =
            [
                $"Deployment {deployment.Id.Short} of job {deployment.JobId.Id} (version {deployment.JobVersion}) is {Wire.Word(deployment.Status)}{(deployment.StatusDescription.Length > 0 ? $": {Reason(deployment)}" : "")}.",
                .. Problems(state, deployment.JobId),
                .. waits.Select(w => $"It is waiting: {w}."),
            ],
        };
    }

    private static IReadOnlyList<string> Texts(RegionState state, Deployment deployment, IEnumerable<DeploymentWait> waits)
    {
        var job = state.FindJobVersion(deployment.JobId, deployment.JobVersion);
        return [.. waits.Select(wait => wait.Text + wait.For switch
        {
            DeploymentWaitKind.Health => Health(job, deployment, wait.Group!),
            DeploymentWaitKind.Promotion => $" (pbm deployment promote {ShellWord.InNamespace(deployment.JobId.Namespace, deployment.Id.Short)})",
            _ => "",
        })];
    }

    // What healthy means for a group, and until when it must be.
    private static string Health(Job? job, Deployment deployment, string name)
    {
        var group = job?.TaskGroups.FirstOrDefault(g => g.Name == name);
        if (group?.Update is not { } update || !deployment.TaskGroups.TryGetValue(name, out var wanted)) return "";
        var checks = group.Services.Concat(group.Tasks.SelectMany(t => t.Services)).SelectMany(s => s.Checks).Select(c => c.Name.Length > 0 ? $"\"{c.Name}\"" : c.Type).ToList();
        var healthy = update.HealthCheck switch
        {
            "manual" => "its health is set manually",
            "checks" when checks.Count > 0 => $"its checks pass ({string.Join(", ", checks)}) for {GoDuration.Format(update.MinHealthyTime ?? TimeSpan.Zero)}",
            _ => $"its tasks run for {GoDuration.Format(update.MinHealthyTime ?? TimeSpan.Zero)}",
        };
        var until = wanted.RequireProgressBy is { } by ? $"; without progress it fails at {by:yyyy-MM-dd'T'HH:mm:ss'Z'}" : "";
        return $" (an allocation is healthy when {healthy}{until})";
    }

    private static Dictionary<string, FailedExplanation> Failed(IReadOnlyDictionary<string, AllocationMetric> groups) =>
        groups.ToDictionary(g => g.Key, g => Placements.Failed(g.Value), StringComparer.Ordinal);

    private static IEnumerable<string> Lines(RegionState state, Evaluation evaluation)
    {
        var by = evaluation.PreviousEvaluation is { } previous ? $", after evaluation {previous.Short}" : evaluation.NodeId is { } node ? $", because of node {state.FindNode(node)?.Name ?? node.Short}" : "";
        yield return $"Evaluation {evaluation.Id.Short} of job {evaluation.JobId.Id} was created by {evaluation.TriggeredBy}{by} and is {Wire.Word(evaluation.Status)}{(evaluation.StatusDescription.Length > 0 ? $": {evaluation.StatusDescription}" : "")}.";
        if (evaluation is { Terminal: false, WaitUntil: { } at }) yield return $"It is processed at {at:yyyy-MM-dd'T'HH:mm:ss'Z'}.";
        if (evaluation is { Status: EvaluationStatus.Pending, WaitUntil: null } && state.SchedulerConfiguration.PauseEvaluations) yield return $"It {Paused}.";
        if (evaluation.Status == EvaluationStatus.Blocked) yield return "It is waiting for a suitable node or for free resources.";
        if (evaluation.BlockedEvaluation is { } blocked) yield return $"Evaluation {blocked.Short} places the rest as soon as resources are available.";
    }

    private static IEnumerable<string> Lines(RegionState state, Allocation allocation)
    {
        if (allocation.ServerTerminal)
            yield return $"The servers stopped it: {(allocation.DesiredDescription.Length > 0 ? allocation.DesiredDescription : "its job no longer needs it")}.";
        if (allocation.NextAllocation is { } next && state.FindAllocation(next) is { } follower)
            yield return $"Allocation {next.Short} on {follower.NodeName} replaced it.";
        if (allocation.FollowupEvaluation is { } later && state.FindEvaluation(later) is { WaitUntil: { } at, Terminal: false } followUp)
            yield return $"It is {(followUp.TriggeredBy == EvaluationTriggers.MaxDisconnectTimeout ? "marked as lost" : "rescheduled")} at {at:yyyy-MM-dd'T'HH:mm:ss'Z'} (evaluation {later.Short}).";
        if (StartOrder.Blocker(state, allocation) is { } before)
        {
            var relation = (before.JobId, before.TaskGroup) == (allocation.JobId, allocation.TaskGroup) ? "replaces" : "shares a volume with";
            yield return $"It {relation} allocation {before.Id.Short} on {before.NodeName}, and starts when that one has ended.";
        }

        if (RootCause.Of(allocation) is { } cause) yield return $"Problem: {cause}.";
        yield return ReportedStatus(allocation);
        foreach (var (name, task) in allocation.TaskStates.OrderBy(t => t.Key, StringComparer.Ordinal))
            yield return $"  Task {name} is {Wire.Word(task.State)}{(task.Failed ? " (failed)" : "")}{(task.Restarts > 0 ? $" after {task.Restarts} restart{(task.Restarts == 1 ? "" : "s")}" : "")}{(task.Events is [.., var last] ? $". Last event: {last.DisplayMessage.TrimEnd('.')}" : "")}.";
        if (allocation.Health is { Healthy: false }) yield return "Its deployment counts it as unhealthy.";
    }

    // The reason of a finished move is in the description of the stop.
    private static IEnumerable<string> DescribeMove(Allocation allocation)
    {
        if (allocation.CurrentMove() is { } move) yield return $"It is moving to {move.TargetName}, because {move.Reason}.";
        if (allocation.Moves is [.., { Failure: { } failure } last]) yield return $"A move to {last.TargetName} was withdrawn, because {failure}.";
    }

    // The advice for nodes would mislead where a group waits for its volume: no other node has the data.
    private static IEnumerable<string> Unplaced(
        RegionState state, Job job, IReadOnlyDictionary<string, FailedExplanation> failed, List<string> shown, DateTimeOffset now)
    {
        var others = failed.ToDictionary();
        foreach (var group in job.TaskGroups.Where(group => failed.ContainsKey(group.Name)))
        {
            foreach (var cause in VolumeHealth.Obstacles(state, job, group, now))
            {
                others.Remove(group.Name);
                if (!shown.Exists(line => line.Contains(cause.Text, StringComparison.Ordinal))) yield return $"Group {group.Name} waits. {cause.Text}.";
            }
        }

        foreach (var line in Placements.Lines(others)) yield return line;
    }

    // The servers decide that an allocation is unknown or lost: its client cannot be asked, and its last report may be outdated.
    private static string ReportedStatus(Allocation allocation)
    {
        var reported = allocation.ClientDescription;
        return allocation.ClientStatus is AllocationClientStatus.Unknown or AllocationClientStatus.Lost
            ? $"Node {allocation.NodeName} does not answer, so its status is {Wire.Word(allocation.ClientStatus)}{(reported.Length > 0 ? $". Last report: {reported}" : "")}."
            : $"Status: {Wire.Word(allocation.ClientStatus)}{(reported.Length > 0 ? $" ({reported})" : "")}.";
    }

    private static IEnumerable<string> Lines(RegionState state, Job job, JobId id, IEnumerable<Problem> known, DateTimeOffset now)
    {
        yield return $"Job {job.Id} (version {job.Version}, {job.Type}) is {job.Status}{(job.StatusDescription.Length > 0 ? $": {job.StatusDescription}" : "")}.";
        var problems = ProblemGroups.Of(state, [.. known], now).SelectMany(problem => problem.Symptoms.Prepend(problem));
        foreach (var problem in problems.Where(problem => !DetailedKinds.Contains(problem.Kind))) yield return problem.Line;
        foreach (var refusal in IsolationFindings.OfJob(state, id)) yield return refusal;
        foreach (var closed in BlockedPlacements.Of(state, id).Count > 0 ? NetworkFindings.DescribeClosedNodes(state) : []) yield return closed;
        if (job.Stop == true) yield return $"It was stopped. Start it again: pbm job start {ShellWord.InNamespace(job.Namespace, job.Id)}";
        var live = state.AllocationsOfJob(id).Where(a => !a.Terminal).ToLookup(a => a.TaskGroup, StringComparer.Ordinal);
        var done = state.AllocationsOfJob(id).Where(a => IsDone(job, a)).ToLookup(a => a.TaskGroup, StringComparer.Ordinal);
        var launches = job.Stop == true ? null : Launches(state, job, id, now);
        if (launches is not null) yield return launches;
        if (BlockedLaunches.Find(state, job) is { } blocking)
        {
            yield return $"No more jobs are launched, because {blocking.Id} is still waiting for resources and prohibit_overlap is set.";
            var argument = ShellWord.InNamespace(job.Namespace, blocking.Id);
            yield return $"  To fix it: free resources (pbm why {argument}), or stop that job (pbm job stop {argument})";
        }

        foreach (var group in job.Stop == true || launches is not null ? [] : job.TaskGroups)
        {
            var complete = done[group.Name].Count();
            var (running, old) = (live[group.Name].Count(a => a.ClientStatus == AllocationClientStatus.Running), live[group.Name].Count(a => a.JobVersion != job.Version));
            var wanted = job.Type is JobTypes.System or JobTypes.SysBatch ? "one on each node that fits" : $"{group.Count ?? 1}";
            yield return $"Group {group.Name}: {wanted} wanted, {live[group.Name].Count() + complete} placed, {running} running{(complete > 0 ? $", {complete} complete" : "")}{(old > 0 ? $", {old} of an older version" : "")}.";
            if (IsGivenUp(state, job, id, group, live[group.Name].Count()))
                yield return $"  The others are not placed, because their deployment failed. Try again: pbm job eval {ShellWord.InNamespace(job.Namespace, job.Id)}";
        }

        foreach (var evaluation in state.EvaluationsOfJob(id).Where(e => e.Status == EvaluationStatus.Pending).OrderBy(e => e.CreateIndex))
        {
            yield return evaluation.WaitUntil is { } at
                ? evaluation.TriggeredBy == EvaluationTriggers.RetryFailedAlloc ? $"Failed allocations are rescheduled at {at:yyyy-MM-dd'T'HH:mm:ss'Z'}." : $"Evaluation {evaluation.Id.Short} ({evaluation.TriggeredBy}) is waiting until {at:yyyy-MM-dd'T'HH:mm:ss'Z'}."
                : $"Evaluation {evaluation.Id.Short} ({evaluation.TriggeredBy}) {(state.SchedulerConfiguration.PauseEvaluations ? Paused : "is being worked on")}.";
        }
    }

    // A periodic or parameterized job: what runs are its children; null: it is neither.
    private static string? Launches(RegionState state, Job job, JobId id, DateTimeOffset now)
    {
        var launches = state.FindJob(id)!;
        var how = job switch
        {
            _ when job.IsParameterized() => "each dispatch creates a job",
            { Periodic: { } periodic } => PeriodicSchedule.Of(periodic)?.Next(launches.LaunchedUntil < now ? launches.LaunchedUntil : now) is { } next
                ? $"its schedule launches jobs, the next one at {next:yyyy-MM-dd'T'HH:mm:ss'Z'}{(periodic.ProhibitOverlap == true ? " if no earlier one is still running" : "")}"
                : "its schedule has ended or is disabled",
            _ => null,
        };
        if (how is null) return null;
        var children = state.SummaryOf(id)?.Children ?? default;
        var skipped = launches.SkippedLaunch is { } skip ? $" It skipped launches until {skip.Due:yyyy-MM-dd'T'HH:mm:ss'Z'}: {skip.Reason}." : "";
        var limit = JobMeta.MaxActiveRuns.Read(job.Meta) is { } most ? $" At most {most} may be active." : "";
        return $"It has no allocations itself: {how}. Its jobs: {children.Running} running, {children.Pending} pending, {children.Dead} ended.{limit}{skipped}";
    }

    // Deployments that failed are removed after a time, and nothing evaluates the job again by itself.
    private static bool IsGivenUp(RegionState state, Job job, JobId id, TaskGroup group, int live) =>
        job.Type == JobTypes.Service && live < (group.Count ?? 1) && state.LatestDeployment(id) is null
        && state.EvaluationsOfJob(id).All(e => e.Terminal)
        && !state.AllocationsOfJob(id).Any(a => a is { ClientStatus: AllocationClientStatus.Failed, ServerTerminal: false, NextAllocation: null });

    // What of the job as it is has done its work and is not wanted again.
    private static bool IsDone(Job job, Allocation allocation) =>
        job.Type is JobTypes.Batch or JobTypes.SysBatch && allocation is { ClientStatus: AllocationClientStatus.Complete, ServerTerminal: false } && allocation.JobVersion == job.Version;

    private static string Reason(Deployment deployment) =>
        deployment.StatusDetails is { } details ? $"{deployment.StatusDescription} ({details})" : deployment.StatusDescription;

    // A version whose deployment failed goes no further by itself.
    private static IEnumerable<string> Failure(Job job, Deployment? deployment, bool isExplained)
    {
        if (deployment is not { Status: DeploymentStatus.Failed } || deployment.JobVersion != job.Version || job.Stop == true) yield break;
        if (job.Stable == true)
            yield return $"Deployment {deployment.Id.Short} of a higher count failed{(isExplained ? "" : $": {Reason(deployment)}")}. Healthy allocations keep running, and the others are placed as soon as possible.";
        else
            yield return $"Deployment {deployment.Id.Short} failed{(isExplained ? "" : $": {Reason(deployment)}")}. Fix the job and run it again{(job.Version > 0 ? $", or return to an earlier version: pbm job revert {ShellWord.InNamespace(job.Namespace, job.Id)} <version>" : "")}.";
    }

    private static IEnumerable<string> Rollback(RegionState state, Job job, JobId id)
    {
        if (state.DeploymentsOfJob(id).FirstOrDefault(d => d.JobVersion + 1 == job.Version && d.Status == DeploymentStatus.Failed) is { } failed && DeploymentDescriptions.FindRollback(failed.StatusDescription) is { } version)
            yield return $"Version {failed.JobVersion} failed{(failed.StatusDetails is { } details ? $" ({details})" : "")}, so version {version} returned as version {job.Version} (auto_revert).";
    }

    // While older allocations run, and as long as it is still known that some did.
    private static IEnumerable<string> Updates(RegionState state, Job job, JobId id, Job? before, Dictionary<string, string> destructive)
    {
        var older = state.AllocationsOfJob(id).Where(a => a.JobVersion < job.Version && a.CreateIndex > job.CreateIndex).ToLookup(a => a.TaskGroup, StringComparer.Ordinal);
        foreach (var (group, reason) in destructive.Where(d => older[d.Key].Any()).OrderBy(d => d.Key, StringComparer.Ordinal))
        {
            yield return older[group].All(a => a.Terminal)
                ? $"Version {job.Version} replaced the allocations of group {group}; it required a restart, because {reason}:"
                : $"Version {job.Version} replaces the allocations of group {group}, which requires a restart, because {reason}:";
            foreach (var change in Replacements.Changes(before!, job, group)) yield return $"  {change}";
        }
    }

    private static IEnumerable<string> Problems(RegionState state, JobId id)
    {
        foreach (var problem in JobProblem.Of(state, id).Take(ShownAllocations))
        {
            var newest = problem.Newest;
            yield return $"Problem: {problem.Cause}.";
            var output = newest.TaskStates.Values.Any(task => task.StartedAt is not null) ? $" Its output: pbm alloc logs -stderr {ShellWord.InNamespace(id.Namespace, newest.Id.Short)}" : "";
            yield return $"  Allocation {newest.Id.Short} ({newest.Name}) on {newest.NodeName}{(problem.Count > 1 ? $" and {problem.Count - 1} more" : "")}.{output}";
        }
    }

    private static IEnumerable<string> Shown(List<PlacedExplanation> placed)
    {
        foreach (var line in placed.Take(ShownAllocations).SelectMany(Placements.Lines)) yield return line;
        if (placed.Count > ShownAllocations) yield return $"And {placed.Count - ShownAllocations} more allocations.";
    }
}
