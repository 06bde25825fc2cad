using System.Collections.Frozen;

namespace Actors.State.Access;

/// <summary>The kinds of things that rules are about, by their names in policies.</summary>
public static class AccessKinds
{
    public const string Namespace = "namespace";
    public const string NodePool = "node_pool";
    public const string HostVolume = "host_volume";
    public const string Agent = "agent";
    public const string Node = "node";
    public const string Operator = "operator";
    public const string Quota = "quota";
    public const string Plugin = "plugin";

    /// <summary>Variables: their rules are written within those of namespaces.</summary>
    public const string Variable = "variables";
}

/// <summary>Nomad's capabilities, and the levels that stand for several of them.</summary>
public static class Capabilities
{
    /// <summary>Removes all other capabilities for the same name.</summary>
    public const string Deny = "deny";

    public const string Read = "read";
    public const string Write = "write";
    public const string List = "list";
    public const string Delete = "delete";
    public const string Destroy = "destroy";

    public const string ListJobs = "list-jobs";
    public const string ParseJob = "parse-job";
    public const string ReadJob = "read-job";
    public const string SubmitJob = "submit-job";
    public const string RegisterJob = "register-job";
    public const string RevertJob = "revert-job";
    public const string DeregisterJob = "deregister-job";
    public const string PurgeJob = "purge-job";
    public const string EvaluateJob = "evaluate-job";
    public const string PlanJob = "plan-job";
    public const string TagJobVersion = "tag-job-version";
    public const string StableJob = "stable-job";
    public const string DispatchJob = "dispatch-job";
    public const string ForcePeriodicJob = "force-periodic-job";
    public const string ScaleJob = "scale-job";
    public const string ReadJobScaling = "read-job-scaling";
    public const string ListScalingPolicies = "list-scaling-policies";
    public const string ReadScalingPolicy = "read-scaling-policy";
    public const string SubmitRecommendation = "submit-recommendation";
    public const string ReadLogs = "read-logs";
    public const string ReadFs = "read-fs";
    public const string AllocExec = "alloc-exec";
    public const string AllocNodeExec = "alloc-node-exec";
    public const string AllocForward = "alloc-forward";
    public const string AllocLifecycle = "alloc-lifecycle";
    public const string GcAllocation = "gc-allocation";
    public const string FailDeployment = "fail-deployment";
    public const string PauseDeployment = "pause-deployment";
    public const string PromoteDeployment = "promote-deployment";
    public const string SetAllocHealthDeployment = "set-alloc-health-deployment";
    public const string DeleteServiceRegistration = "delete-service-registration";
    public const string HostVolumeRead = "host-volume-read";
    public const string HostVolumeCreate = "host-volume-create";
    public const string HostVolumeRegister = "host-volume-register";
    public const string HostVolumeWrite = "host-volume-write";
    public const string HostVolumeDelete = "host-volume-delete";
    public const string CsiListVolume = "csi-list-volume";
    public const string CsiReadVolume = "csi-read-volume";
    public const string CsiMountVolume = "csi-mount-volume";
    public const string CsiWriteVolume = "csi-write-volume";
    public const string CsiRegisterPlugin = "csi-register-plugin";
    public const string MountReadOnly = "mount-readonly";
    public const string MountReadWrite = "mount-readwrite";

    private static readonly string[] ReadNamespace =
        [ListJobs, ParseJob, ReadJob, CsiListVolume, CsiReadVolume, ReadJobScaling, ListScalingPolicies, ReadScalingPolicy, HostVolumeRead];

    private static readonly string[] WriteNamespace =
        [.. ReadNamespace, ScaleJob, SubmitJob, DispatchJob, ReadLogs, ReadFs, AllocExec, AllocLifecycle, CsiMountVolume, CsiWriteVolume, SubmitRecommendation, HostVolumeCreate];

    private static readonly string[] ReadOperator = [Read, "license-read", "keyring-read"];

