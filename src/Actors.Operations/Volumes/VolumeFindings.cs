using Actors.Contracts.Nodes;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Volumes;

/// <summary>Where the disks of nodes and the target of backups disagree with the region's records.</summary>
public static class VolumeFindings
{
    /// <param name="isVisible">Whether the reader may know the volumes of a namespace.</param>
    public static IEnumerable<NodeFinding> Of(RegionState state, Func<string, bool> isVisible)
    {
        foreach (var volume in state.Operator.HostVolumes.Values.Where(volume => isVisible(volume.Namespace)))
        {
            var node = state.NodeNameOf(volume);
            if (VolumeCopies.Problem(state, volume) is { } problem)
                yield return new(node, IsProblem: true, $"The data of volume {volume.Name} needs a decision.", $"{problem}.");
            if (BackupInventory.Problem(volume) is { } missing)
                yield return new(node, IsProblem: true, $"Backups of volume {volume.Name} are missing.", $"{missing}.");
            if (UnusedData.Find(state, volume) is { } unused)
                yield return unused;
        }

        foreach (var node in state.Nodes.Where(node => node is { Status: NodeStatus.Ready, VolumeCopies: not null }))
        {
            foreach (var copy in node.VolumeCopies!.Where(copy => copy.IsKept && !IsKnown(state, copy.VolumeId)))
            {
                var text = $"Node {node.Name} has the files of an unknown volume in {copy.Path}.";
                yield return new(node.Name, IsProblem: true, text, "Pack them with tar and import them into a volume, or remove that directory.");
            }
        }
    }

    private static bool IsKnown(RegionState state, string id) => state.Operator.HostVolumes.ContainsKey(id) || state.Operator.LeftVolumes.Contains(id);
}
