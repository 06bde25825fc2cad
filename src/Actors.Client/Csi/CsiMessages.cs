using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Proto = Actors.Drivers.Plugins.Protocol.Csi;

namespace Actors.Client.Csi;

/// <summary>Translates between the region's records and the messages of plugins.</summary>
internal static class CsiMessages
{
    public static EquatableMap<string> MapOf(IEnumerable<KeyValuePair<string, string>> entries) =>
        EquatableMap.Of([.. entries.Select(entry => (entry.Key, entry.Value))]);

    public static Dictionary<string, string> EntriesOf(EquatableMap<string> map) => new(map);

    public static Proto.Capability CapabilityOf(CsiCapability capability, CsiVolume volume, CsiSecrets secrets)
    {
        var mode = capability.AccessMode switch
        {
            CsiModes.SingleNodeWriter => Proto.AccessMode.SingleNodeWriter,
            CsiModes.SingleNodeReader => Proto.AccessMode.SingleNodeReaderOnly,
            CsiModes.MultiNodeReader => Proto.AccessMode.MultiNodeReaderOnly,
            CsiModes.MultiNodeSingleWriter => Proto.AccessMode.MultiNodeSingleWriter,
            CsiModes.MultiNodeMultiWriter => Proto.AccessMode.MultiNodeMultiWriter,
            _ => Proto.AccessMode.Unknown,
        };
        var written = new Proto.Capability { AccessMode = new Proto.Access { Mode = mode } };
        if (capability.AttachmentMode == VolumeModes.BlockDevice) written.Block = new Proto.Nothing();
        else written.Mount = new Proto.FileSystem { FsType = volume.FsType, MountFlags = { secrets.MountFlags } };
        return written;
    }

    public static Proto.CapacityRange? RangeOf(CsiVolume volume) => volume is { MinCapacityBytes: 0, MaxCapacityBytes: 0 }
        ? null
        : new Proto.CapacityRange { RequiredBytes = volume.MinCapacityBytes, LimitBytes = volume.MaxCapacityBytes };

    public static Proto.CreateVolumeRequest CreationOf(CsiVolume volume, CsiSecrets secrets)
    {
        var request = new Proto.CreateVolumeRequest
        {
            Name = volume.Name,
            CapacityRange = RangeOf(volume),
            VolumeCapabilities = { volume.Capabilities.Select(capability => CapabilityOf(capability, volume, secrets)) },
            Parameters = { EntriesOf(volume.Parameters) },
            Secrets = { EntriesOf(secrets.Values) },
        };
        if (volume.SnapshotId.Length > 0) request.VolumeContentSource = new() { Snapshot = new() { Id = volume.SnapshotId } };
        if (volume.CloneId.Length > 0) request.VolumeContentSource = new() { Volume = new() { Id = volume.CloneId } };
        if (volume.RequiredTopologies.Count + volume.PreferredTopologies.Count == 0) return request;

        request.AccessibilityRequirements = new Proto.TopologyRequirement
        {
            Requisite = { volume.RequiredTopologies.Select(TopologyOf) },
            Preferred = { volume.PreferredTopologies.Select(TopologyOf) },
        };
        return request;
    }

    public static CsiExternalVolume VolumeOf(Proto.ProvidedVolume volume, Proto.VolumeStatus? status = null) => new(volume.VolumeId, volume.CapacityBytes)
    {
        Context = MapOf(volume.VolumeContext),
        Topologies = [.. volume.AccessibleTopology.Select(topology => new CsiTopology(MapOf(topology.Segments)))],
        CloneId = volume.ContentSource?.Volume?.Id ?? "",
        SnapshotId = volume.ContentSource?.Snapshot?.Id ?? "",
        ExternalNodeIds = [.. status?.PublishedNodeIds ?? []],
        IsAbnormal = status?.VolumeCondition?.Abnormal ?? false,
        Status = status?.VolumeCondition?.Message ?? "",
    };

    public static CsiSnapshot SnapshotOf(Proto.ProvidedSnapshot snapshot)
    {
        // Some plugins send milliseconds, which would lie beyond the year 9999.
        var seconds = Math.Clamp(snapshot.CreationTime?.Seconds ?? 0, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        return new CsiSnapshot(snapshot.SnapshotId, snapshot.SourceVolumeId, snapshot.SizeBytes, DateTimeOffset.FromUnixTimeSeconds(seconds), snapshot.ReadyToUse);
    }

    private static Proto.Topology TopologyOf(CsiTopology topology) => new() { Segments = { EntriesOf(topology.Segments) } };
}
