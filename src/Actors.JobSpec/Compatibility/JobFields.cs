using Actors.Contracts.Jobs;
using static Actors.JobSpec.Compatibility.Report;

namespace Actors.JobSpec.Compatibility;

/// <summary>
/// Declares how each field of the job model compares with Nomad, for <c>validate</c>, the import and the manual.
/// A field that nothing reads is not equivalent.
/// </summary>
internal static partial class JobFields
{
    public const string Remove = "remove it, unless Nomad runs the job too";

    private const string NoConsulToken = "`consul` gives tasks no Consul token, and their templates use the node's token";

    private const string PassConsulToken =
        "store a token with `pbm var put`, set `CONSUL_HTTP_TOKEN` from it in a template with `env = true`, and remove the block";

    public static IReadOnlyList<BlockDeclaration> All { get; } = [.. OfJobs(), .. OfGroups(), .. OfTasks(), .. OfServices(), .. OfConnect()];

    private static BlockDeclaration<T> Block<T>(string name) => new(name);

    private static IEnumerable<BlockDeclaration> OfJobs() =>
    [
        Block<Job>("job")
            .Equivalent("Region Namespace ID Name Type Priority Datacenters NodePool Constraints Affinities Spreads TaskGroups Meta")
            .Equivalent("Update Reschedule Migrate Multiregion Periodic ParameterizedJob")

            // The servers write these.
            .Equivalent("Stop ParentID Dispatched DispatchIdempotencyToken Payload Status StatusDescription Stable Version VersionTag")
            .Equivalent("SubmitTime CreateIndex ModifyIndex JobModifyIndex Application SecretRevisions")
            .Different("AllAtOnce", ImportNote, "`all_at_once` places no instance until all of them fit, whereas Nomad starts those that fit")
            .Unsupported("UI", ImportNote, "`ui` is stored, but the web UI does not show it")
            .Unsupported("NomadTokenID", Manual, "`NomadTokenID` is not recorded", "look up who registered a job in the audit log")
            .Unsupported("ConsulToken", Deprecated, "`consul_token` is ignored", "set `client.consul.token` on the nodes")
            .Unsupported("VaultToken", Deprecated, "`vault_token` is ignored", "let tasks log in with their identity")
            .Unsupported("ConsulNamespace", Ignored, "`consul_namespace` has no effect", Remove)
            .When(job => IsNotDefault(job.ConsulNamespace))
            .Unsupported("VaultNamespace", Ignored, "`vault_namespace` has no effect", "set `namespace` in the `vault` blocks"),
        Block<JobVersionTag>("tag").Equivalent("Name Description TaggedTime"),
        Block<PeriodicConfig>("periodic").Equivalent("Enabled Spec Specs SpecType ProhibitOverlap TimeZone"),
        Block<ParameterizedJobConfig>("parameterized").Equivalent("Payload MetaRequired MetaOptional"),
        Block<Multiregion>("multiregion").Equivalent("Strategy Regions Rollout SubmittedAt"),
        Block<MultiregionStrategy>("strategy").Equivalent("MaxParallel OnFailure"),
        Block<MultiregionRegion>("region").Equivalent("Name Count Datacenters NodePool Meta"),
        Block<Constraint>("constraint")
            .Equivalent("RTarget Operand")
            .Unsupported("LTarget", Blocking, "no node has the attribute `consul.version`", "remove the constraint")
            .When(constraint => constraint.LeftTarget == "${attr.consul.version}"),
        Block<Affinity>("affinity").Equivalent("LTarget RTarget Operand Weight"),
        Block<Spread>("spread").Equivalent("Attribute Weight SpreadTarget"),
        Block<SpreadTarget>("target").Equivalent("Value Percent"),
        Block<UpdateStrategy>("update")
            .Equivalent("HealthCheck MinHealthyTime HealthyDeadline ProgressDeadline Canary AutoPromote StaggerIsDefault")
            .Different("Stagger", ImportNote, "`stagger` is the minimum time between two batches of an update")
            .When((update, scope) => scope.Group?.Count > update.MaxParallel && !update.StaggerIsDefault && update.Stagger > update.MinHealthyTime)
            .Different("MaxParallel", Manual, "a failing deployment never replaces more than `max_parallel` healthy allocations")
            .Different("AutoRevert", Manual, "`auto_revert` keeps the count"),
    ];