    private static readonly FrozenDictionary<(string Kind, string Level), string[]> Levels = new Dictionary<(string, string), string[]>
    {
        [(AccessKinds.Namespace, Read)] = ReadNamespace,
        [(AccessKinds.Namespace, Write)] = WriteNamespace,
        [(AccessKinds.Namespace, "scale")] = [ListScalingPolicies, ReadScalingPolicy, ReadJobScaling, ScaleJob, ReadJob, SubmitRecommendation],
        [(AccessKinds.NodePool, Read)] = [Read],
        [(AccessKinds.NodePool, Write)] = [Read, Write, Delete],
        [(AccessKinds.HostVolume, Read)] = [MountReadOnly],
        [(AccessKinds.HostVolume, Write)] = [MountReadOnly, MountReadWrite],
        [(AccessKinds.Operator, Read)] = ReadOperator,
        [(AccessKinds.Operator, Write)] = [.. ReadOperator, Write, "snapshot-save", "keyring-rotate", "keyring-delete"],
        [(AccessKinds.Agent, Read)] = [Read],
        [(AccessKinds.Agent, Write)] = [Read, Write],
        [(AccessKinds.Node, Read)] = [Read],
        [(AccessKinds.Node, Write)] = [Read, Write],
        [(AccessKinds.Quota, Read)] = [Read],
        [(AccessKinds.Quota, Write)] = [Read, Write],
        [(AccessKinds.Plugin, List)] = [List],
        [(AccessKinds.Plugin, Read)] = [List, Read],

        // Nomad accepts this level and grants nothing for it.
        [(AccessKinds.Plugin, Write)] = [],
    }.ToFrozenDictionary();

    private static readonly FrozenDictionary<string, string[]> Single = new Dictionary<string, string[]>
    {
        [AccessKinds.Namespace] =
        [
            .. WriteNamespace, AllocNodeExec, CsiRegisterPlugin, "sentinel-override", HostVolumeRegister, HostVolumeWrite, HostVolumeDelete,
            RegisterJob, RevertJob, DeregisterJob, PurgeJob, EvaluateJob, PlanJob, TagJobVersion, StableJob,
            FailDeployment, PauseDeployment, PromoteDeployment, "unblock-deployment", "cancel-deployment", SetAllocHealthDeployment,
            GcAllocation, "pause-allocation", ForcePeriodicJob, DeleteServiceRegistration, AllocForward, Deny,
        ],
        [AccessKinds.Variable] = [List, Read, Write, Destroy, Deny],
        [AccessKinds.NodePool] = [Read, Write, Delete, Deny],
        [AccessKinds.HostVolume] = [MountReadOnly, MountReadWrite, Deny],
        [AccessKinds.Operator] = ["snapshot-save", "license-read", "keyring-read", "keyring-rotate", "keyring-delete", Deny],
    }.ToFrozenDictionary();

    private static readonly FrozenDictionary<string, string[]> Implied = new Dictionary<string, string[]>
    {
        [HostVolumeWrite] = [HostVolumeRegister, HostVolumeCreate, HostVolumeDelete, HostVolumeRead],
        [HostVolumeRegister] = [HostVolumeCreate, HostVolumeRead],
        [HostVolumeCreate] = [HostVolumeRead],
    }.ToFrozenDictionary();

    /// <summary>Each of these allows listing the CSI volumes of a namespace.</summary>
    public static IReadOnlyList<string> CsiListers { get; } = [CsiListVolume, CsiReadVolume, CsiMountVolume, ListJobs];

    /// <summary>Each of these allows reading a CSI volume.</summary>
    public static IReadOnlyList<string> CsiReaders { get; } = [CsiReadVolume, CsiMountVolume, ReadJob];

    /// <summary>The kinds that a policy can have rules for.</summary>
    public static IReadOnlyList<string> Kinds { get; } =
        [AccessKinds.Namespace, AccessKinds.NodePool, AccessKinds.HostVolume, AccessKinds.Agent, AccessKinds.Node, AccessKinds.Operator, AccessKinds.Quota, AccessKinds.Plugin];

    /// <summary>The levels of a kind, without <c>deny</c>, which all kinds have.</summary>
    public static IEnumerable<string> LevelsOf(string kind) => Levels.Keys.Where(key => key.Kind == kind).Select(key => key.Level);

    /// <summary>The capabilities that rules of a kind may name.</summary>
    public static IReadOnlyList<string> Of(string kind) => Single.GetValueOrDefault(kind) ?? [];

    /// <summary>Everything that a rule grants. <see cref="Deny"/> stands alone.</summary>
    public static IReadOnlySet<string> Granted(string kind, string level, IEnumerable<string> capabilities)
    {
        var all = new HashSet<string>(capabilities, StringComparer.Ordinal);
        if (level == Deny || all.Contains(Deny)) return new HashSet<string> { Deny };
        all.UnionWith(Levels.GetValueOrDefault((kind, level)) ?? []);
        all.UnionWith(all.SelectMany(capability => Implied.GetValueOrDefault(capability) ?? []).ToList());
        if (kind == AccessKinds.Variable && all.Contains(Read)) all.Add(List);
        return all;
    }

    /// <summary>The levels of a kind that contain a capability, the one that grants least first.</summary>
    public static IEnumerable<string> LevelsWith(string kind, string capability) =>
        Levels.Where(level => level.Key.Kind == kind && level.Value.Contains(capability)).OrderBy(level => level.Value.Length).Select(level => level.Key.Level);
}
