namespace Actors.Server.Backups;

/// <summary>A <see cref="RegionBackup"/> as restic describes it.</summary>
/// <param name="Time">By the clock of the server that made it.</param>
internal sealed record RegionSnapshot(string Id, DateTimeOffset Time, IReadOnlyList<string>? Tags);

/// <summary>
/// Which backup has the latest state. Neither its time nor its index tells that alone: a clock can be wrong, and a region that begins with an older
/// snapshot continues at that snapshot's index.
/// </summary>
internal static class BackupOrder
{
    private const int ShortId = 12;

    /// <summary>The tag with which a backup names one that was in the repository before it.</summary>
    public static string TagAfter(string id) => $"after-{id[..ShortId]}";

    /// <summary>Backups of earlier releases have no tags. They go by their times, and those from the future come last.</summary>
    public static List<RegionSnapshot> LatestFirst(IReadOnlyList<RegionSnapshot> snapshots, DateTimeOffset now)
    {
        var successors = snapshots.SelectMany(snapshot => snapshot.Tags ?? []).CountBy(tag => tag).ToDictionary();
        return
        [
            .. from snapshot in snapshots
               orderby successors.GetValueOrDefault(TagAfter(snapshot.Id)), snapshot.Time > now, snapshot.Time descending
               select snapshot,
        ];
    }

    /// <summary>Scheduled snapshots go by their times. One from the future takes the place that its index has among the others.</summary>
    public static List<StoredBackup> LatestFirst(IReadOnlyList<StoredBackup> backups, DateTimeOffset now)
    {
        return [.. backups.OrderByDescending(backup => backup.At <= now ? backup.At : TimeBefore(backup)).ThenByDescending(backup => backup.Index)];

        DateTimeOffset? TimeBefore(StoredBackup future) =>
            backups.Where(other => other.At <= now && other.Index <= future.Index).MaxBy(other => other.Index)?.At;
    }
}
