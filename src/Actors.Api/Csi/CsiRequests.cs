using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Server.Csi;

namespace Actors.Api.Csi;

internal sealed record CsiVolumesRequest(IReadOnlyList<CsiVolumeSpec?>? Volumes);

/// <summary>A volume as a caller writes it. It is a class, so that no log prints its secrets.</summary>
internal sealed class CsiVolumeSpec
{
    public string? Id { get; init; }

    public string? Name { get; init; }

    public string? Namespace { get; init; }

    public string? PluginId { get; init; }

    public string? ExternalId { get; init; }

    public string? SnapshotId { get; init; }

    public string? CloneId { get; init; }

    public long Capacity { get; init; }

    public long RequestedCapacityMin { get; init; }

    public long RequestedCapacityMax { get; init; }

    public IReadOnlyList<CsiCapability?>? RequestedCapabilities { get; init; }

    public CsiTopologyRequest? RequestedTopologies { get; init; }

    public IReadOnlyList<CsiTopology?>? Topologies { get; init; }

    public CsiMountOptions? MountOptions { get; init; }

    public EquatableMap<string>? Secrets { get; init; }

    public EquatableMap<string>? Parameters { get; init; }

    public EquatableMap<string>? Context { get; init; }

    public CsiVolume ToVolume(string volumeNamespace) => new()
    {
        Namespace = volumeNamespace,
        Id = Id ?? "",
        Name = Name ?? "",
        PluginId = PluginId ?? "",
        ExternalId = ExternalId ?? "",
        SnapshotId = SnapshotId ?? "",
        CloneId = CloneId ?? "",
        CapacityBytes = Math.Max(0, Capacity),
        MinCapacityBytes = RequestedCapacityMin,
        MaxCapacityBytes = RequestedCapacityMax,
        Capabilities = [.. RequestedCapabilities?.Select(Complete) ?? []],
        RequiredTopologies = Complete(RequestedTopologies?.Required),
        PreferredTopologies = Complete(RequestedTopologies?.Preferred),
        Topologies = Complete(Topologies),
        FsType = MountOptions?.FsType ?? "",
        Parameters = Complete(Parameters),
        Context = Complete(Context),
    };

    // Tools send back the placeholder that they have read.
    public CsiSecrets ToSecrets() => new()
    {
        Values = Complete(Secrets),
        MountFlags = [.. MountOptions?.MountFlags.Where(flag => flag is not (null or CsiVolumeService.Redacted)) ?? []],
    };

    /// <summary>Go reads null as an empty map or text.</summary>
    public static EquatableMap<string> Complete(EquatableMap<string>? map) =>
        map?.Select(entry => KeyValuePair.Create(entry.Key, entry.Value ?? "")).ToEquatableMap() ?? EquatableMap<string>.Empty;

    private static CsiCapability Complete(CsiCapability? given) => new(given?.AccessMode ?? "", given?.AttachmentMode ?? "");

    private static EquatableList<CsiTopology> Complete(IReadOnlyList<CsiTopology?>? topologies) =>
        [.. topologies?.Select(topology => new CsiTopology(Complete(topology?.Segments))).Where(topology => !topology.Segments.IsEmpty) ?? []];
}

/// <summary>A snapshot as a caller asks for it. It is a class, so that no log prints its secrets.</summary>
internal sealed class CsiSnapshotSpec
{
    public string? SourceVolumeId { get; init; }

    public string? Name { get; init; }

    public EquatableMap<string>? Secrets { get; init; }

    public EquatableMap<string>? Parameters { get; init; }
}

internal sealed record CsiSnapshotsRequest(IReadOnlyList<CsiSnapshotSpec?>? Snapshots);
