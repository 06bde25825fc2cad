using Actors.Connection;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.JobSpec;
using Actors.JobSpec.Compatibility;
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

    /// <summary>Corrects the plan's warnings about Consul's keys, because the plan sees only the variables from before the import.</summary>
    /// <param name="paths">The variables that the job's namespace has afterwards.</param>
    public JobReport WithVariables(IReadOnlyList<string> paths)
    {
        var corrected = Needs.ToList();
        foreach (var task in Job.TaskGroups.SelectMany(group => group.Tasks))
        {
            foreach (var template in task.Templates)
            {
                var needs = ConsulNeed.Find(template.Data, template.LeftDelimiter, template.RightDelimiter).ToList();
                var index = corrected.FindIndex(warning => needs.Exists(need => warning.EndsWith(Describe(need), StringComparison.Ordinal)));
                if (index < 0) continue;
                if (needs.Find(need => !need.IsMetBy(paths)) is { } unmet) corrected[index] = Describe(unmet);
                else corrected.RemoveAt(index);

                string Describe(ConsulNeed need) => need.Describe(task.Name, template.Destination, isConfined: false);
            }
        }

        return this with { Needs = corrected };
    }
}

/// <summary>Plans each of Nomad's jobs in the target cluster, and prepares its stopped copy.</summary>
/// <param name="nodes">The ready nodes of the target cluster.</param>
internal sealed class JobImport(SourceClient nomad, RegionClient target, IReadOnlyList<ApiNode> nodes, VaultCheck vault, CancellationToken cancellation)
{
    private const string Tag = "from-nomad";

    /// <summary>Only the target cluster has access control, so no policy of Nomad says what a task may read.</summary>
    public bool AddsAccessControl { get; init; }

    public IReadOnlyList<MissingMeta> MissingMeta { get; init; } = [];

    public async Task<IReadOnlyList<JobReport>> ReadAsync()
    {
        var all = await nomad.Jobs.ListAsync("*", cancellation);
        var children = all.ToLookup(listed => (listed.Namespace, listed.ParentId));
        var reports = new List<JobReport>();
        foreach (var listed in all.Where(listed => listed.ParentId.Length == 0))
        {
            if (await nomad.Jobs.FindAsync(listed.Id, listed.Namespace, cancellation) is { } source)
                reports.Add(await ExamineAsync(source, DescribeChildren([.. children[(listed.Namespace, listed.Id)]])));
        }

        return reports;
    }

    /// <summary>The jobs of the target cluster. Nomad has forgotten those that moved some hours ago.</summary>
    public async Task<IReadOnlyList<Job>> ListJobsHereAsync()
    {
        List<Job> jobs = [];
        foreach (var listed in await target.Jobs.ListAsync("*", cancellation))
        {
            if (listed.ParentId.Length == 0 && await target.Jobs.FindAsync(listed.Id, listed.Namespace, cancellation) is { } job) jobs.Add(job.ToJob());
        }

        return jobs;
    }

    public async Task<bool> HasImportedAsync(IEnumerable<Job> jobsHere)
    {
        foreach (var job in jobsHere)
        {
            var history = await target.Jobs.FindVersionsAsync(job.Id, job.Namespace, cancellation);
            if (history?.Versions.Any(version => version.VersionTag?.Name == Tag) == true) return true;
        }

        return false;
    }

    /// <summary>The copies that were never started, and whose jobs Nomad no longer has.</summary>
    public static IEnumerable<string> FindOrphans(IEnumerable<Job> jobsHere, IReadOnlyList<JobReport> ofNomad) =>
        from job in jobsHere
        where job is { Stop: true, VersionTag.Name: Tag }
        where !ofNomad.Any(report => report.Name == NomadJobs.NameOf(job))
        select $"job {NomadJobs.NameOf(job)}. To delete it: pbm job stop -purge {ShellWord.InNamespace(job.Namespace, job.Id)}";

    public async Task<IReadOnlyList<Job>> KeepUnconfinedAsync(IEnumerable<Job> jobs)
    {
        var confined = (await target.Namespaces.ListAsync(cancellation)).Where(found => found.IsConfined).Select(found => found.Name);
        return [.. jobs.Where(job => !confined.Contains(job.Namespace))];
    }

