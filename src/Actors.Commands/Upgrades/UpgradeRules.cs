using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Deploy.Jobs;
using Actors.Ingress;
using Actors.JobSpec;
using Actors.State.Csi;
using Actors.Templates;
using static Actors.Commands.Upgrades.Release;

namespace Actors.Commands.Upgrades;

/// <summary>What a region has before its upgrade.</summary>
internal sealed record UpgradeSubject(IReadOnlyList<Job> Jobs)
{
    public bool HasAccessControl { get; init; }

    /// <summary>The compose projects with secrets that have, or may have, a variable <c>nomad/jobs/&lt;job&gt;</c>.</summary>
    public IReadOnlyList<Job> ComposeJobsWithVariable { get; init; } = [];

    public ConfigFindings Config { get; init; } = new();
}

/// <summary>What the configuration of an agent has that this version treats differently.</summary>
internal sealed record ConfigFindings
{
    /// <summary>Why this version refuses it, and what it warns of.</summary>
    public IReadOnlyList<string> Problems { get; init; } = [];

    public IReadOnlyList<string> DisabledDrivers { get; init; } = [];

    /// <summary>Keys of drivers that 0.1.2 ignored.</summary>
    public IReadOnlyList<string> NewlyEffectiveKeys { get; init; } = [];
}

/// <summary>A change of behaviour, with the jobs and settings that it concerns.</summary>
internal sealed record UpgradeFinding(string Change, string Advice, IReadOnlyList<string> Places);

/// <summary>The notes of <c>docs/upgrades.md</c> that can be recognized in jobs and settings.</summary>
internal static class UpgradeRules
{
    private static readonly string[] JsonFunctions =
        ["toJSON", "toJSONPretty", "toUnescapedJSON", "sprig_toJson", "sprig_toPrettyJson", "sprig_toRawJson", "sprig_quote"];

    private static readonly string[] DataFunctions = ["nomadVar", "secret", "key", "keyOrDefault", "file", "env"];

