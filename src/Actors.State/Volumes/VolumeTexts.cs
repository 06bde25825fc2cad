using System.Globalization;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.Contracts.Volumes;
using Actors.State.Nodes;

namespace Actors.State.Volumes;

/// <summary>What status, explanations and alerts say about a volume: sentences without a final full stop.</summary>
public static class VolumeTexts
{
    /// <summary>The status description of a silent node that keeps its allocations.</summary>
    public const string RunsWithoutAgent = "its agent does not answer, but its machine still runs a service that has a standby";

    /// <summary>A rented server may take many minutes to boot.</summary>
    public static readonly TimeSpan LongestReboot = TimeSpan.FromMinutes(15);

    /// <summary>The volume in a command.</summary>
    public static string Argument(HostVolume volume) => ShellWord.InNamespace(volume.Namespace, volume.Name);

    /// <param name="now">Null: without the backup's age.</param>
    public static string LastBackup(HostVolume volume, DateTimeOffset? now)
    {
        if (volume.LastBackup() is { IsUnreadable: true } damaged) return $"Its last backup is from {Time(damaged.At, now)}, and could not be read";
        if (ArchiveEnd(volume) is { } end) return $"Its last backup and its WAL archive have the rows until {Time(end, now)}";
        if (volume.LastBackup() is { } last) return $"Its last backup is from {Time(last.At, now)}";
        return BackupInventory.CountMissing(volume) > 0 ? "The target lacks its backups" : "It has no backup";
    }

    /// <summary>The lines about the archive of a volume's database; none if it has no archive.</summary>
    public static IReadOnlyList<string> DescribeArchive(RegionState region, HostVolume volume, DateTimeOffset now)
    {
        if (volume.Data?.Setup is { HasOwnArchive: true, ArchivesToRegion: false })
            return ["The database has an archive_command of its own, so the region offers no point-in-time recovery"];
        if (volume.Data?.Archive is not { } archive) return [];
        var promise = volume.HasSuspectBackups()
            ? "A backup or its WAL could not be read, so point-in-time recovery may fail"
            : "It can be restored to any second";
        var times = volume.RestorableTimes().Where(span => RoundUp(span.From) <= span.Until)
            .Select(span => $"{promise} from {Time(RoundUp(span.From), null)} to {Time(span.Until, now)}");
        var lag = archive.FailingSince is { } since ? $"The WAL archive is behind since {Time(since, now)}"
            : region.IsCollected(volume) ? "Later commits reach the WAL archive within about a minute"
            : "Later commits are not archived";
        return [.. times, lag];
    }

    /// <summary>Until when a restore after the loss of its node would have the rows, if that is later than the last backup.</summary>
    public static DateTimeOffset? ArchiveEnd(HostVolume volume)
    {
        if (volume.LastBackup() is not { Wal: { } start } last || volume.ReplayOfAll(last) is null) return null;
        return volume.SpanAfter(start) is { } span && start.Segment <= span.Last ? span.Until : null;
    }

    /// <summary>The first whole second that is not before a time.</summary>
    public static DateTimeOffset RoundUp(DateTimeOffset at) => DateTimeOffset.FromUnixTimeSeconds(at.AddTicks(TimeSpan.TicksPerSecond - 1).ToUnixTimeSeconds());