    private static IEnumerable<BlockDeclaration> OfGroups() =>
    [
        Block<TaskGroup>("group")
            .Equivalent("Name Count Constraints Affinities Spreads Tasks Volumes Networks Services Meta EphemeralDisk Scaling")
            .Equivalent("RestartPolicy ReschedulePolicy Migrate ShutdownDelay MaxRunDuration")

            // Nomad 1.11 ignores the last three. They work as they did before.
            .Equivalent("Disconnect StopAfterClientDisconnect MaxClientDisconnect PreventRescheduleOnLost")
            .Different("Update", ImportNote, "a system job without `update` is updated on all nodes at once, as before Nomad 1.11")
            .When((group, scope) => scope.Job.Type == JobTypes.System && group.Update is null)
            .Different("Consul", Ignored, NoConsulToken, PassConsulToken),
        Block<Consul>("consul")
            .Unsupported("Cluster", Error, "only Consul's `cluster` \"default\" is supported")
            .When(consul => IsNotDefault(consul.Cluster))
            .Unsupported("Namespace", Ignored, "Consul's `namespace` has no effect", Remove)
            .When(consul => IsNotDefault(consul.Namespace))
            .Unsupported("Partition", Ignored, "Consul's `partition` has no effect", Remove)
            .When(consul => IsNotDefault(consul.Partition)),
        Block<RestartPolicy>("restart")
            .Equivalent("Interval Attempts Delay Mode")
            .Different("RenderTemplates", Manual, "every restart renders the templates again, even without `render_templates`"),
        Block<ReschedulePolicy>("reschedule").Equivalent("Attempts Interval Delay DelayFunction MaxDelay Unlimited"),
        Block<MigrateStrategy>("migrate").Equivalent("MaxParallel HealthCheck MinHealthyTime HealthyDeadline"),
        Block<DisconnectStrategy>("disconnect").Equivalent("LostAfter StopOnClientAfter Replace Reconcile"),
        Block<EphemeralDisk>("ephemeral_disk").Equivalent("Sticky Migrate SizeMB"),
        Block<ScalingPolicy>("scaling")
            .Equivalent("Min Max Enabled ID Namespace Target CreateIndex ModifyIndex")
            .Different("Policy", ImportNote, "the servers carry out a scaling `policy` themselves, instead of the Nomad Autoscaler")
            .Unsupported("Type", Error, "a job cannot scale machines", "set `server.machines.pools` in the configuration of the servers")
            .When((scaling, scope) => scaling.Type == "cluster" && scope.Task is null),
        Block<VolumeRequest>("volume").Equivalent("Name Type Source ReadOnly Sticky AccessMode AttachmentMode MountOptions PerAlloc"),
        Block<CsiMountOptions>("mount_options").Equivalent("FSType MountFlags"),
        Block<NetworkResource>("network")
            .Equivalent("Hostname DNS ReservedPorts DynamicPorts CNI")
            .Different("Mode", ImportNote, "with `mode = \"host\"`, a container without `ports` shares the node's network")
            .When((network, scope) => scope.Task is null && GivesNodeNetwork(network, scope.Group!))
            .Unsupported("MBits", Deprecated, "`mbits` has no effect: bandwidth is not scheduled", "remove it")
            .Unsupported("Device", ImportNote, "`device` of a network has no effect")
            .Unsupported("CIDR", ImportNote, "`cidr` of a network has no effect")
            .Unsupported("IP", ImportNote, "`ip` of a network has no effect"),
        Block<Port>("port")
            .Equivalent("Label Value HostNetwork IgnoreCollision")
            .Different("To", Manual, "if a task shares the node's network, `to` reserves that port on the node"),
        Block<DnsConfig>("dns").Equivalent("Servers Searches Options"),
        Block<CniConfig>("cni").Equivalent("Args"),
    ];

    private static bool IsNotDefault(string name) => name is not ("" or "default");

    private static bool GivesNodeNetwork(NetworkResource network, TaskGroup group)
    {
        var hasPorts = network.ReservedPorts.Count + network.DynamicPorts.Count > 0;
        return network.Mode == "host" && hasPorts && group.Tasks.Any(IsContainerWithoutPorts);

        static bool IsContainerWithoutPorts(JobTask task) =>
            task.Driver is "docker" or "podman" && !HasKey(task, "network_mode") && !HasKey(task, "ports") && !HasKey(task, "port_map");
    }
}
