using Actors.Operations.Health;
using Actors.State.Volumes;

namespace Actors.Server.Alerts;

/// <summary>Makes one finding of a cause and of everything that fails because of it.</summary>
internal static class OutageAlerts
{
    /// <summary>When more machines fail at once, the numbers of lost nodes and services tell more.</summary>
    private const int MaxOutages = 3;

    private const int MaxNamedJobs = 5;

    /// <param name="ofMachines">Findings about nodes, servers, disks and volumes. Of those about one machine, the most important is first.</param>
    public static IEnumerable<Finding> Combine(AlertFacts facts, IReadOnlyList<Finding> ofMachines)
    {
        var jobs = ServiceAlerts.Find(facts).ToList();
        var byMachine = ofMachines.ToLookup(finding => finding.Machine);
        var origins = jobs.Where(job => job.Origin is not null).GroupBy(job => job.Origin!.Node ?? $"job {job.Id}").ToList();
        var outages = origins.Count > MaxOutages
            ? []
            : origins.ConvertAll(origin => OutageOf(facts, origin.Key, [.. origin], [.. byMachine[origin.Key]]));
        var lost = byMachine.Where(machine => machine.Key is not null && IsLostNode(machine.First()) && machine.Count() > 1)
            .Where(machine => !outages.Exists(outage => outage.Machine == machine.Key)).ToList();
        if (lost.Count <= MaxOutages) outages.AddRange(lost.Select(machine => LossOf([.. machine])));

        var combined = outages.SelectMany(outage => outage.Parts.Prepend(outage)).Select(finding => finding.Key).ToHashSet();
        return outages.Concat(ofMachines.Concat(jobs.SelectMany(job => job.Findings)).Where(finding => !combined.Contains(finding.Key)));
    }

    private static bool IsLostNode(Finding finding) => finding.Key.StartsWith(AlertRules.NodePrefix, StringComparison.Ordinal);

    private static Finding LossOf(List<Finding> findings) => findings[0] with { Parts = findings[1..], Settle = ServiceAlerts.Settle };

    private static Finding OutageOf(AlertFacts facts, string place, List<UnhealthyJob> jobs, List<Finding> ofMachine)
    {
        jobs = [.. jobs.OrderByDescending(IsDown)];
        List<Finding> parts = [.. ofMachine, .. jobs.SelectMany(job => job.Findings)];

        // Instances that are replaced elsewhere are no outage.
        if (!IsDown(jobs[0]) && IsLostNode(parts[0])) return LossOf(parts);
        var incident = $"outage {jobs[0].Groups[0].Causes[0].Kind} {place}";
        var isPlanned = facts.State.Nodes.Any(node => node.Name == place && VolumeTexts.IsRebooting(node, facts.Now));
        return new Finding(isPlanned ? $"{incident} planned" : incident, () => Describe(jobs))
        {
            Incident = incident,
            Machine = jobs[0].Origin!.Node,
            IsSummary = true,
            Parts = parts,
            Settle = ServiceAlerts.Settle,
            Delay = IsDown(jobs[0]) ? ServiceAlerts.DownDelay : ServiceAlerts.DegradedDelay,
        };
    }

    private static bool IsDown(UnhealthyJob job) => job.Groups.Any(group => group.Status == ServiceStatus.Down);

    private static Alert Describe(List<UnhealthyJob> jobs)
    {
        var (first, root) = (jobs[0], jobs[0].Groups[0]);
        var more = jobs.Count > 1 ? $" (and {jobs.Count - 1} more)" : "";
        var title = $"{first.Origin!.Summary}, so job {first.Id.Id}{AlertRules.In(first.Id.Namespace)} is {(IsDown(first) ? "down" : "degraded")}{more}";
        var affected = jobs.Take(MaxNamedJobs).Select(job =>
            $"Job {job.Id.Id}{AlertRules.In(job.Id.Namespace)}: {string.Join(", ", job.Groups.Select(group => $"{group.Group} is {group.StatusWord}"))}.");
        string[] lines = [$"{root.Group}: {root.Causes[0].Text}.", ServiceAlerts.DetailsOf(first.Id), .. affected];
        return new Alert(IsDown(first) ? AlertKind.ServiceDown : AlertKind.ServiceDegraded, first.Id.Id, first.Id.Namespace, title, string.Join('\n', lines));
    }
}
