using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What follows from the region's state for a host volume: how it is, and who uses it.</summary>
public static class HostVolumes
{
    /// <summary>Its node does not show it (yet).</summary>
    public const string Pending = "pending";

    /// <summary>Its node shows it.</summary>
    public const string Ready = "ready";

    /// <summary>Its node is down or gone, or does not find its directory.</summary>
    public const string Unavailable = "unavailable";

    /// <summary>How a volume is: one of Nomad's words.</summary>
    public static string StatusOf(this RegionState region, HostVolume volume) => NodeOf(region, volume) switch
    {
        null or { Status: NodeStatus.Down or NodeStatus.Disconnected } => Unavailable,
        var node when ShownBy(node, volume) is { IsSealed: false } shown && shown.Generation == volume.Generation => Ready,
        var node when LacksDirectory(node, volume) => Unavailable,
        _ => Pending,
    };

    /// <summary>The state as it would be if volumes were so. Plans try their later steps on it.</summary>
    public static RegionState Assuming(this RegionState region, IEnumerable<HostVolume> volumes, DateTimeOffset now)
    {
        var changed = new VolumeDataChanged([.. volumes], "", now);
        if (changed.Volumes.IsEmpty) return region;
        var owner = PersistenceIds.OwnerOf(changed);
        return region.Apply([new LogEntry(region.Index + 1, owner, region.PositionOf(owner).SequenceNr + 1, changed)], out _);
    }

    public static HostVolume? FindVolume(this RegionState region, string id) => region.Operator.HostVolumes.GetValueOrDefault(id);

    /// <summary>What a node has of a volume, in whatever generation; null: nothing.</summary>
    public static HostVolumeInfo? ShownBy(Node node, HostVolume volume) =>
        node.HostVolumes.TryGetValue(volume.Name, out var shown) && shown.Id == volume.Id ? shown : null;

    public static bool LacksDirectory(Node node, HostVolume volume) => NodeKeys.MissingVolumes.Read(node.Attributes).Contains(volume.Id);

    /// <summary>Whether a node has the present data of a volume. One that was away shows what was deleted or restored elsewhere meanwhile.</summary>
    public static bool IsCurrent(this RegionState region, Node node, HostVolumeInfo shown)
    {
        if (shown.Id is null) return true;
        return region.Operator.HostVolumes.TryGetValue(shown.Id, out var volume)
            ? volume.Generation == shown.Generation && volume.NodeId == node.Id.ToString()
            : !region.Operator.LeftVolumes.Contains(shown.Id);
    }

    /// <summary>A node as the scheduler sees it: without the volumes on which no allocation may start, and the room of standbys.</summary>
    public static Node WithUsableVolumes(this RegionState region, Node whole)
    {
        var node = region.WithoutStandbyRoom(whole);
        if (node.HostVolumes.Count == 0 || node.HostVolumes.Values.All(IsUsable)) return node;
        return node with { HostVolumes = node.HostVolumes.Where(volume => IsUsable(volume.Value)).ToDictionary() };

        bool IsUsable(HostVolumeInfo shown) => !shown.IsSealed && region.IsCurrent(node, shown) && !IsClosed(region.FindVolume(shown.Id ?? "")?.Data);

        static bool IsClosed(VolumeData? data) => data is not null && (data.Operation.ExcludesWriters() || data.LaterGeneration > 0);
    }

    public static IEnumerable<HostVolume> VolumesOn(this RegionState region, NodeId node)
    {
        var id = node.ToString();
        return region.Operator.HostVolumes.Values.Where(volume => volume.NodeId == id);
    }

    /// <summary>The name of a volume's node, or the beginning of its ID if it was removed.</summary>
    public static string NodeNameOf(this RegionState region, HostVolume volume) => region.NodeOf(volume)?.Name ?? NodeId.Parse(volume.NodeId).Short;

    /// <summary>The allocations that use a volume, or may still.</summary>
    public static IEnumerable<Allocation> ClaimsOf(this RegionState region, HostVolume volume) =>
        NodeId.TryParse(volume.NodeId, out var node) ? region.ClaimsOf(volume, node) : [];

    /// <summary>The same for what a node has of the volume, in whatever generation.</summary>
    public static IEnumerable<Allocation> ClaimsOf(this RegionState region, HostVolume volume, NodeId node) =>
        region.AllocationsOfNode(node).Where(a => !a.ClientTerminal && a.JobId.Namespace == volume.Namespace && Uses(region, a, volume.Name));

    /// <summary>The jobs whose images a node needs for its work on volumes: those that come with a move, and those whose files it opens.</summary>
    public static IEnumerable<Job> JobsWorkedFor(this RegionState region, NodeId node) =>
        from volume in region.Operator.HostVolumes.Values
        let operation = volume.Data?.Operation
        let works = operation is { Kind: VolumeOperationKind.Move or VolumeOperationKind.Upgrade } or { Replay: not null }
            && operation.NodeId == node.ToString()
        where works || volume.Data?.Standby?.Place?.NodeId == node.ToString()
        let source = works ? operation!.SourceId : null
        from user in region.UsersOf(region.Operator.HostVolumes.GetValueOrDefault(source ?? volume.Id, volume))
        select user.Job;

    /// <summary>A volume's node, or null when there is none any more.</summary>
    public static Node? NodeOf(this RegionState region, HostVolume volume) => NodeId.TryParse(volume.NodeId, out var node) ? region.FindNode(node) : null;

    /// <summary>The ids of volumes that a node shows or keeps a copy of, and that were deleted without it.</summary>
    /// <param name="node">The node, as it says it is.</param>
    public static IEnumerable<string> LeftVolumesOf(this RegionState region, Node node)
    {
        var kept = (node.VolumeCopies ?? []).Where(copy => copy.IsKept).Select(copy => copy.VolumeId);
        return node.HostVolumes.Values.Select(v => v.Id).OfType<string>().Union(kept).Where(region.Operator.LeftVolumes.Contains);
    }

    private static bool Uses(RegionState region, Allocation allocation, string volume) =>
        region.RequestsOf(allocation).Any(request => request.IsHost() && request.SourceFor(allocation.NameIndex) == volume);
}
