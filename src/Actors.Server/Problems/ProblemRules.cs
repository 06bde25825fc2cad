using Actors.Server.Alerts;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>The one list of what is wrong. The web page, <c>pbm status</c>, <c>why</c>, <c>doctor</c> and the alerts add no rule of their own.</summary>
public static class ProblemRules
{
    private static readonly ProblemKind[] Causes = [ProblemKind.Region, ProblemKind.NodeLost, ProblemKind.ServerLost, ProblemKind.DiskFull, ProblemKind.NodeUnhealthy];

    /// <summary>The problems that people are shown: the most severe first, and causes before their effects.</summary>
    public static IReadOnlyList<Problem> List(ProblemFacts facts)
    {
        var found = Find(facts);
        var listed = found.Where(problem => problem.Severity != Severity.Unlisted).Concat(FindUnresolved(facts, found));
        var wanted = listed.Where(problem => facts.Only is null || problem.Jobs.Contains(facts.Only.Id));
        return [.. wanted.OrderBy(problem => problem.Severity).ThenBy(problem => !problem.Kind.IsOutage() && !Causes.Contains(problem.Kind))];
    }

    /// <summary>All problems, including the unlisted ones that keep incidents open.</summary>
    public static IReadOnlyList<Problem> Find(ProblemFacts facts) =>
        [.. FindAtFullSeverity(facts).Select(problem => PreviewProblems.Soften(facts.State, problem)), .. PreviewProblems.FindFailedCleanups(facts)];

    /// <summary>The keys and incidents of local problems that are certainly over, and the jobs that are stopped.</summary>
    public static IEnumerable<string> Ended(ProblemFacts facts) =>
    [
        .. MachineProblems.Ended(facts),
        .. RegionProblems.Ended(facts),
        .. CertificateProblems.Ended(facts),
        .. facts.Jobs.Where(job => job.Job.Stop == true).Select(job => $"{job.Id}"),
    ];

    private static List<Problem> FindAtFullSeverity(ProblemFacts facts) =>
    [
        .. RegionProblems.FindWriteProblem(facts),
        .. facts.Only is null ? RegionProblems.Find(facts).Concat(MachineProblems.Find(facts)) : MachineProblems.FindRefusedNodesOf(facts.State, facts.Only.Id),
        .. facts.Only is null ? ClockProblems.Find(facts).Concat(PacketLossProblems.Find(facts.State)) : [],
        .. facts.Jobs.OrderBy(job => TestNamespaces.Contains(job.Id.Namespace)).SelectMany(job => FindOfJob(facts, job)),
        .. ServiceProblems.FindBrokenSources(facts),
        .. ScheduleProblems.FindSkippedCommands(facts),
        .. AddressProblems.Find(facts),
        .. DeviceProblems.Find(facts.State),
        .. ConsulProblems.Find(facts.State),
        .. CertificateProblems.Find(facts),
        .. VolumeProblems.Find(facts),
        .. KeptFileProblems.Find(facts),
        .. CsiProblems.Find(facts),
        .. InterruptionProblems.FindFailovers(facts),
    ];

    private static List<Problem> FindOfJob(ProblemFacts facts, JobState job)
    {
        var services = ServiceProblems.Find(facts, job);
        return
        [
            .. services,
            .. ReleaseProblems.Find(facts, job),
            .. DeploymentProblems.Find(facts, job, services),
            .. AddressProblems.FindInvalid(job),
            .. InterruptionProblems.FindStoppedServices(facts, job),
            .. RestartProblems.Find(facts, job),
            .. BalanceProblems.Find(facts, job),
            .. SecretProblems.Find(facts, job),
            .. ScheduleProblems.Find(facts, job),
            .. DatabaseProblems.Find(facts, job),
            .. FileProblems.Find(facts, job),
        ];
    }

    // The region forgets ended runs and deployments, and a new leader may never have known a lost server.
    private static IEnumerable<Problem> FindUnresolved(ProblemFacts facts, IReadOnlyList<Problem> found)
    {
        if (facts.OpenIncidents.Count == 0) yield break;
        var byIncident = found.Where(problem => problem.Alert?.Incident is not null).ToLookup(problem => AlertLedger.Hash(problem.Alert!.Incident!));
        foreach (var (incident, open) in facts.OpenIncidents.Where(known => known.Value.GoneSince is null))
        {
            var alert = open.Latest;
            var title = $"An alert is still open: {alert.Title}";
            if (byIncident[incident].MinBy(problem => problem.Severity) is { Severity: Severity.Unlisted } held)
                yield return held with { Severity = Severity.Warning, Title = title, Summary = null };
            else if (!byIncident.Contains(incident) && alert.Kind == ProblemKind.ServerLost)
                yield return new Problem(alert.Kind, Severity.Warning, alert.Subject, title, "It ends when the server runs again.");
        }
    }
}
