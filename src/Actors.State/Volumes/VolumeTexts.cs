using System.Globalization;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>What status, explanations and alerts say about a volume: sentences without a final full stop.</summary>
public static class VolumeTexts
{
    /// <summary>The volume in a command.</summary>
    public static string Argument(HostVolume volume) => ShellWord.InNamespace(volume.Namespace, volume.Name);

    /// <param name="now">Null: without the backup's age.</param>
    public static string LastBackup(HostVolume volume, DateTimeOffset? now) =>
        volume.LastBackup() is { } last ? $"Its last backup is from {Time(last.At, now)}" : "It has no backup";

    public static string Time(DateTimeOffset at, DateTimeOffset? now)
    {
        var age = (now - at) switch
        {
            null => "",
            { TotalMinutes: < 120 } span => $" ({Math.Max((int)span.TotalMinutes, 0)} min ago)",
            { TotalHours: < 48 } span => $" ({(int)span.TotalHours} h ago)",
            { } span => $" ({span.Days} days ago)",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC{age}");
    }

    /// <summary>What is being done with a volume; null: nothing.</summary>
    public static string? Progress(RegionState region, HostVolume volume)
    {
        if (volume.Data?.Operation is not { } operation) return null;
        var node = NodeId.TryParse(operation.NodeId, out var id) ? region.FindNode(id)?.Name : null;
        var place = node is null ? "" : $" {(operation.Kind == VolumeOperationKind.Move ? "to" : "on")} node {node}";
        var step = operation.Term == 0 ? "waits for its turn" : operation.IsExclusive ? "stops the groups that use it" : "is copying files";
        var pause = operation.ExpectedPause is { } expected
            ? string.Create(CultureInfo.InvariantCulture, $". Expected pause: {expected.TotalSeconds:0.0} s, plus their stop and start")
            : "";
        return $"The {operation.Kind.Word()} of volume {volume.Name}{place} {step}{pause}";
    }

    /// <summary>Why no allocation can start on a volume, and what helps; null: one can.</summary>
    public static string? WhyUnusable(RegionState region, HostVolume volume, DateTimeOffset? now)
    {
        var (node, name) = (region.NodeOf(volume), region.NodeNameOf(volume));
        var isAway = node is not { Status: NodeStatus.Ready };
        if (volume.Data?.Operation is { IsExclusive: true } or { Kind: VolumeOperationKind.Move } or { IsMachineOff: true }) return Progress(region, volume);
        if (isAway)
        {
            var status = node is null ? "was removed" : Absence(node);
            return $"Node {name} {status}, and the data of volume {volume.Name} is on that node. A volume on another node would be empty. "
                + Recovery(volume, "Start the node again", now);
        }

        if (HostVolumes.LacksDirectory(node!, volume))
            return $"The directory of volume {volume.Name} is missing on node {name}. {Recovery(volume, "Mount its disk again", now)}";
        if (node!.AcceptsAllocations) return null;

        var (state, reopen) = node.Drain is null ? ("is not eligible", "eligibility -enable") : ("is being drained", "drain -disable");
        var failure = volume.Last(VolumeOperationKind.Move)?.Problem is { } problem ? $" The last move failed. {problem}." : "";
        var move = volume.HostPath.Length == 0 ? $"Move the volume (pbm volume move {Argument(volume)}), or let" : "Let";
        return $"Volume {volume.Name} is on node {name}, which {state}.{failure} {move} the node take work (pbm node {reopen} {node.Id.Short})";
    }

    public static string Absence(Node node) => node.Status switch
    {
        NodeStatus.Down => "is down",
        NodeStatus.Disconnected => "is disconnected",
        _ => "has not been heard from",
    };

    private static string Recovery(HostVolume volume, string repair, DateTimeOffset? now)
    {
        var otherwise = volume.LastBackup() is null
            ? $"give up the data (pbm volume delete -force {Argument(volume)})"
            : $"restore the backup and lose later changes (pbm volume restore {Argument(volume)})";
        var failure = volume.Last(VolumeOperationKind.Restore)?.Problem is { } problem ? $". The last restore failed. {problem}" : "";
        return $"{LastBackup(volume, now)}. {repair}, or {otherwise}{failure}";
    }
}
