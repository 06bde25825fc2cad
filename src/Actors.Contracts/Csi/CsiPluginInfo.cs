using Actors.Contracts.Collections;

namespace Actors.Contracts.Csi;

/// <summary>A task with <c>csi_plugin</c>, as its node sees it. A monolith has both <see cref="Node"/> and <see cref="Controller"/>.</summary>
public sealed record CsiPluginInfo
{
    /// <summary>The ID in the task's <c>csi_plugin</c> block.</summary>
    public required string PluginId { get; init; }

    /// <summary>The task's allocation.</summary>
    public required AllocationId AllocationId { get; init; }

    /// <summary>Whether it answers probes, and has reported its capabilities.</summary>
    public bool IsHealthy { get; init; }

    /// <summary>"healthy", or the reason why it is not.</summary>
    public string HealthDescription { get; init; } = "";

    /// <summary>When its health last changed.</summary>
    public DateTimeOffset UpdateTime { get; init; }

    /// <summary>The driver's own name, such as <c>ebs.csi.aws.com</c>.</summary>
    public string Provider { get; init; } = "";

    /// <summary>The driver's version.</summary>
    public string ProviderVersion { get; init; } = "";

    /// <summary>Whether the driver has a controller service.</summary>
    public bool RequiresController { get; init; }

    /// <summary>Whether its volumes can be used only in certain places.</summary>
    public bool RequiresTopologies { get; init; }

    /// <summary>Its node service, or null if the task is only a controller.</summary>
    public CsiNodeInfo? Node { get; init; }

    /// <summary>What its controller service can do, or null if the task has none.</summary>
    public CsiControllerFeatures? Controller { get; init; }
}

/// <summary>The node service of a plugin.</summary>
/// <param name="Id">The plugin's ID of the node.</param>
/// <param name="MaxVolumes">The number of volumes that the node can have, or 0 for no limit.</param>
/// <param name="Topology">The place of the node.</param>
/// <param name="Features">What the service can do.</param>
public sealed record CsiNodeInfo(string Id, long MaxVolumes, EquatableMap<string> Topology, CsiNodeFeatures Features);

/// <summary>The capabilities of a node service. Each is the bit with the number that the specification gives it.</summary>
[Flags]
public enum CsiNodeFeatures
{
    /// <summary>It only publishes volumes.</summary>
    None = 0,

    /// <summary>A volume is staged before it is published.</summary>
    Stage = 1 << 1,

    /// <summary>It reports the usage of volumes.</summary>
    Stats = 1 << 2,

    /// <summary>It grows file systems.</summary>
    Expand = 1 << 3,

    /// <summary>It reports the health of volumes.</summary>
    Condition = 1 << 4,
}

/// <summary>The capabilities of a controller service. Each is the bit with the number that the specification gives it.</summary>
[Flags]
public enum CsiControllerFeatures
{
    /// <summary>It only validates volumes.</summary>
    None = 0,

    /// <summary>It creates and deletes volumes.</summary>
    CreateDelete = 1 << 1,

    /// <summary>It attaches volumes to nodes.</summary>
    AttachDetach = 1 << 2,

    /// <summary>It lists volumes.</summary>
    ListVolumes = 1 << 3,

    /// <summary>It reports the provider's free space.</summary>
    GetCapacity = 1 << 4,

    /// <summary>It creates and deletes snapshots.</summary>
    CreateDeleteSnapshot = 1 << 5,

    /// <summary>It lists snapshots.</summary>
    ListSnapshots = 1 << 6,

    /// <summary>It clones volumes.</summary>
    Clone = 1 << 7,

    /// <summary>It attaches volumes for reading only.</summary>
    ReadOnlyAttach = 1 << 8,

    /// <summary>It grows volumes.</summary>
    Expand = 1 << 9,

    /// <summary>Its list of volumes names their nodes.</summary>
    ListVolumesAttachedNodes = 1 << 10,

    /// <summary>It reports the health of volumes.</summary>
    Condition = 1 << 11,

    /// <summary>It describes single volumes.</summary>
    Get = 1 << 12,
}
