using System.Text.Json.Serialization;
using Actors.Api.Models;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;

namespace Actors.Api.Csi;

/// <summary>A storage plugin in a list. Each of its volumes has these members too.</summary>
internal record CsiPluginStub
{
    [JsonPropertyName("ID")]
    public string Id { get; init; } = "";

    public string Provider { get; init; } = "";

    public bool ControllerRequired { get; init; }

    public int ControllersHealthy { get; init; }

    public int ControllersExpected { get; init; }

    public int NodesHealthy { get; init; }

    public int NodesExpected { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

internal sealed record CsiPluginModel : CsiPluginStub
{
    public CsiPluginModel(CsiPluginStub stub)
        : base(stub)
    {
    }

    public string Version { get; init; } = "";

    /// <summary>The controllers by node ID.</summary>
    public IReadOnlyDictionary<string, CsiInfoModel>? Controllers { get; init; }

    /// <summary>The node services by node ID.</summary>
    public IReadOnlyDictionary<string, CsiInfoModel>? Nodes { get; init; }

    public IReadOnlyList<AllocListStub> Allocations { get; init; } = [];
}

/// <summary>The controller service or the node service of a plugin on one node.</summary>
/// <param name="ControllerInfo">Each capability with <c>Supports</c> before its name; null for a node service.</param>
internal sealed record CsiInfoModel(
    [property: JsonPropertyName("PluginID")] string PluginId,
    [property: JsonPropertyName("AllocID")] string AllocId,
    bool Healthy,
    string HealthDescription,
    DateTimeOffset? UpdateTime,
    string Provider,
    string ProviderVersion,
    bool RequiresControllerPlugin,
    bool RequiresTopologies,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyDictionary<string, bool>? ControllerInfo = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] CsiNodeInfoModel? NodeInfo = null);

internal sealed record CsiNodeInfoModel(
    [property: JsonPropertyName("ID")] string Id,
    long MaxVolumes,
    CsiTopology? AccessibleTopology,
    bool RequiresNodeStageVolume,
    bool SupportsStats,
    bool SupportsExpand,
    bool SupportsCondition);

internal record CsiVolumeStub : CsiPluginStub
{
    public CsiVolumeStub(CsiPluginStub plugin)
        : base(plugin)
    {
    }

    public string Namespace { get; init; } = "";

    public string Name { get; init; } = "";

    [JsonPropertyName("ExternalID")]
    public string ExternalId { get; init; } = "";

    [JsonPropertyName("PluginID")]
    public string PluginId { get; init; } = "";

    public IReadOnlyList<CsiTopology> Topologies { get; init; } = [];

    /// <summary>That of the present use, or "" while the volume is unused.</summary>
    public string AccessMode { get; init; } = "";

    public string AttachmentMode { get; init; } = "";

    public int CurrentReaders { get; init; }

    public int CurrentWriters { get; init; }

    public bool Schedulable { get; init; }

    /// <summary>Not in Nomad: whether it comes from older state, and waits for a person's confirmation.</summary>
    public bool Unconfirmed { get; init; }

    /// <summary>Nomad never sets it either.</summary>
    public DateTimeOffset? ResourceExhausted { get; init; }

    public long CreateTime { get; init; }

    public long ModifyTime { get; init; }
}

internal sealed record CsiVolumeModel : CsiVolumeStub
{
    public CsiVolumeModel(CsiVolumeStub stub)
        : base(stub)
    {
    }

    public string ProviderVersion { get; init; } = "";

    public CsiTopologyRequest? RequestedTopologies { get; init; }

    public CsiMountOptions? MountOptions { get; init; }

    /// <summary>Always null.</summary>
    public IReadOnlyDictionary<string, string>? Secrets { get; init; }

    public IReadOnlyDictionary<string, string>? Parameters { get; init; }

    public IReadOnlyDictionary<string, string>? Context { get; init; }

    public long Capacity { get; init; }

    public long RequestedCapacityMin { get; init; }

    public long RequestedCapacityMax { get; init; }

    public IReadOnlyList<CsiCapability> RequestedCapabilities { get; init; } = [];

    [JsonPropertyName("CloneID")]
    public string CloneId { get; init; } = "";

    [JsonPropertyName("SnapshotID")]
    public string SnapshotId { get; init; } = "";

    /// <summary>The keys are IDs of allocations, and the values are null.</summary>
    public IReadOnlyDictionary<string, string?>? ReadAllocs { get; init; }

    /// <inheritdoc cref="ReadAllocs"/>
    public IReadOnlyDictionary<string, string?>? WriteAllocs { get; init; }

    public IReadOnlyList<AllocListStub> Allocations { get; init; } = [];

    /// <summary>Nomad does not have this member.</summary>
    public IReadOnlyList<CsiAttachmentModel> Attachments { get; init; } = [];
}

/// <param name="Description">Why the node has the volume, and what a person can do if it is stuck.</param>
internal sealed record CsiAttachmentModel([property: JsonPropertyName("NodeID")] string NodeId, CsiAttachmentState State, string Description);

internal sealed record CsiTopologyRequest(IReadOnlyList<CsiTopology?>? Required, IReadOnlyList<CsiTopology?>? Preferred);

internal sealed record CsiVolumesResponse(IReadOnlyList<CsiVolumeModel> Volumes, string Warnings = "");

internal sealed record CsiExternalVolumeModel(
    [property: JsonPropertyName("ExternalID")] string ExternalId,
    long CapacityBytes,
    IReadOnlyDictionary<string, string> VolumeContext,
    [property: JsonPropertyName("CloneID")] string CloneId,
    [property: JsonPropertyName("SnapshotID")] string SnapshotId,
    [property: JsonPropertyName("PublishedExternalNodeIDs")] IReadOnlyList<string> PublishedExternalNodeIds,
    bool IsAbnormal,
    string Status)
{
    public static CsiExternalVolumeModel Of(CsiExternalVolume volume) =>
        new(volume.ExternalId, volume.CapacityBytes, volume.Context, volume.CloneId, volume.SnapshotId, volume.ExternalNodeIds, volume.IsAbnormal, volume.Status);
}

internal sealed record CsiExternalVolumesResponse(IReadOnlyList<CsiExternalVolumeModel> Volumes, string NextToken);

/// <param name="CreateTime">In seconds since 1970.</param>
internal sealed record CsiSnapshotModel(
    [property: JsonPropertyName("ID")] string Id,
    [property: JsonPropertyName("ExternalSourceVolumeID")] string ExternalSourceVolumeId,
    long SizeBytes,
    long CreateTime,
    bool IsReady)
{
    public static CsiSnapshotModel Of(CsiSnapshot snapshot) =>
        new(snapshot.Id, snapshot.ExternalVolumeId, snapshot.SizeBytes, Math.Max(0, snapshot.CreateTime.ToUnixTimeSeconds()), snapshot.IsReady);
}

internal sealed record CsiSnapshotsResponse(IReadOnlyList<CsiSnapshotModel> Snapshots, string NextToken = "");
