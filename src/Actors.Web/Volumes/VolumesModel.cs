using Actors.Contracts;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Volumes;
using Actors.Web.Access;
using Actors.Web.Parts;

namespace Actors.Web.Volumes;

/// <summary>The volumes of the region.</summary>
/// <param name="Rows">Its host volumes.</param>
public sealed record VolumesModel(IReadOnlyList<VolumeRow> Rows)
{
    public IReadOnlyList<CsiVolumeRow> Csi { get; private init; } = [];

    public static VolumesModel Of(RegionState state, PageAccess may, bool hasTarget, DateTimeOffset now) => new(
    [
        // Dynamic volumes, and volumes from the configuration of nodes.
        .. state.Operator.HostVolumes.Values.Where(v => may.SeesVolumes(v.Namespace)).Select(v => RowOf(state, v, hasTarget, now)),
        .. (may.SeesNodes ? state.Nodes.ToArray() : []).SelectMany(n => n.HostVolumes.Where(v => v.Value.Id is null && (v.Value.Namespace is not { Length: > 0 } home || may.SeesVolumes(home))).Select(v => new VolumeRow($"{n.Id}-{v.Key}", v.Key, v.Value.Namespace ?? "", HostVolumes.Ready, n.Id, n.Name, v.Value.Path, null))),
    ])
    {
        Csi = CsiVolumeRow.Of(state, may, state.Operator.CsiVolumes.Values),
    };

    private static VolumeRow RowOf(RegionState state, HostVolume volume, bool hasTarget, DateTimeOffset now)
    {
        var node = state.NodeOf(volume);
        var claims = state.ClaimsOf(volume).ToList();
        return new VolumeRow(volume.Id, volume.Name, volume.Namespace, state.StatusOf(volume), node?.Id, node?.Name ?? "", volume.HostPath, claims.Count)
        {
            Job = claims.FirstOrDefault()?.JobId,
            Backup = VolumeFact.OfBackups(volume, hasTarget, now),
            Standby = VolumeFact.OfStandby(state, volume, now),
            Remarks = [.. VolumeRemark.Of(state, volume, hasTarget, now)],
        };
    }
}

/// <param name="Users">The number of allocations that use the volume; null if unknown.</param>
public sealed record VolumeRow(string Id, string Name, string Namespace, string Status, NodeId? Node, string NodeName, string Path, int? Users)
{
    /// <summary>A job that runs on the volume, or null.</summary>
    public JobId? Job { get; init; }

    public VolumeFact Backup { get; init; } = new("Off", Tone.Done);

    public VolumeFact Standby { get; init; } = new("None", Tone.Done);

    public IReadOnlyList<VolumeRemark> Remarks { get; init; } = [];

    public Tone Tone => ToneOf(Status);

    public static Tone ToneOf(string status) => status switch
    {
        HostVolumes.Ready => Tone.Ok,
        HostVolumes.Pending => Tone.Wait,
        _ => Tone.Bad,
    };
}
