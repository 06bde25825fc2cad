using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.State.Images;
using Actors.State.Jobs;
using Actors.Templates;

namespace Actors.Commands.Upgrades;

/// <summary>What a region has before its upgrade.</summary>
internal sealed record UpgradeSubject(IReadOnlyList<Job> Jobs)
{
    public IReadOnlyList<RunningGroup> Running { get; init; } = [];

    public bool HasBackupTarget { get; init; }

    public ConfigFindings Config { get; init; } = new();

    public IReadOnlyList<string> NodesOf(Job job, TaskGroup group)
    {
        var own = Running.Where(running => running.Namespace == job.Namespace && running.JobId == job.Id && running.Group == group.Name);
        return [.. own.Select(running => running.Node).Distinct().Order(StringComparer.Ordinal)];
    }
}

/// <summary>A running allocation, with the name of its node.</summary>
internal sealed record RunningGroup(string Namespace, string JobId, string Group, string Node);

/// <summary>What the configuration of an agent has that this version treats differently.</summary>
internal sealed record ConfigFindings
{
    /// <summary>Why this version refuses it, and what it warns of.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    /// <summary>It has files of Nomad, and does not turn <c>raw_exec</c> on or off.</summary>
    public bool LeavesRawExecOff { get; init; }
}

/// <summary>A change of behaviour, with the jobs and settings that it concerns.</summary>
internal sealed record UpgradeFinding(string Change, string Advice, IReadOnlyList<string> Places);

/// <summary>The steps of <c>docs/changelog.md</c> that can be recognized in jobs and settings.</summary>
internal static class UpgradeRules
{
    private const string GeneratedPassword = "secrets/password.env";

    private static readonly string[] ChangedFunctions = ["service", "nomadVar", "nomadVarList", "nomadVarListSafe"];

    private static readonly Rule SkippedRelease = new(
        $"A running region can be upgraded only from release {LastRelease.Number}.",
        $"Upgrade to {LastRelease.Number} first, and run this check with the pbm of that release. Or stop all servers, and upgrade all agents.",
        _ => ["the region runs an older release"]);

    // COMPAT(0.5): what that release remembered or kept for running jobs, and this one does not.
    private static readonly Rule[] SinceLastRelease =
    [
        new("A node that reads a configuration file of Nomad gets no new raw_exec tasks unless the file turns the driver on. Running tasks stay.",
            "On such nodes, set enabled = true in the config block of the plugin raw_exec. Other nodes need nothing.",
            FindRawExecUsers),
        new("client.private-sidecars is true on every node that does not set it. A Connect service with a numeric port then accepts only the region's nodes.",
            "If it has outside callers, declare a port for them in the group's network, or set client.private-sidecars = false.",
            InRunningGroups(HasSidecar)),
        new("Templates of tasks that have run since release 0.4 render as in Nomad from their next change, not only from their next start.",
            "Nothing for tasks that started later. Restart the others, and check their files: a missing item is empty, and services are sorted by node.",
            InRunningGroups(group => group.Tasks.SelectMany(task => task.Templates).Any(ChangesWithoutRestart))),
        new("The next deployment of these applications restarts PostgreSQL to archive its WAL.",
            "Nothing, if you want point-in-time recovery or have turned it off. Otherwise set continuous = false in the backup settings.",
            region => region.HasBackupTarget ? InJobs(FindUnarchivedDatabases)(region) : []),
        new("pbm up no longer generates the account of a database whose image is not the official one, and refuses to deploy it unchanged.",
            "Run pbm up, and add the settings that it prints to deploy.hcl. The database keeps running meanwhile.",
            InJobs(FindAccountsOnOtherImages)),
        new("These jobs write to a volume of which another job is the single writer. They keep running, but their next instance on its node waits.",
            "Give each job a volume of its own, or mount it read-only. For an environment, stop and purge its job, and deploy it again.",
            FindSecondWriters),
    ];

    private static readonly Rule[] OfEveryRelease =
    [
        new("These jobs keep running, but pbm up and aspire deploy refuse to deploy their invalid address.",
            "Correct the address in deploy.hcl or in the AppHost.",
            InJobs(job => AddressCheck.FindMistakes(job).Select(invalid => $"service \"{invalid.Service}\": {invalid.Mistake}"))),
        new("These jobs keep running, but cannot be registered again as they are.", "Correct their files.",
            InJobs(job => JobValidator.Validate(job).Where(found => found.Severity == DiagnosticSeverity.Error).Select(found => found.Message))),
        new("The agent refuses its configuration, or warns of it.", "Correct the files before you restart the agent.",
            region => region.Config.Problems),
    ];

