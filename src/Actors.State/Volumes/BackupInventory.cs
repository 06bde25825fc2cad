using Actors.Contracts.Volumes;

namespace Actors.State.Volumes;

/// <summary>Compares the backups that the region lists with the snapshots that the target has. An ID may be the beginning of a snapshot's name.</summary>
public static class BackupInventory
{
    /// <summary>Marks the backups that the target lacks, and those that are back.</summary>
    /// <param name="before">The volume before the target was asked. Later backups are not judged.</param>
    public static HostVolume Compare(HostVolume volume, HostVolume before, IReadOnlyCollection<string> snapshots)
    {
        if (volume.Data is not { } data) return volume;
        var judged = (before.Data?.Backups ?? []).Select(backup => backup.Id).ToHashSet();
        var backups = data.Backups.Map(backup => judged.Contains(backup.Id) ? backup with { IsMissing = !Has(snapshots, backup.Id) } : backup);

        // A running backup stores its snapshot before the region lists it.
        var known = KnownIds(data).Union(judged).ToList();
        var unlisted = data.Operation is { Kind: VolumeOperationKind.Backup } ? data.UnlistedBackups : Except(snapshots, known).Count();
        return volume with { Data = data with { Backups = backups, UnlistedBackups = unlisted } };
    }

    public static bool Has(IEnumerable<string> snapshots, string id) => snapshots.Any(name => name.StartsWith(id, StringComparison.Ordinal));

    /// <summary>The backup from which the next one may take unchanged files; null: it must read all.</summary>
    public static VolumeBackup? FindParent(HostVolume volume, IEnumerable<string> snapshots) =>
        !volume.HasSuspectBackups() && volume.LastBackup() is { } last && Has(snapshots, last.Id) ? last : null;

    /// <summary>The snapshots that are none of the backups.</summary>
    public static IEnumerable<string> Except(IEnumerable<string> snapshots, IEnumerable<string> ids) =>
        snapshots.Where(name => !ids.Any(id => name.StartsWith(id, StringComparison.Ordinal)));

    /// <summary>The IDs of the listed and the expired backups.</summary>
    public static IEnumerable<string> KnownIds(VolumeData data) => data.Backups.Select(backup => backup.Id).Concat(data.Expired ?? []);

    /// <summary>Lists a new backup. Those that expire with it are remembered until they are deleted.</summary>
    public static HostVolume Add(HostVolume volume, VolumeBackup added, bool mayExpire)
    {
        var data = volume.Data!;
        if (data.Operation?.ChangeId is { } change) added = added with { ChangeId = change, KeptUntil = added.At + BackupRules.KeptForChanges };
        var kept = mayExpire ? BackupRules.Keep(volume, added) : [added, .. data.Backups];
        List<string> expired = [.. data.Expired ?? [], .. data.Backups.Except(kept).Select(backup => backup.Id)];
        return volume with { Data = data with { Backups = kept, Expired = expired.Count > 0 ? [.. expired] : null } };
    }

    /// <summary>Records an attempt to read a backup, for whatever purpose. An older one says nothing about the data that new ones build on.</summary>
    public static HostVolume AfterReading(HostVolume volume, string backupId, bool hasSucceeded)
    {
        var backups = volume.Data!.Backups.Map(backup => backup.Id == backupId ? backup with { IsUnreadable = !hasSucceeded } : backup);
        var marked = volume with { Data = volume.Data with { Backups = backups } };
        if (!hasSucceeded) return Suspect(marked, backupId);
        return backupId == volume.LastBackup()?.Id ? WithoutUnreadable(marked) : marked;
    }

    /// <summary>Records damage in the repository that may affect a backup.</summary>
    public static HostVolume Suspect(HostVolume volume, string backupId) => volume with { Data = volume.Data! with { UnreadableBackup = backupId } };

    public static HostVolume WithoutUnreadable(HostVolume volume) => volume with { Data = volume.Data! with { UnreadableBackup = null } };

    public static HostVolume WithoutExpired(HostVolume volume) => volume with { Data = volume.Data! with { Expired = null } };

    /// <summary>Forgets the missing backups. If none is left, the next one is due at once, whatever failed before.</summary>
    public static HostVolume WithoutMissing(HostVolume volume)
    {
        if (volume.Data is not { } data) return volume;
        var failed = data.Ended.Where(ended => ended is { Kind: VolumeOperationKind.Backup or VolumeOperationKind.Verify, Problem: not null });
        if (volume.LastBackup() is null)
        {
            // A new target lacks the segments after the earlier backups too, which looks like a gap.
            var archive = data.Archive is null ? null : data.Archive with { GapFoundAt = null };
            data = data with { Ended = [.. data.Ended.Except(failed)], UnreadableBackup = null, Verification = null, Archive = archive };
        }

        return volume with { Data = data with { Backups = [.. data.Backups.Where(backup => !backup.IsMissing)] } };
    }

    public static int CountMissing(HostVolume volume) => volume.Data?.Backups.Count(backup => backup.IsMissing) ?? 0;

    /// <returns>Null: the target has all backups.</returns>
    public static string? Problem(HostVolume volume) => CountMissing(volume) is > 0 and var missing
        ? $"The target lacks {missing} of {volume.Data!.Backups.Count} listed backups. {BackupRules.WhenMissing}"
        : null;
}
