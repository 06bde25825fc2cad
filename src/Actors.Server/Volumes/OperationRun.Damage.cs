using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Machine;
using Actors.Server.Backups.Repositories;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Damage in the target. Each operation that reads a backup reports it, and the next backup repairs it.</summary>
internal sealed partial class OperationRun
{
    private const string WhenUnreadable = "If the target has lost data, try \"pbm volume restore\" with an earlier backup, or a time before this one";

    private async Task<byte[]> DownloadAsync(VolumeWork work)
    {
        try
        {
            var answer = await _region.AskAsync(Worker, VolumeMethods.Restore, work, cancellationToken).ConfigureAwait(false);
            await RecordReadingAsync(_volumes, hasSucceeded: true).ConfigureAwait(false);
            return answer;
        }
        catch (ClientCallException e) when (Restic.IsFailure(e.Message))
        {
            // A failure that names no backup counts for all.
            var named = _volumes.Where(volume => e.Message.Contains(volume.Data!.Operation!.Backup!.Id, StringComparison.Ordinal)).ToList();
            await RecordReadingAsync(named.Count > 0 ? named : _volumes, hasSucceeded: false).ConfigureAwait(false);

            // A person who restores does not want a backup of the present data.
            var advice = Operation.Kind == VolumeOperationKind.Verify ? BackupRules.WhenDamaged(_volumes[0]) : WhenUnreadable;
            throw new VolumeException($"{e.Message.TrimEnd('.')}. {advice}", e);
        }
    }

    private async Task RecordReadingAsync(IReadOnlyList<HostVolume> volumes, bool hasSucceeded)
    {
        foreach (var volume in volumes)
        {
            var operation = volume.Data!.Operation!;
            if (!_region.State.Operator.HostVolumes.TryGetValue(operation.SourceId ?? volume.Id, out var source)) continue;
            await services.Records.UpdateAsync(source, known => BackupInventory.AfterReading(known, operation.Backup!.Id, hasSucceeded), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>A change is about to alter the data, so its backup cannot wait for a verification to find damage.</summary>
    private async Task LookForDamageAsync(IReadOnlyList<IRepository> opened)
    {
        foreach (var (volume, repository) in _volumes.Zip(opened))
        {
            if (volume.HasSuspectBackups() || volume.LastBackup() is not { } last) continue;
            if (await repository.FindDamageAsync(cancellationToken).ConfigureAwait(false) is null) continue;
            await ChangeAsync((_, known, _) => known.Id == volume.Id ? BackupInventory.Suspect(known, last.Id) : known).ConfigureAwait(false);
        }
    }

    /// <returns>Null if a backup that reads all files will be whole. Otherwise, what prevents that.</returns>
    private async Task<string?> RepairAsync(HostVolume volume, IRepository repository)
    {
        if (MayDelete(_region.State, volume))
        {
            await repository.RepairIndexAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }

        // The loss of a server may be all that has caused the suspicion.
        return await repository.FindDamageAsync(cancellationToken).ConfigureAwait(false) is { } damage
            ? $"The repository of volume {volume.Name} cannot be repaired while a server is away, or another volume is restored from it. {damage}"
            : null;
    }
}