    private static readonly Rule[] Rules =
    [
        new(WithRaft, "Quotes inside the values of templates with env = true are removed when the task next starts.", Capitalize(VariableQuotes.Advice),
            InJobs(job => JobValidator.Validate(job).Where(found => found.Code == DiagnosticCodes.LostQuotes).Select(found => found.Message))),
        new(WithRaft, "Values that templates with env = true insert lose their quotes too, if they have any.", "Pass them to toJSON.",
            InTemplates(InsertsUnquotedData)),
        new(WithRaft, "print puts no blank beside a text.", "Write the blanks out, or use printf.",
            InTemplates(template => CallsOf(template).Any(call => call is { Function: "print", Arguments: > 1 }))),
        new(WithRaft, "toJSON writes characters such as + and & without escapes.", "Nothing, if the task reads the file as JSON.",
            InTemplates(template => template.Env != true && CallsOf(template).Any(call => JsonFunctions.Contains(call.Function)))),
        new(WithRaft, "meta.after is a start order: new versions wait for the groups and services that it names.",
            "Rename the key if you mean something else.",
            InGroups((job, group) => job.Type == JobTypes.Service && GroupOrder.NamesOf(job, group).Count > 0)),
        new(WithRaft, "Optional metadata that a dispatch leaves out is empty instead of unset.", "Let scripts test for an empty value.",
            InJobs(job => job.ParameterizedJob?.MetaOptional.Where(key => !job.Meta.ContainsKey(key)).Select(key => $"key \"{key}\"") ?? [])),
        new(WithRaft, "Tasks of raw_exec inherit only common variables of the agent, such as PATH.", "List others that they need in client.task-environment.",
            InTasks(task => task.Driver == "raw_exec")),
        new(WithRaft, "Tasks of raw_exec get HOME, USER and LOGNAME of their user, not of the agent.", "Move their files, or set HOME in env.",
            InTasks(task => task is { Driver: "raw_exec", User.Length: > 0 })),
        new(WithRaft, "Docker images with the tag latest are pulled again for each start.", "Use another tag to keep an image.",
            InTasks(task => task.Driver == "docker" && HasLatestTag(ImageOf(task)))),
        new(WithRaft, "/v1/metrics needs a token.", "Give one to Prometheus, or allow its address.",
            region => region.HasAccessControl ? ["the region has access control"] : []),
        new(WithImages, "Ports of groups with mode = \"bridge\" answer other machines, also where Docker, ufw or nftables drop forwarded packets.",
            "Install nftables. To close a static port, add a rule to the chain NOMAD-ADMIN.",
            InGroups((_, group) => group.Networks.Any(network => network.Mode == "bridge" && network.ReservedPorts.Count + network.DynamicPorts.Count > 0))),
        new(WithImages, "An address leads only to the jobs that ask for it, not to all services of that name.",
            "Give the address to every job that is to serve it.",
            FindServicesThatLoseAddresses),
        new(WithImages, "A task fails if a reference leads to an image of another namespace.", "Write the namespace out, and register the job again.",
            InTasks(task => HasReferenceBeforeName(ImageOf(task)))),
        new(WithImages, "enabled = false turns a driver off.", "Remove the key where the driver is needed.",
            region => region.Config.DisabledDrivers.Select(driver => $"the configuration of the driver {driver}")),
        new(WithImages, "volumes.selinuxlabel and gc.dangling_containers.dry_run have their effect.", "Remove the keys that you do not want.",
            region => region.Config.NewlyEffectiveKeys.Select(key => $"client.drivers.{key}")),
        new(WithImages, "pbm up -env staging makes .NET programs read appsettings.Staging.json instead of appsettings.Production.json.",
            "To keep the file, set DOTNET_ENVIRONMENT in env of deploy.hcl.", InTasks(DeployedJobs.MayReadOtherSettings)),
        new(WithImages, "After the next pbm up, instances of ASP.NET Core get their keys from the region, and start only while their node reaches a server.",
            "Expect users to be signed out once. To keep keys of your own, set key_ring = false.", InTasks(DeployedJobs.IsAspNet)),
        new(WithImages, "The next pbm up publishes a port on every node if the compose file names it as in ports: [\"8080\"].",
            "Write expose for those that must stay private.", InJobs(DeployedJobs.FindPrivatePorts)),
        new(WithImages, "The next pbm up merges compose.override.yaml and the files of COMPOSE_FILE.", "To read one file only: pbm up -f compose.yaml",
            InJobs(job => DeployedJobs.IsFromCompose(job) ? ["its compose project"] : [])),
        new(WithImages, "With server.backups.target, created volumes are backed up each day, and their tasks are frozen for a moment.",
            "Install restic, and make room in the target. Turn the backup off for volumes that need none.",
            InGroups((_, group) => group.Volumes.Values.Any(volume => volume.Type == "host"))),
        new(WithVolumes, "A database is refused a second instance on its volume, and other groups get a warning.",
            "Lower the count and the scaling maximum to 1. If the program can share its files, add meta { single_writer = false } to the group.",
            InGroups((job, group) => VolumeWriters.DescribeSharing(job, group) is not null)),
        new(WithUndo, "If the variable of a compose project has changed since its last deployment, its secrets win over those of .env.",
            "Remove outdated items from the variable nomad/jobs/<job>: pbm var set -remove",
            region => region.ComposeJobsWithVariable.Select(job => PlaceIn(job, $"variable {JobSecrets.PathOf(job.Id)}"))),
        new(WithUndo, "RabbitMQ gets a lasting host name at its next start, and then begins empty once more.",
            "Export its definitions, and drain its queues before it restarts.", InGroups(RunsUnnamedRabbit)),
        new(WithChanges, "A volume standby renews its lease over UDP port 4652, so that its service keeps running without the agents.",
            "Allow that port between the nodes.", InTasks(task => TaskMeta.VolumeStandby.Read(task.Meta) is not null)),
        new(WithPreviews, "csi_plugin blocks and csi volumes take effect.", "Remove those that you do not want.",
            InGroups((_, group) => group.HasCsiVolumes() || group.Tasks.Any(task => task.CsiPluginConfig is not null))),
        new(All[^1], "These jobs keep running, but pbm up and aspire deploy refuse to deploy their invalid address.",
            "Correct the address in deploy.hcl or in the AppHost.",
            InJobs(job => AddressCheck.FindMistakes(job).Select(invalid => $"service \"{invalid.Service}\": {invalid.Mistake}"))),
        new(All[^1], "These jobs keep running, but cannot be registered again as they are.", "Correct their files.",
            InJobs(job => JobValidator.Validate(job).Where(found => found.Severity == DiagnosticSeverity.Error).Select(found => found.Message))),
        new(All[^1], "The agent refuses its configuration, or warns of it.", "Correct the files before you restart the agent.",
            region => region.Config.Problems),
    ];

    public static IReadOnlyList<UpgradeFinding> Check(UpgradeSubject region, Release from) =>
    [
        .. Rules.Where(rule => !rule.Until.IsBefore(from))
            .Select(rule => new UpgradeFinding(rule.Change, rule.Advice, [.. rule.Find(region).Distinct()]))
            .Where(finding => finding.Places.Count > 0),
    ];

