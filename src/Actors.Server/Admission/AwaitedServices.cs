using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.State;

namespace Actors.Server.Admission;

/// <summary>Warns of names in <c>meta.after</c> that no job provides: the group would wait forever for a typo, or for ordinary metadata.</summary>
internal static class AwaitedServices
{
    /// <param name="job">The job, canonical.</param>
    public static IEnumerable<Diagnostic> Check(RegionState state, Job job)
    {
        if (job.Type != JobTypes.Service || !GroupOrder.IsUsed(job)) return [];
        var names = job.TaskGroups.SelectMany(group => GroupOrder.NamesOf(job, group)).Distinct()
            .Where(name => GroupOrder.FindGroup(job, name) is null && !state.InstancesOf(job.Namespace, name).Any())
            .ToList();
        if (names.Count == 0) return [];

        var declared = state.Jobs.Select(other => other.Job)
            .Where(other => other.Namespace == job.Namespace && other.Id != job.Id)
            .SelectMany(other => JobNames.ServicesOf(other).Select(offer => JobNames.Resolve(offer.Service.Name, other, offer)));
        return names.Except(declared).Select(name => new Diagnostic(
            DiagnosticSeverity.Warning,
            DiagnosticCodes.Doubtful,
            $"meta.after waits for the service \"{name}\", which no job of this namespace has. Run that job, or use another key for other data"));
    }
}
