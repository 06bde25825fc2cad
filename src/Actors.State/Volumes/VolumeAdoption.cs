using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>Finds the volumes that nodes have and the region does not know, as after a restore of older state.</summary>
public static class VolumeAdoption
{
    /// <summary>A record for each of them, the latest generation first.</summary>
    public static IEnumerable<HostVolume> Unrecorded(RegionState region) =>
        from node in region.Nodes
        where node is { Status: NodeStatus.Ready, HostVolumes.Count: > 0 }
        from entry in node.HostVolumes
        where entry.Value.Id is { } id && !region.Operator.HostVolumes.ContainsKey(id)
            && Guid.TryParseExact(id, "D", out _) && !region.Operator.LeftVolumes.Contains(id)
        orderby entry.Value.Generation descending
        select RecordOf(node, entry.Key, entry.Value);

    /// <summary>Why a person must look at an adopted volume; null: nothing is wrong.</summary>
    internal static string? Problem(RegionState region, HostVolume volume)
    {
        if (region.Operator.FindNamespace(volume.Namespace) is null)
            return $"Volume {volume.Name} belongs to namespace {volume.Namespace}, which does not exist. Create it: pbm namespace apply {volume.Namespace}";
        if (volume.Data is not { IsAdopted: true, Owners.Count: 0 } || region.ClaimsOf(volume).Any()) return null;

        var used = region.Operator.HostVolumes.Values
            .FirstOrDefault(other => other.Name == volume.Name && other.Namespace == volume.Namespace && other.Data is { Owners.Count: > 0 });
        return used is null
            ? null
            : $"Node {region.NodeNameOf(volume)} has a volume {volume.Name} ({volume.Id}) that the restored state did not know. Jobs use another one of "
                + $"that name on node {region.NodeNameOf(used)} ({used.Id}). Compare them with pbm volume export, and delete the one that you do not need";
    }

    private static HostVolume RecordOf(Node node, string name, HostVolumeInfo shown)
    {
        var isManaged = Path.GetFileName(shown.Path.Replace('\\', '/')).StartsWith(shown.Id!, StringComparison.Ordinal);
        return new HostVolume
        {
            Id = shown.Id!,
            Name = name,
            Namespace = shown.Namespace ?? JobId.DefaultNamespace,
            NodeId = node.Id.ToString(),
            HostPath = isManaged ? "" : shown.Path,
            RequestedCapabilities = shown.Capabilities ?? [],
            Parameters = shown.Parameters!,
            Generation = shown.Generation,
            Data = new VolumeData { IsAdopted = true },
        };
    }
}