    private async Task<JobReport> ExamineAsync(ApiJob answer, string[] children)
    {
        var source = answer.ToJob();
        var history = await target.Jobs.FindVersionsAsync(source.Id, source.Namespace, cancellation);
        var versions = history?.Versions.Select(version => version.ToJob()).ToList() ?? [];
        if (versions.Exists(version => version.Stop != true))
            return new JobReport(NomadForm.AsWritten(source)) { Notes = [.. DescribeStarted(source, versions[0]), .. children] };

        var allocations = await nomad.Jobs.ListAllocationsAsync(source.Id, source.Namespace, cancellation);
        var earlier = (await nomad.Jobs.FindVersionsAsync(source.Id, source.Namespace, cancellation))?.Versions ?? [];
        var deployment = await nomad.Jobs.FindLatestDeploymentAsync(source.Id, source.Namespace, cancellation);
        var (chosen, doubt) = SourceVersion.Choose(source, [.. earlier.Select(version => version.ToJob())], deployment, allocations);
        answer = earlier.FirstOrDefault(version => (ulong)version.Version == chosen.Version) ?? answer;

        var job = NomadForm.AsWritten(chosen);
        var holders = FindNodes(job, allocations);
        var where = holders.Count > 0 ? $" on {string.Join(", ", holders)}" : "";
        var isDispatched = job.ParameterizedJob is not null;
        List<string> needs = doubt is null ? [] : [doubt];
        var fields = JobCompatibility.Find(job);
        needs.AddRange(fields.Where(field => field.NeedsChange).Select(field => field.Advice is null ? field.Message : $"{field.Message}. {field.Advice}"));
        needs.AddRange(UnknownFields.Find(answer.Json).Select(field => $"Actors does not know the field {field}, and leaves it out"));
        needs.AddRange([.. await PlanAsync(job, fields), .. FindNodeNeeds(job, holders), .. await vault.FindNeedsAsync(job), .. NomadClients.Find(answer)]);
        needs.AddRange(MissingMeta.Where(meta => meta.IsUsedBy(answer)).Select(meta => $"it uses {meta}"));
        if (AddsAccessControl) needs.AddRange(await FindForbiddenAsync(job));
        var notes = NomadJobs.FindNotes(chosen with { Stop = source.Stop, Status = source.Status })
            .Concat(fields.Where(field => !field.NeedsChange).Select(field => field.Message));
        var report = new JobReport(job)
        {
            Needs = [.. needs, .. isDispatched ? children : []],
            Notes = [.. notes, .. isDispatched ? [] : children],
            Data = [.. NomadJobs.FindData(job).Distinct().Select(data => data + where)],
        };
        var text = await FindTextAsync(chosen, earlier);
        return report with { Step = new ImportStep("job", report.Name, () => CopyAsync(job, text, versions)) };
    }

    private async Task<IEnumerable<string>> FindForbiddenAsync(Job job)
    {
        var paths = string.Join(", ", NomadJobs.FindForeignVariables(job).Distinct());
        if (paths.Length == 0) return [];
        foreach (var listed in await target.Access.Policies.ListAsync(cancellation))
        {
            var attached = (await target.Access.Policies.GetAsync(listed.Name, cancellation)).JobAcl;
            if (attached?.Namespace == job.Namespace && (attached.JobId == job.Id || attached.JobId.Length == 0)) return [];
        }

        var command = $"pbm acl policy apply -namespace {job.Namespace} -job {ShellWord.Quote(job.Id)} <name> <file>";
        return [$"it reads {paths}, for which it needs a policy here: {command}"];
    }

    private static string[] DescribeChildren(List<ApiJob> children)
    {
        var running = children.Count(child => child.Status == JobStatuses.Running);
        var waiting = children.Count(child => child.Status == JobStatuses.Pending);
        return running + waiting == 0 ? [] : [$"Its runs stay in Nomad, where {running} run and {waiting} wait. Let them finish before you turn it off."];
    }