    private static Func<UpgradeSubject, IEnumerable<string>> InJobs(Func<Job, IEnumerable<string>> find) =>
        region => region.Jobs.SelectMany(job => find(job).Select(place => PlaceIn(job, place)));

    private static Func<UpgradeSubject, IEnumerable<string>> InGroups(Func<Job, TaskGroup, bool> applies) =>
        InJobs(job => job.TaskGroups.Where(group => applies(job, group)).Select(group => $"group \"{group.Name}\""));

    private static Func<UpgradeSubject, IEnumerable<string>> InTasks(Func<JobTask, bool> applies) =>
        InJobs(job => TasksOf(job).Where(applies).Select(task => $"task \"{task.Name}\""));

    private static Func<UpgradeSubject, IEnumerable<string>> InTemplates(Func<Template, bool> applies) =>
        InJobs(job => TasksOf(job).SelectMany(task => task.Templates.Where(applies).Select(file => $"task \"{task.Name}\", template \"{file.Destination}\"")));

    private static bool RunsUnnamedRabbit(Job job, TaskGroup group)
    {
        var hasName = JobNames.HasRelay(group) || group.Networks.Any(network => network.Hostname.Length > 0);
        var isRabbit = group.Tasks.Any(task => task.VolumeMounts.Any(mount => mount.Destination.StartsWith("/var/lib/rabbitmq", StringComparison.Ordinal)));
        return isRabbit && !hasName && AppJobs.IsGenerated(job);
    }

    private static string PlaceIn(Job job, string place) => $"job {Output.JobArgument(job.Namespace, job.Id)}, {place}";

    private static IEnumerable<JobTask> TasksOf(Job job) => job.TaskGroups.SelectMany(group => group.Tasks);

    private static IEnumerable<TemplateCall> CallsOf(Template template)
    {
        try
        {
            return GoTemplate.Parse(template.Data, LeftOf(template), template.RightDelimiter.Length > 0 ? template.RightDelimiter : "}}").FindCalls();
        }
        catch (TemplateException)
        {
            // Its task fails with every release.
            return [];
        }
    }

    private static string LeftOf(Template template) => template.LeftDelimiter.Length > 0 ? template.LeftDelimiter : "{{";

    // The values are not read, because they may be secrets.
    private static bool InsertsUnquotedData(Template template)
    {
        if (template.Env != true || !CallsOf(template).Any(call => DataFunctions.Contains(call.Function))) return false;
        return template.Data.Split('\n').Any(line =>
            line.Split('=', 2, StringSplitOptions.TrimEntries) is [not [.., ':'], [not ('"' or '\''), ..] value]
            && value.Contains(LeftOf(template), StringComparison.Ordinal)
            && !JsonFunctions.Any(function => value.Contains(function, StringComparison.Ordinal)));
    }

    private static string ImageOf(JobTask task) => task.Driver is "docker" or "podman" ? task.Config.GetValueOrDefault("image")?.AsString() ?? "" : "";

    private static bool HasLatestTag(string image) => image.Length > 0 && ImageReference.Parse(image).Tag == "latest";

    // A reference in the last part of host/namespace/name can lead to no other namespace.
    private static bool HasReferenceBeforeName(string image) =>
        image.IndexOf("${", StringComparison.Ordinal) is >= 0 and var at && image[..at] is var written
        && (written.Length == 0 || (written.StartsWith("localhost", StringComparison.Ordinal) && written.AsSpan().Count('/') < 2));

    private static IEnumerable<string> FindServicesThatLoseAddresses(UpgradeSubject region) =>
        region.Jobs
            .SelectMany(job => JobNames.ServicesOf(job).Select(offer => (
                Job: job,
                Name: JobNames.Resolve(offer.Service.Name, job, offer),
                Asks: RuleReader.Asks(offer.Service.Meta, offer.Service.Tags, withTags: true))))
            .GroupBy(service => (service.Job.Namespace, service.Name))
            .SelectMany(namesakes => namesakes.Where(service => !service.Asks && namesakes.Any(other => other.Asks && other.Job.Id != service.Job.Id)))
            .Select(service => PlaceIn(service.Job, $"service \"{service.Name}\""));

    private static string Capitalize(string advice) => $"{char.ToUpperInvariant(advice[0])}{advice[1..]}.";

    /// <param name="Until">The last release with the earlier behaviour.</param>
    private sealed record Rule(Release Until, string Change, string Advice, Func<UpgradeSubject, IEnumerable<string>> Find);
}