    public static string Time(DateTimeOffset at, DateTimeOffset? now)
    {
        var age = (now - at) switch
        {
            null => "",
            { TotalMinutes: < 1 } => " (less than 1 min ago)",
            { TotalMinutes: < 120 } span => $" ({(int)span.TotalMinutes} min ago)",
            { TotalHours: < 48 } span => $" ({(int)span.TotalHours} h ago)",
            { } span => $" ({span.Days} days ago)",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC{age}");
    }

    /// <summary>The lines that tell a person what an operation is about to do.</summary>
    public static IReadOnlyList<string> DescribeOperation(RegionState region, IReadOnlyList<HostVolume> volumes, DateTimeOffset now)
    {
        var (first, operation) = (volumes[0], volumes[0].Data!.Operation!);
        List<string> lines = [$"Volumes: {string.Join(", ", volumes.Select(volume => volume.Name))}"];
        if (operation.Backup is { } backup) lines.Add($"Backup:  {backup.Id} from {Time(backup.At, now)}");
        if (operation.Kind == VolumeOperationKind.Restore && operation.Backup?.At < first.Data!.UpgradedAt)
            lines.Add("This backup is from before the upgrade of the database. Afterwards, the job needs the earlier image again.");
        if ((operation.Replay?.To ?? operation.Replay?.Point?.At) is { } to) lines.Add($"Archive: the commits until {Time(to, now)}");
        else if (operation.Replay is not null && ArchiveEnd(first) is { } end) lines.Add($"Archive: all its commits, until {Time(end, now)}");
        if (region.CopiesOf(first).FirstOrDefault(found => found.Copy.Generation == operation.CopyGeneration) is { } copy)
            lines.Add($"Copy:    {copy.Copy.Path} on node {copy.Node.Name}{(copy.Copy.At is { } at ? $" from {Time(at, now)}" : "")}");

        var users = string.Join(", ", volumes.SelectMany(region.ClaimsOf).Select(claim => claim.Name).Distinct());
        var place = first.Namespace == JobId.DefaultNamespace ? "" : $" in namespace {first.Namespace}";
        if (users.Length > 0 && !operation.Kind.OnlyReads()) lines.Add($"Stops:   {users}{place}");
        if (!operation.IsMachineOff) return lines;

        lines.Add($"Node {region.NodeNameOf(first)} does not answer. Its machine must be off, or its tasks may go on writing to the old data.");
        foreach (var left in region.WithCompanions(first).Where(other => volumes.All(volume => volume.Id != other.Id)))
            lines.Add($"Volume {left.Name} stays on that node, and the groups that use it keep waiting. pbm why shows what helps then.");
        return lines;
    }

    /// <summary>What is being done with a volume; null: nothing.</summary>
    public static string? Progress(RegionState region, HostVolume volume)
    {
        if (volume.Data?.Operation is not { } operation) return null;
        var node = NodeId.TryParse(operation.NodeId, out var id) ? region.FindNode(id)?.Name : null;
        var place = node is null ? "" : $" {(operation.Kind == VolumeOperationKind.Move ? "to" : "on")} node {node}";
        var step = operation.CurrentPhase() switch
        {
            VolumeOperationPhase.Queued => "waits for its turn",
            _ when operation.Upgrade is { } upgrade => upgrade.Migration is null ? "is rehearsed on a copy" : "stops the database, and converts its files",
            VolumeOperationPhase.Staged => "has copied the files, and waits for its job to stop",
            VolumeOperationPhase.Stopping => "stops the groups that use it",
            VolumeOperationPhase.Promoting => "promotes the standby",
            _ => "is copying files",
        };
        var pause = operation.ExpectedPause is { } expected
            ? string.Create(CultureInfo.InvariantCulture, $". Expected pause: {expected.TotalSeconds:0.0} s, plus their stop and start")
            : "";
        return $"The {operation.Kind.Word()} of volume {volume.Name}{place} {step}{pause}";
    }

    /// <summary>The progress of the restores and imports of a job's volumes.</summary>
    public static IEnumerable<string> DescribePendingRestores(RegionState region, JobId job) =>
        from volume in region.Operator.HostVolumes.Values
        where volume.Data?.Operation is { Kind: VolumeOperationKind.Restore or VolumeOperationKind.Import }
        where volume.Namespace == job.Namespace && region.UsersOf(volume).Any(user => user.Job.Id == job.Id)
        select Progress(region, volume)!;

    /// <summary>Why no allocation can start on a volume, and what helps; null: one can.</summary>
    public static string? WhyUnusable(RegionState region, HostVolume volume, DateTimeOffset? now)
    {
        var (node, name) = (region.NodeOf(volume), region.NodeNameOf(volume));
        var operation = volume.Data?.Operation;
        if (operation.ExcludesWriters() || operation is { Kind: VolumeOperationKind.Move } or { IsMachineOff: true }) return Progress(region, volume);
        if (volume.IsDisputed()) return VolumeCopies.DescribeDispute(region, volume);
        if (volume.Data?.Standby is { Phase: StandbyPhase.TakingOver }) return StandbyTexts.Describe(region, volume, now);
        if (node is not null && IsRebooting(node, now))
            return $"Node {name} was told to shut down or reboot, and has the data of volume {volume.Name}. That is planned, so wait for the node";
        if (node is { StatusDescription: RunsWithoutAgent })
            return $"Node {name} {Absence(node)}, and has the data of volume {volume.Name}. Its tasks keep running, but none can start. Start its agent";
        if (node is not { Status: NodeStatus.Ready })
        {
            var status = node is null ? "was removed" : Absence(node);
            if (region.StandbyNodeOf(volume) is { } follower)
                return $"Node {name} {status}, and node {follower.Name} has the standby of volume {volume.Name}. {DescribeWait(region, volume, follower)}";
            return $"Node {name} {status}, and the data of volume {volume.Name} is on that node. A volume on another node would be empty. "
                + Recovery(region, volume, node?.Status == NodeStatus.Initializing ? "Wait for the node" : "Start the node again", now);
        }

        if (HostVolumes.LacksDirectory(node, volume))
            return $"The directory of volume {volume.Name} is missing on node {name}. {Recovery(region, volume, "Mount its disk again", now)}";
        if (volume.Data is not null && HostVolumes.ShownBy(node, volume) is null)
        {
            return Progress(region, volume)
                ?? $"Node {name} does not offer volume {volume.Name}. {Recovery(region, volume, "Wait if it was just moved or restored", now)}";
        }

        if (node.AcceptsAllocations) return null;
        if (node.IsRefused()) return $"{NodeRefusal.Describe(node)}. It has the data of volume {volume.Name}";
        if (node.CannotWrite())
        {
            var fault = $"{FailedNodes.Summarize(node)}, and has the data of volume {volume.Name}";
            var failover = volume.SyncedStandby() is null ? null : region.StandbyNodeOf(volume);
            return failover is { AcceptsAllocations: true } ? $"{fault}. It fails over to node {failover.Name}" : $"{fault}. {FailedNodes.Explain(node)}";
        }

        var state = node.Drain is null ? "is not eligible" : "is being drained";
        var failure = volume.Last(VolumeOperationKind.Move)?.Problem is { } problem ? $" The last move failed. {problem}." : "";
        var move = volume.HostPath.Length == 0 ? $"Move the volume (pbm volume move {Argument(volume)}), or let" : "Let";
        return $"Volume {volume.Name} is on node {name}, which {state}.{failure} {move} the node take work ({ReopenCommand(node)})";
    }

    /// <summary>Whether a machine was shut down on purpose, so recently that it is expected back.</summary>
    public static bool IsRebooting(Node node, DateTimeOffset? now) => NodeKeys.IsShuttingDown.Read(node.Attributes)
        && (node.Status == NodeStatus.Ready || now is null || now - DateTimeOffset.FromUnixTimeSeconds(node.StatusUpdatedAt) < LongestReboot);

    public static string Absence(Node node) => node.Status switch
    {
        _ when NodeKeys.IsShuttingDown.Read(node.Attributes) => "is off for a planned shutdown or reboot",
        NodeStatus.Down => "is down",
        NodeStatus.Disconnected => "is disconnected",
        _ when node.StatusDescription == RunsWithoutAgent => "runs without its agent",
        _ => "has not been heard from",
    };

    private static string ReopenCommand(Node node) => $"pbm node {(node.Drain is null ? "eligibility -enable" : "drain -disable")} {node.Id.Short}";

    private static string DescribeWait(RegionState region, HostVolume volume, Node follower)
    {
        if (follower.Status != NodeStatus.Ready) return "Start one of the two nodes. A restore of the backup would lose later changes";
        if (volume.SyncedStandby() is null) return "It is not in sync, so there is no automatic failover. Its files are offered here in a moment";
        return region.IsIdle(volume) ? "It fails over when the job runs again" : "It fails over within a minute";
    }

    private static string Recovery(RegionState region, HostVolume volume, string repair, DateTimeOffset? now)
    {
        var (backup, copy) = (volume.LastBackup(), region.CopiesOf(volume) is [var latest, ..] ? latest : null);
        List<string> sentences = [LastBackup(volume, now)];
        if (copy is not null && !(copy.Copy.At < backup?.At))
        {
            var files = copy.Copy.At is { } at ? $"its files of {Time(at, now)}" : "a copy of its files";
            sentences.Add($"Node {copy.Node.Name} ({copy.Node.Id.Short}) has {files}");
            var isClosed = copy.Node is { Status: NodeStatus.Ready, AcceptsAllocations: false };
            var preparation = isClosed ? $"{ReopenCommand(copy.Node)}, then " : "";
            sentences.Add($"{repair}, or continue with these files ({preparation}{VolumeCopies.Command("restore", volume, copy.Copy.Generation)})");
        }
        else
        {
            sentences.Add(backup is null ? repair : $"{repair}, or restore the backup and lose later changes (pbm volume restore {Argument(volume)})");
        }

        if (copy is null && backup is null && BackupInventory.CountMissing(volume) > 0)
        {
            sentences.Add($"If the backups return, you can restore one and lose later changes (pbm volume restore {Argument(volume)})");
            sentences.Add("If they are lost for good, reset the backup list (pbm operator reset-backups)");
        }

        if (copy is null && volume.Data?.Backups is null or [] && LastResort(region.NodeOf(volume), volume) is { } step) sentences.Add(step);
        if (volume.Last(VolumeOperationKind.Restore)?.Problem is { } problem) sentences.Add($"The last restore failed. {problem}");
        return string.Join(". ", sentences);
    }

    // A node that is away still has the data, so the deletion is named only after the node was removed.
    private static string? LastResort(Node? node, HostVolume volume) => node?.Status switch
    {
        NodeStatus.Initializing => null,
        NodeStatus.Down or NodeStatus.Disconnected => $"If its machine is lost for good, remove it (pbm node purge {node.Id.Short})",
        _ => $"If its disk is lost for good, delete the volume and create it again (pbm volume delete {Argument(volume)})",
    };
}
