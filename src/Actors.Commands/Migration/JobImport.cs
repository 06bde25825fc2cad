using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.JobSpec;
using Actors.Templates;

namespace Actors.Commands.Migration;

internal sealed record JobReport(Job Job)
{
    public string Name => NomadJobs.NameOf(Job);

    /// <summary>What keeps the job from running as it did in Nomad.</summary>
    public IReadOnlyList<string> Needs { get; init; } = [];

    /// <summary>What decides the order of the move.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    public IReadOnlyList<string> Data { get; init; } = [];

    /// <summary>The copy, or null if the job has already run in the target cluster.</summary>
    public ImportStep? Step { get; init; }
}

/// <summary>Plans each of Nomad's jobs in the target cluster, and prepares its stopped copy.</summary>
internal sealed class JobImport(SourceClient nomad, RegionClient target, CancellationToken cancellation)
{
    private const string Tag = "from-nomad";

    private readonly List<ApiNode> _nodes = [];

    public async Task<IReadOnlyList<JobReport>> ReadAsync()
    {
        foreach (var node in await target.Nodes.ListAsync(cancellation))
        {
            if (node.Status == "ready") _nodes.Add(await target.Nodes.GetAsync(node.Id, cancellation));
        }

        var reports = new List<JobReport>();
        foreach (var listed in await nomad.Jobs.ListAsync("*", cancellation))
        {
            if (listed.ParentId.Length > 0) continue;
            if (await nomad.Jobs.FindAsync(listed.Id, listed.Namespace, cancellation) is { } source) reports.Add(await ExamineAsync(source.ToJob()));
        }

        return reports;
    }

    /// <summary>The jobs of both clusters, outside confined namespaces. Nomad has forgotten the jobs that moved some hours ago.</summary>
    public async Task<IReadOnlyList<Job>> ListUnconfinedAsync(IEnumerable<JobReport> ofNomad)
    {
        var jobs = ofNomad.Select(report => report.Job).ToList();
        foreach (var listed in await target.Jobs.ListAsync("*", cancellation))
        {
            if (listed.ParentId.Length == 0) jobs.Add((await target.Jobs.GetAsync(listed.Id, listed.Namespace, cancellation)).ToJob());
        }

        var confined = (await target.Namespaces.ListAsync(cancellation)).Where(found => found.IsConfined).Select(found => found.Name);
        return [.. jobs.Where(job => !confined.Contains(job.Namespace))];
    }

    private async Task<JobReport> ExamineAsync(Job source)
    {
        var job = NomadJobs.AsWritten(source);
        var history = await target.Jobs.FindVersionsAsync(job.Id, job.Namespace, cancellation);
        var versions = history?.Versions.Select(version => version.ToJob()).ToList() ?? [];
        if (versions.Exists(version => version.Stop != true))
            return new JobReport(job) { Notes = DescribeStarted(source, versions[0]) };

        var holders = await FindNodesAsync(job);
        var where = holders.Count > 0 ? $" on {string.Join(", ", holders)}" : "";
        var report = new JobReport(job)
        {
            Needs = [.. await PlanAsync(job), .. FindNodeNeeds(job, holders)],
            Notes = [.. NomadJobs.FindNotes(source)],
            Data = [.. NomadJobs.FindData(job).Distinct().Select(data => data + where)],
        };
        return report with { Step = new ImportStep("job", report.Name, () => CopyAsync(job, versions)) };
    }

    private static string[] DescribeStarted(Job source, Job present)
    {
        if (source.Stop == true || source.Status == JobStatuses.Dead) return [];
        if (present.Stop != true) return ["It is active in both clusters."];
        var purge = $"pbm job stop -purge {ShellWord.InNamespace(source.Namespace, source.Id)}";
        return [$"It is back in Nomad, and the copy here is not updated. Before you move it again, run \"{purge}\" and repeat the import."];
    }

    private async Task<List<string>> FindNodesAsync(Job job)
    {
        var allocations = await nomad.Jobs.ListAllocationsAsync(job.Id, job.Namespace, cancellation);
        var newest = allocations.OrderByDescending(allocation => allocation.Json.Number("CreateIndex"));
        var current = job.Type == JobTypes.System ? newest : newest.DistinctBy(allocation => allocation.Name);
        return [.. current.Select(allocation => allocation.NodeName).Distinct().Order(StringComparer.Ordinal)];
    }

    private async Task<IEnumerable<string>> PlanAsync(Job job)
    {
        // The plan of a parent job places nothing, so one of its runs is planned.
        if (job.Periodic is not null || job.ParameterizedJob is not null) job = job with { Id = $"{job.Id}-run", Periodic = null, ParameterizedJob = null };
        if (await target.Namespaces.FindAsync(job.Namespace, cancellation) is null) job = job with { Namespace = JobId.DefaultNamespace };
        var findings = JobValidator.Validate(JobCanonicalizer.Canonicalize(job));
        var harmless = findings.Where(found => found.Code is DiagnosticCodes.Deprecated or DiagnosticCodes.Doubtful).ToList();
        try
        {
            var plan = await target.Jobs.PlanAsync(job, job.Namespace, cancellation, withDiff: false);
            var warnings = plan.Warnings.Where(warning => !harmless.Exists(found => warning.Contains(found.Message, StringComparison.Ordinal)));
            return warnings.Concat(plan.FailedGroups.Select(group => DescribeUnplaced(group.Name, group.Value)));
        }
        catch (ApiException e) when (!e.IsForbidden)
        {
            var unsupported = findings.Where(found => found.Code == DiagnosticCodes.NotSupported).Select(found => found.Message);
            return unsupported.Prepend(e.Body.ReplaceLineEndings(" "));
        }
    }

    private static string DescribeUnplaced(string group, ApiPlacement placement)
    {
        var constraints = placement.Json.Members("ConstraintFiltered").Select(reason => reason.Name);
        var resources = placement.Json.Members("DimensionExhausted").Select(reason => $"{reason.Name} exhausted");
        var reasons = constraints.Concat(resources).DefaultIfEmpty("none is in its datacenters and node pool");
        return $"group \"{group}\" finds no node: {string.Join(", ", reasons)}";
    }

    private IEnumerable<string> FindNodeNeeds(Job job, List<string> holders)
    {
        var withoutConsul = _nodes.Find(node => node.Attributes.All(attribute => attribute.Name != ConsulAttributes.Enabled));
        if (withoutConsul is not null && NomadJobs.UsesConsulCatalog(job))
            yield return $"it uses Consul's service catalog, but node {withoutConsul.Name} has no client.consul.address";

        foreach (var volume in NomadJobs.WrittenVolumes(job))
        {
            var other = _nodes.Find(node => !holders.Contains(node.Name) && node.HostVolumes.Any(offered => offered.Name == volume));
            if (holders.Count > 0 && other is not null)
                yield return $"it could start without its data, because node {other.Name} also offers host volume \"{volume}\". Check its constraints";
        }
    }

    private async Task CopyAsync(Job job, List<Job> versions)
    {
        // The index protects a job that somebody has started since the report.
        var request = new RegisterRequest(job with { Stop = true }) { ExpectedIndex = versions.FirstOrDefault()?.JobModifyIndex ?? 0 };
        await target.Jobs.RegisterAsync(request, job.Namespace, cancellation);

        // Garbage collection removes a stopped job after four hours, unless a version has a tag.
        if (versions.TrueForAll(version => version.VersionTag is null))
            await target.Jobs.TagAsync(job.Id, Tag, "Imported from Nomad", null, job.Namespace, cancellation);
    }
}