    public static IReadOnlyList<UpgradeFinding> Check(UpgradeSubject region, ReleaseAge age)
    {
        Rule[] rules = age switch
        {
            ReleaseAge.Older => [SkippedRelease, .. SinceLastRelease, .. OfEveryRelease],
            ReleaseAge.Last => [.. SinceLastRelease, .. OfEveryRelease],
            _ => OfEveryRelease,
        };
        var findings = rules.Select(rule => new UpgradeFinding(rule.Change, rule.Advice, [.. rule.Find(region).Distinct()]));
        return [.. findings.Where(finding => finding.Places.Count > 0)];
    }

    public static IEnumerable<string> FindUnarchivedDatabases(Job job) =>
        from server in PostgresServer.Of(job)
        where AppJobs.IsGenerated(job) && !server.Task.Meta.ContainsKey(TaskMeta.ContinuousBackup)
        select $"task \"{server.Task.Name}\"";

    private static IEnumerable<string> FindAccountsOnOtherImages(Job job) =>
        from task in job.TaskGroups.SelectMany(taskGroup => taskGroup.Tasks)
        where AppJobs.IsGenerated(job) && task.Templates.Any(template => template.Destination == GeneratedPassword)
        where KnownImage.Of(task.ConfiguredImage()).Official == OfficialImage.None
        select $"task \"{task.Name}\"";

    // A node has one volume of a name for all namespaces.
    private static IEnumerable<string> FindSecondWriters(UpgradeSubject region) =>
        from writer in region.Jobs
        from owner in region.Jobs
        where !ReferenceEquals(writer, owner)
        from volume in SharedWriters.FindContested(writer, owner)
        where NodesOf(region, writer).Intersect(NodesOf(region, owner)).Any() || !NodesOf(region, writer).Any()
        select PlaceIn(writer, $"volume {volume} of job {Output.JobArgument(owner.Namespace, owner.Id)}");

    private static IEnumerable<string> NodesOf(UpgradeSubject region, Job job) => job.TaskGroups.SelectMany(group => region.NodesOf(job, group));

    // The servers do not know which nodes read files of Nomad.
    private static List<string> FindRawExecUsers(UpgradeSubject region)
    {
        var users =
            from job in region.Jobs
            from taskGroup in job.TaskGroups
            where taskGroup.Tasks.Any(task => task.Driver == "raw_exec")
            select DescribeGroup(region, job, taskGroup);
        var places = users.ToList();
        if (places.Count > 0 && region.Config.LeavesRawExecOff) places.Insert(0, "the configuration of -config does not turn it on");
        return places;
    }

    private static bool HasSidecar(TaskGroup group) => group.Services.Any(service => service.Connect?.SidecarService is not null);

    // A restart renders the template in the new way with every release.
    private static bool ChangesWithoutRestart(Template template)
    {
        if (template.Once == true || template.ChangeMode is "" or "restart") return false;
        var calls = TaskFunctions.FindCalls(template.Data, template.LeftDelimiter, template.RightDelimiter);
        return calls.Any(call => ChangedFunctions.Contains(call.Function));
    }

    private static Func<UpgradeSubject, IEnumerable<string>> InJobs(Func<Job, IEnumerable<string>> find) =>
        region => region.Jobs.SelectMany(job => find(job).Select(place => PlaceIn(job, place)));

    private static Func<UpgradeSubject, IEnumerable<string>> InRunningGroups(Func<TaskGroup, bool> applies) => region =>
        from job in region.Jobs
        from taskGroup in job.TaskGroups
        where applies(taskGroup) && region.NodesOf(job, taskGroup).Count > 0
        select DescribeGroup(region, job, taskGroup);

    private static string DescribeGroup(UpgradeSubject region, Job job, TaskGroup group)
    {
        var nodes = region.NodesOf(job, group);
        var location = nodes.Count == 0 ? "" : $", on {string.Join(", ", nodes)}";
        return PlaceIn(job, $"group \"{group.Name}\"{location}");
    }

    private static string PlaceIn(Job job, string place) => $"job {Output.JobArgument(job.Namespace, job.Id)}, {place}";

    private sealed record Rule(string Change, string Advice, Func<UpgradeSubject, IEnumerable<string>> Find);
}
