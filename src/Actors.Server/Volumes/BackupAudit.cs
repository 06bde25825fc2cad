using Actors.Contracts.Volumes;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Variables;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Asks the target whether it has the backups that the region lists.</summary>
public sealed class BackupAudit(IRegion region, VolumeRecords volumes, BackupRepositories repositories, RegionRecords records, Keyring keyring)
{
    /// <summary>Stores which backups of the volumes are missing.</summary>
    /// <exception cref="IOException">The target does not answer.</exception>
    public async Task RunAsync(IEnumerable<HostVolume> chosen, CancellationToken cancellationToken)
    {
        foreach (var before in chosen.Where(volume => volume.Data is not null))
        {
            var snapshots = await ListSnapshotsAsync(before, cancellationToken).ConfigureAwait(false);
            await volumes.UpdateAsync(before, volume => BackupInventory.Compare(volume, before, snapshots), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Forgets the backups that the target lacks, so that new ones can begin.</summary>
    /// <returns>What is forgotten, for people.</returns>
    public async Task<IReadOnlyList<string>> ResetAsync(bool isDryRun, CancellationToken cancellationToken)
    {
        if (!repositories.Store.IsComplete) throw new VolumeException("A server that may have the backups is away. Start it, or remove it");
        List<string> lines = [];
        foreach (var before in region.State.Operator.HostVolumes.Values)
        {
            var snapshots = await ListSnapshotsAsync(before, cancellationToken).ConfigureAwait(false);
            if (BackupInventory.CountMissing(Compare(before)) is > 0 and var missing)
                lines.Add($"Volume {VolumeTexts.Argument(before)}: {missing} of {before.Data!.Backups.Count} backups");
            if (!isDryRun) await volumes.UpdateAsync(before, volume => BackupInventory.WithoutMissing(Compare(volume)), cancellationToken).ConfigureAwait(false);

            HostVolume Compare(HostVolume volume) => BackupInventory.Compare(volume, before, snapshots);
        }

        if (!await LacksRegionAsync(cancellationToken).ConfigureAwait(false)) return lines;
        if (!isDryRun) await records.DeleteAsync(RegionBackupStatus.Key, cancellationToken).ConfigureAwait(false);
        return [.. lines, "The backups of the region's state, CA and images"];
    }

    /// <summary>Whether the region's own backups are gone, as when the disk of the target is not mounted.</summary>
    internal async Task<bool> LacksRegionAsync(CancellationToken cancellationToken)
    {
        if (records.Find(region.State, RegionBackupStatus.Key)?.At is null) return false;
        var keys = await repositories.Store.ListAsync(RegionBackup.RepositoryOf(keyring, region.Name) + "keys/", cancellationToken).ConfigureAwait(false);
        return keys.Count == 0;
    }

    internal async Task<IReadOnlyList<string>> ListSnapshotsAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        var files = await repositories.Store.ListAsync(RepositoryPath.OfVolume(volume.Id) + "snapshots/", cancellationToken).ConfigureAwait(false);
        return [.. files.Select(file => Path.GetFileName(file.Name))];
    }
}
