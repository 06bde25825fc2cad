using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Periodic;
using Actors.Contracts.Text;
using Actors.Scheduling.Explaining;
using Actors.State.Jobs;
using Actors.Tls;

namespace Actors.Server.Alerts;

/// <summary>Finds runs of periodic jobs that do not fail, but do not finish either, and scheduled commands that fail or do not run.</summary>
internal static class PeriodicAlerts
{
    /// <summary>A run may wait a moment for another one to make room.</summary>
    private static readonly TimeSpan PlacementDelay = TimeSpan.FromMinutes(1);

    /// <summary>A job that is launched every minute may take longer now and then.</summary>
    public static readonly TimeSpan ShortestHang = TimeSpan.FromMinutes(10);

    public static IEnumerable<Finding> Find(AlertFacts facts)
    {
        foreach (var run in facts.State.Jobs)
        {
            if (run.Job is not { ParentId.Length: > 0, Dispatched: false, Stop: not true, Status: not JobStatuses.Dead }) continue;
            var parent = new JobId(run.Id.Namespace, run.Job.ParentId);
            var launched = JobTransitions.SubmittedAt(run.Job);
            if (BlockedPlacements.Of(facts.State, run.Id).Count > 0)
                yield return Stuck(facts, parent, run, "finds no node", "") with { Delay = PlacementDelay };
            else if (facts.Now - launched >= ShortestHang && NextLaunch(facts.State.FindJob(parent), launched) <= facts.Now)
                yield return Stuck(facts, parent, run, "does not finish", $"It was launched on {PeerCheck.Show(launched)}, and the next run is due. To end it: pbm job stop {ShellWord.InNamespace(run.Id.Namespace, run.Id.Id)}\n");
        }
    }

    public static IEnumerable<Finding> FindFailedCommands(AlertFacts facts) =>
        from job in facts.State.Jobs
        where job.Job.TaskGroups.Any(found => found.Tasks.Any(task => ScheduledCommand.Of(task).Any()))
        from allocation in facts.State.AllocationsOfJob(job.Id)
        where !allocation.Terminal
        from task in allocation.TaskStates
        from result in task.Value.Events
        where result.Type == ScheduledCommand.EventType && result.Details?.GetValueOrDefault(ScheduledCommand.FailedDetail) == "true"
        let log = $"{task.Key}-{result.Details!.GetValueOrDefault(ScheduledCommand.NameDetail)}"
        select new Finding($"schedule {allocation.Id} {log} {result.At.ToUnixTimeSeconds()}", () => new Alert(
            AlertKind.PeriodicFailed,
            job.Id.Id,
            job.Id.Namespace,
            $"A scheduled command of job {job.Id.Id}{AlertRules.In(job.Id.Namespace)} failed",
            $"{result.DisplayMessage}\nDetails: pbm logs -timestamps {ShellWord.InNamespace(job.Id.Namespace, job.Id.Id)} {ShellWord.Quote(log)}"));

    // A new leader hears of a run that hangs with its next heartbeat.
    public static IEnumerable<Finding> FindSkippedCommands(AlertFacts facts) =>
        from problem in facts.ScheduleProblems
        let job = problem.Job
        let incident = $"schedule {job} {problem.Group} {problem.Subject}"
        select new Finding(incident, () => new Alert(
            AlertKind.PeriodicStuck,
            job.Id,
            job.Namespace,
            $"A scheduled command of job {job.Id}{AlertRules.In(job.Namespace)} does not run",
            $"{problem.Text}\nDetails: pbm why {ShellWord.InNamespace(job.Namespace, job.Id)}"))
        { Incident = incident, Settle = ScheduledCommand.HeartbeatInterval * 3 };

    private static DateTimeOffset? NextLaunch(JobState? parent, DateTimeOffset after) => parent?.Job.Periodic is { } periodic ? PeriodicSchedule.Of(periodic)?.Next(after) : null;

    private static Finding Stuck(AlertFacts facts, JobId parent, JobState run, string problem, string introduction) => new(
        $"periodic {parent} {problem}",
        () => new Alert(
            AlertKind.PeriodicStuck,
            parent.Id,
            parent.Namespace,
            $"Periodic job {parent.Id}{AlertRules.In(parent.Namespace)} {problem}",
            introduction + string.Join('\n', facts.Explainer.Explain(facts.State, run.Job, facts.Now))))
    { Incident = $"periodic {parent}" };
}
