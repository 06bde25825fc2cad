using System.Text.RegularExpressions;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>The blocks of a job that have a <c>meta</c>.</summary>
[Flags]
internal enum MetaPlaces
{
    Job = 1,
    Group = 2,
    Task = 4,
    Service = 8,
}

/// <summary>The values that a key accepts, with their description for warnings and the reference.</summary>
internal sealed record MetaValues(string Expected, Func<string, bool> Accepts)
{
    public static MetaValues Boolean { get; } = OneOf("true", "false");

    /// <summary>Every text is accepted, or another rule checks it.</summary>
    public static MetaValues Any(string expected) => new(expected, _ => true);

    public static MetaValues OneOf(params string[] words)
    {
        var quoted = Array.ConvertAll(words, word => $"\"{word}\"");
        return new MetaValues(words.Length == 1 ? quoted[0] : $"{string.Join(", ", quoted[..^1])} or {quoted[^1]}", words.Contains);
    }
}

/// <summary>A key with its meaning for the reference. The meaning is null for a key that only Actors and its tools write.</summary>
internal sealed record MetaKey(string Name, MetaPlaces Places, MetaValues Values, string? Meaning);

/// <summary>Every key in the <c>meta</c> of a job, group, task or service that Actors reads. The validator and the reference use this list.</summary>
internal static partial class MetaKeys
{
    public const string AppHostResource = "apphost_resource";
    public const string AwaitsData = "awaits_data";
    public const string Hostnames = "hostnames";
    public const string HostnamesInstance = "hostnames_instance";
    public const string ImageVolumes = "image_volumes";
    public const string KeepMigrations = "keep_migrations";
    public const string LeaveVolumes = "leave_volumes";
    public const string ManagedHeap = "managed_heap";
    public const string Migrations = "migrations";
    public const string MigrationsInVolume = "migrations_in_volume";
    public const string PackName = "pack.name";
    public const string PortClosed = "port_closed";
    public const string PulledFor = "pulled_for";
    public const string Regions = "regions";
    public const string ReplacedRepository = "replaced_repository";
    public const string Repository = "source_repository";
    public const string SecretsVersion = "secrets_version";

    private const MetaPlaces Job = MetaPlaces.Job;
    private const MetaPlaces Group = MetaPlaces.Group;
    private const MetaPlaces Task = MetaPlaces.Task;
    private const MetaPlaces Service = MetaPlaces.Service;

    private static readonly MetaValues Names = MetaValues.Any("names, separated by commas");
    private static readonly MetaValues Paths = MetaValues.Any("paths, separated by colons");

    /// <summary>The keys of a service that configure the ingress, which checks their values.</summary>
    public static IReadOnlyList<string> OfIngress { get; } =
    [
        "ingress", "ingress_redirect", "ingress_port", "ingress_strip", "ingress_host", "ingress_sticky", "ingress_weight", "ingress_protocol",
        "ingress_port_scope", "ingress_forwarded_for", "ingress_timeout", "ingress_drain", "ingress_allow", "ingress_auth",
    ];