    // A version that only stopped or scaled the job has no text of its own.
    private async Task<JobSubmission?> FindTextAsync(Job chosen, IEnumerable<ApiJob> versions)
    {
        var same = versions.Where(version => (ulong)version.Version <= chosen.Version).TakeWhile(version => SourceVersion.IsSame(version.ToJob(), chosen));
        foreach (var version in same)
        {
            if (await nomad.Jobs.FindSubmissionAsync(chosen.Id, version.Version, chosen.Namespace, cancellation) is { Source.Length: > 0 } text)
                return text.ToSubmission();
        }

        return null;
    }

    private static string[] DescribeStarted(Job source, Job present)
    {
        if (source.Stop == true || source.Status == JobStatuses.Dead) return [];
        if (present.Stop != true) return ["It is active in both clusters."];
        var purge = $"pbm job stop -purge {ShellWord.InNamespace(source.Namespace, source.Id)}";
        return [$"It is back in Nomad, and the copy here is not updated. Before you move it again, run \"{purge}\" and repeat the import."];
    }

    private static List<string> FindNodes(Job job, IEnumerable<ApiAllocation> allocations)
    {
        var newest = allocations.OrderByDescending(allocation => allocation.Json.Number("CreateIndex"));
        var current = job.Type == JobTypes.System ? newest : newest.DistinctBy(allocation => allocation.Name);
        return [.. current.Select(allocation => allocation.NodeName).Distinct().Order(StringComparer.Ordinal)];
    }

    /// <param name="fields">The findings that the report has already.</param>
    private async Task<IEnumerable<string>> PlanAsync(Job job, IReadOnlyList<FieldFinding> fields)
    {
        // The plan of a parent job places nothing, so one of its runs is planned.
        if (job.Periodic is not null || job.ParameterizedJob is not null) job = job with { Id = $"{job.Id}-run", Periodic = null, ParameterizedJob = null };
        if (await target.Namespaces.FindAsync(job.Namespace, cancellation) is null) job = job with { Namespace = JobId.DefaultNamespace };
        var doubtful = JobValidator.Validate(JobCanonicalizer.Canonicalize(job)).Where(found => found.Code is DiagnosticCodes.Deprecated or DiagnosticCodes.Doubtful);
        var known = doubtful.Select(found => found.Message).Concat(fields.Select(field => field.Message)).ToList();
        try
        {
            var plan = await target.Jobs.PlanAsync(job, job.Namespace, cancellation, withDiff: false);
            var warnings = plan.Warnings.Where(warning => !known.Exists(message => warning.Contains(message, StringComparison.Ordinal)));
            return warnings.Concat(plan.FailedGroups.Select(group => DescribeUnplaced(group.Name, group.Value)));
        }
        catch (ApiException e) when (!e.IsForbidden)
        {
            return [e.Body.ReplaceLineEndings(" ")];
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
        var withoutConsul = nodes.FirstOrDefault(node => node.Attributes.All(attribute => attribute.Name != ConsulAttributes.Enabled));
        if (withoutConsul is not null && NomadJobs.UsesConsulCatalog(job))
            yield return $"it uses Consul's service catalog, but node {withoutConsul.Name} has no client.consul.address";

        foreach (var volume in NomadJobs.WrittenVolumes(job))
        {
            var other = nodes.FirstOrDefault(node => !holders.Contains(node.Name) && node.HostVolumes.Any(offered => offered.Name == volume));
            if (holders.Count > 0 && other is not null)
                yield return $"it could start without its data, because node {other.Name} also offers host volume \"{volume}\". Check its constraints";
        }
    }

    private async Task CopyAsync(Job job, JobSubmission? text, List<Job> versions)
    {
        // The index protects a job that somebody has started since the report.
        var request = new RegisterRequest(job with { Stop = true }) { Submission = text, ExpectedIndex = versions.FirstOrDefault()?.JobModifyIndex ?? 0 };
        await target.Jobs.RegisterAsync(request, job.Namespace, cancellation);

        // Garbage collection removes a stopped job after four hours, unless a version has a tag.
        if (versions.TrueForAll(version => version.VersionTag is null))
            await target.Jobs.TagAsync(job.Id, Tag, "Imported from Nomad", null, job.Namespace, cancellation);
    }
}
