using Actors.Contracts.Text;
using Actors.Operations.Releases;
using Actors.Server.Alerts;

namespace Actors.Server.Releases;

/// <summary>Releases that fail their users, and versions that may not fit their database.</summary>
internal static class ReleaseAlerts
{
    public static IEnumerable<Finding> Find(AlertFacts facts)
    {
        foreach (var record in facts.Releases)
        {
            if (facts.State.FindJob(record.Job) is not { Job.Stop: not true } job || record.Reported is not { } release) continue;
            var name = $"job {job.Id.Id}{AlertRules.In(job.Id.Namespace)}";
            var key = $"{job.Id} {job.Job.CreateIndex} {release.Version}";
            Finding Of(string kind, string title, string text) =>
                new($"{kind} {key}", () => new Alert(AlertKind.ReleaseFailed, job.Id.Id, job.Id.Namespace, title, text));

            var undo = $"To undo it: pbm undo {ShellWord.InNamespace(job.Id.Namespace, job.Id.Id)}";
            if (release.Verdict == ReleaseVerdict.RolledBack)
                yield return Of("release", $"Version {release.Version} of {name} was rolled back", release.Finding);
            if (release is { Verdict: ReleaseVerdict.Failing, IsReplaced: false })
            {
                var failing = Of("release", $"Version {release.Version} of {name} fails its users", $"{release.Finding}\n{undo}");

                // An undo does not help against a lost machine.
                var services = job.Job.TaskGroups.Select(group => ServiceAlerts.IncidentOf(job.Id, group.Name));
                yield return release.Disturbance is null ? failing : failing with { ExplainedBy = [.. services], Delay = AlertRules.MachineDelay };
            }

            var isUndecided = record.Latest is { IsReplaced: true, Data: DataChoice.None } && record.WhyBusy(job) is null;
            if (isUndecided && NewerSchema.Than(job.Job, record, job).IsBreaking)
                yield return Of("schema", $"The database of {name} is newer than its code", NewerSchema.Describe(job.Job, record, job)!);
        }
    }
}