    public static IReadOnlyList<MetaKey> All { get; } =
    [
        new(LeaveVolumes, Job, Names, "[Volumes](volumes.md) that this version may stop using"),
        new(KeepMigrations, Job, Names, "Breaking [migrations](releases.md) that the database keeps although this version lacks them"),
        new(GroupOrder.MetaKey, Job | Group, Names,
            "Groups and services that [start first](jobs.md#start-order), or steps that [complete first](batch.md#workflows)"),
        new(JobMeta.MaxActiveRuns, Job, new("a whole number above 0", text => Reads(JobMeta.MaxActiveRuns, text)),
            "How many [runs](batch.md#limit-active-runs) of a periodic or parameterized job may be active"),
        new(JobMeta.Rebalance, Job | Group, MetaValues.Boolean, "Whether instances [spread out again](rebalancing.md) by themselves"),
        new(VolumeWriters.MetaKey, Group, MetaValues.Boolean with { Accepts = text => bool.TryParse(text, out _) },
            "Whether only one instance may write to the group's volumes"),
        new(GroupMeta.IsCompose, Group, MetaValues.Boolean, "Enables the hostnames, restarts and stop times of [Compose](compose-reference.md)"),
        new(GroupMeta.ImageCheck, Group, MetaValues.Any("a task's name"), "The task whose `HEALTHCHECK` counts"),
        new(TaskMeta.SourceKey, Task, MetaValues.Any("a path"), "What `pbm up` [builds](build-reference.md) for the task"),
        new(TaskMeta.ContinuousBackup, Task, MetaValues.Boolean, "Archives PostgreSQL's WAL for [point-in-time recovery](point-in-time-recovery.md)"),
        new(TaskMeta.Standby, Task, MetaValues.Boolean, "Keeps a [PostgreSQL standby](availability.md#postgresql-standby)"),
        new(TaskMeta.VolumeStandby, Task, new("a duration such as \"1m\", or \"false\"", text => text == "false" || Reads(TaskMeta.VolumeStandby, text)),
            "Keeps a [standby](availability.md) of the group's volumes. A failover may lose the changes of this time."),
        new(TaskMeta.Completion, Task, MetaValues.OneOf("allowed", "required"),
            "With `allowed`, exit code 0 ends the task. With `required`, it is healthy only then."),
        new(TaskMeta.UnhealthyRestarts, Task, new("a whole number", text => Reads(TaskMeta.UnhealthyRestarts, text)), "Number of crashes that fail a deployment"),
        new(TaskMeta.InstanceVolumes, Task, Paths, "Folders that last as long as the allocation"),
        new(TaskMeta.Disposable, Task, Paths, "Files and folders outside volumes that may be lost"),
        new(TaskMeta.Seed(0), Task, MetaValues.OneOf(TaskMeta.FromImage, TaskMeta.Merge, TaskMeta.Once, TaskMeta.Update),
            "What fills the first mounted volume. Further mounts count up from 0."),
        new(NodeTools.CopiedPaths(0), Task, Paths, "Files and folders of the image that fill the first volume if it is empty"),
        new(TaskMeta.Subpath(0), Task, MetaValues.Any("a path"), "The part of the first volume that is mounted"),
        new(GpuMeta.Memory, Task, new("a size such as \"4 GiB\", or \"0\"", text => Reads(GpuMeta.Memory, text)),
            "Shares the task's [GPUs](devices.md#share-a-gpu), and reserves this much of each"),
        new(GpuMeta.TakesAll, Task, MetaValues.OneOf("all"), "Gives the task every matching GPU of its node that has room"),
        new(GpuMeta.Capabilities, Task, Names, "What Docker mounts for NVIDIA GPUs, such as `gpu,compute,video`"),
        new(ManagedHeap, Task, MetaValues.Boolean, "Whether the task sizes its heap by its limit, so that [right-sizing](sizing.md) never lowers it"),
        new(Hostnames, Service, Names, "[Internal hostnames](ingress-reference.md#internal-hostnames)"),
        new(Regions, Service, MetaValues.OneOf("all"), "Shares the service with [other regions](regions.md)"),
        .. OfIngress.Select(name => new MetaKey(name, Service, MetaValues.Any("any text"), "See the [ingress](ingress-reference.md)")),
        .. Generated(Job, PackName, Repository, ReplacedRepository),
        .. Generated(Group, AppHostResource, AwaitsData),
        .. Generated(Task, ImageVolumes, Migrations, MigrationsInVolume, PulledFor, SecretsVersion),
        .. Generated(Task, GpuMeta.Driver, GpuMeta.Options),
        .. Generated(Service, HostnamesInstance, PortClosed),
    ];

    /// <summary>The <c>meta</c> of a job without the keys that only describe its registration. They make no new version, and restart no task.</summary>
    public static EquatableMap<string> WithoutRegistration(EquatableMap<string> meta) =>
        meta.Remove(KeepMigrations).Remove(Repository).Remove(ReplacedRepository);

    /// <summary>Replaces the number in the key of a volume mount by 0, as in <see cref="All"/>.</summary>
    public static string WithFirstMount(string name) => MountNumber().Replace(name, "0");

    private static bool Reads<T>(TypedKey<T?> key, string text) where T : struct => key.Read(EquatableMap.Of((key.Name, text))) is not null;

    private static IEnumerable<MetaKey> Generated(MetaPlaces place, params string[] names) =>
        names.Select(name => new MetaKey(name, place, MetaValues.Any("any text"), Meaning: null));

    [GeneratedRegex("(?<=^volume_mount_)[0-9]+(?=_)")]
    private static partial Regex MountNumber();
}
