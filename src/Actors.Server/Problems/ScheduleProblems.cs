using Actors.Contracts.Jobs;
using Actors.Contracts.Periodic;
using Actors.Contracts.Queries;
using Actors.Contracts.Text;
using Actors.Operations.Health;
using Actors.Operations.Schedules;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Explaining;
using Actors.State.Jobs;
using Actors.Tls;

namespace Actors.Server.Problems;

/// <summary>Periodic jobs and scheduled commands whose last run has failed, or that do not run.</summary>
internal static class ScheduleProblems
{
    private const string UntilSuccess = "It ends with the next run that succeeds.";

    /// <summary>A job that is launched every minute may take longer now and then.</summary>
    public static readonly TimeSpan ShortestHang = TimeSpan.FromMinutes(10);

    /// <summary>A run may wait a moment for another one to make room.</summary>
    private static readonly TimeSpan PlacementDelay = TimeSpan.FromMinutes(1);

    public static bool IsRun(JobState job) => job.Job is { ParentId.Length: > 0, Dispatched: false };

    public static IEnumerable<Problem> Find(ProblemFacts facts, JobState job)
    {
        if (job.Job.Periodic is null) return ScheduleRules.Of(job).Select(schedule => OfCommand(facts, schedule.Id)).OfType<Problem>();
        var runs = facts.State.ChildrenOf(job.Id).Where(run => IsRun(run) && run.Job.Stop != true).ToLookup(run => run.Job.Status == JobStatuses.Dead);
        var stuck = runs[false].Select(run => OfRunning(facts, job, run)).OfType<Problem>().DistinctBy(problem => problem.Title);

        // The runs of a stopped job go on.
        return job.Job.Stop == true ? stuck : stuck.Prepend(OfEnded(facts, job, runs[true].FirstOrDefault())).OfType<Problem>();
    }

    // A new leader hears of a run that hangs with its next heartbeat.
    public static IEnumerable<Problem> FindSkippedCommands(ProblemFacts facts) =>
        from skipped in facts.ScheduleProblems
        let job = skipped.Job
        let title = $"Cron job {skipped.Subject} of job {job.Name()} does not run"
        select Problem.OfJob(job, ProblemKind.PeriodicStuck, Severity.Error, title, skipped.Text) with
        {
            Details = job.Command("why"),
            Alert = AlertPolicy.Lasting($"schedule {job} {skipped.Group} {skipped.Subject}") with { Settle = ScheduledCommand.HeartbeatInterval * 3 },
        };

    private static Problem? OfCommand(ProblemFacts facts, ScheduleId id)
    {
        var result = ScheduleResult.FindLast(facts.State, id);
        if (result is { HasFailed: false }) return null;
        var log = $"{id.Task}-{id.Name}";
        var incident = $"command {id.Job} {id.Group} {log}";
        var title = $"Cron job {id.Name} of job {id.Job.Name()} failed";
        var unknown = Problem.OfJob(id.Job, ProblemKind.PeriodicFailed, Severity.Unlisted, title, UntilSuccess) with { Alert = AlertPolicy.Holding(incident) };
        var output = $"{id.Job.Command("logs -timestamps")} {ShellWord.Quote(log)}";
        return result is null ? unknown : unknown with
        {
            Severity = Severity.Error,
            Reason = $"{result.Message.TrimEnd('.')}.",
            Summary = $"{result.Message.TrimEnd('.')}. Its output: {output}",
            Details = output,
            Logs = new LogHint(id.Group, id.Name),
            Alert = AlertPolicy.Lasting(incident),
        };
    }

    // A run has failed when no restart and no replacement is left.
    private static Problem? OfEnded(ProblemFacts facts, JobState parent, JobState? run)
    {
        var incident = $"runs {parent.Id}";
        var unknown = Problem.OfJob(parent.Id, ProblemKind.PeriodicFailed, Severity.Unlisted, $"Periodic job {parent.Id.Name()} failed", UntilSuccess);
        if (run is null) return unknown with { Alert = AlertPolicy.Holding(incident) };
        var report = JobReports.Find(facts.State, run.Id)!;
        var allocations = facts.State.AllocationsOfJob(run.Id);
        var hasFailures = facts.State.SummaryOf(run.Id)!.Groups.Values.Any(counts => counts.Failed + counts.Lost > 0);
        if (!(hasFailures || report.Steps is not null) || report.Health != JobHealth.Failed) return null;
        return unknown with
        {
            Severity = Severity.Error,
            Reason = DeploymentProblems.FindCause(allocations) ?? $"{report.Reason}.",
            Details = run.Id.Command("why"),
            Alert = new($"run {run.Id}", incident)
            {
                Level = 0,
                FailureIndex = allocations.Select(allocation => allocation.ModifyIndex).DefaultIfEmpty().Max(),
                Explain = () => facts.Explainer.Explain(facts.State, run.Job, facts.Now),
            },
        };
    }

    private static Problem? OfRunning(ProblemFacts facts, JobState parent, JobState run)
    {
        if (BlockedPlacements.Of(facts.State, run.Id).Values.FirstOrDefault() is { } blocked && !blocked.IsAtRunLimit())
            return Stuck("finds no node", $"{Shortfalls.Describe(blocked)}.", PlacementDelay);
        var launched = JobTransitions.SubmittedAt(run.Job);
        var isOverdue = facts.Now - launched >= ShortestHang && PeriodicSchedule.Of(parent.Job.Periodic!)?.Next(launched) <= facts.Now;
        var overdue = $"It was launched on {PeerCheck.Show(launched)}, and the next run is due. To end it: {run.Id.Command("job stop")}";
        return isOverdue ? Stuck("does not finish", overdue, TimeSpan.Zero) : null;

        Problem Stuck(string symptom, string reason, TimeSpan delay) =>
            Problem.OfJob(parent.Id, ProblemKind.PeriodicStuck, Severity.Error, $"Periodic job {parent.Id.Name()} {symptom}", reason) with
            {
                Details = run.Id.Command("why"),
                Alert = new($"periodic {parent.Id} {symptom}", $"periodic {parent.Id}") { Delay = delay },
            };
    }
}
