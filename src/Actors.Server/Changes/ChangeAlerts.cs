using Actors.Contracts.Jobs;
using Actors.Operations.Changes;
using Actors.Server.Alerts;
using Actors.State.Jobs;

namespace Actors.Server.Changes;

/// <summary>Changes that have failed or missed their deadline, also of jobs that they have stopped.</summary>
internal static class ChangeAlerts
{
    public static IEnumerable<Finding> Find(AlertFacts facts) =>
        from job in facts.State.Jobs
        where job.Changes is not null
        let change = AppChangeRules.FindTroubled(job, facts.Now)
        where change is not null
        select new Finding($"change {change.Id} {change.IsRunning}", () => Describe(job, change));

    private static Alert Describe(JobState job, AppChange change)
    {
        var subject = $"The {change.Kind.Noun()} of job {job.Id.Id}{AlertRules.In(job.Id.Namespace)}";
        if (!change.IsRunning)
        {
            var kind = change.Kind == AppChangeKind.Undo ? AlertKind.ReleaseFailed : AlertKind.ChangeFailed;
            return new Alert(kind, job.Id.Id, job.Id.Namespace, $"{subject} failed", $"{change.Problem}.");
        }

        var reason = $"{change.Describe()}. {change.Problem}".TrimEnd();
        var advice = $"To cancel it: {ChangeTexts.CommandFor("cancel", job.Id)}";
        return new Alert(AlertKind.ChangeFailed, job.Id.Id, job.Id.Namespace, $"{subject} has missed its deadline", $"{reason}\n{advice}");
    }
}
