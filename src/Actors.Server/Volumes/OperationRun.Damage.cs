using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Machine;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Damage in the target. Each operation that reads a backup reports it, and the next backup repairs it.</summary>
internal sealed partial class OperationRun
{
    private async Task<byte[]> DownloadAsync(VolumeWork work)
    {
        try
        {
            var answer = await _region.AskAsync(Worker, VolumeMethods.Restore, work, cancellationToken).ConfigureAwait(false);
            await RecordReadingAsync(hasSucceeded: true).ConfigureAwait(false);
            return answer;
        }
        catch (ClientCallException e) when (Restic.IsFailure(e.Message))
        {
            await RecordReadingAsync(hasSucceeded: false).ConfigureAwait(false);

            // Who restores does not want a backup of the present data.
            if (Operation.Kind != VolumeOperationKind.Verify) throw;
            throw new VolumeException($"{e.Message.TrimEnd('.')}. {BackupRules.WhenDamaged(_volumes[0])}", e);
        }
    }

    private async Task RecordReadingAsync(bool hasSucceeded)
    {
        if (!_region.Supports(RestorePoint.Feature)) return;
        foreach (var volume in _volumes)
        {
            var operation = volume.Data!.Operation!;
            if (!_region.State.Operator.HostVolumes.TryGetValue(operation.SourceId ?? volume.Id, out var source)) continue;
            await services.Records.UpdateAsync(source, known => BackupInventory.AfterReading(known, operation.Backup!.Id, hasSucceeded), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <returns>Null if a backup that reads all files will be whole. Otherwise, what prevents that.</returns>
    private async Task<string?> RepairAsync(HostVolume volume, Restic restic)
    {
        if (MayDelete(_region.State, volume))
        {
            await restic.RepairIndexAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }

        try
        {
            // The loss of a server may be all that has caused the suspicion.
            await restic.CheckStructureAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (IOException e)
        {
            return $"The repository of volume {volume.Name} cannot be repaired while a server is away, or another volume is restored from it. {e.Message}";
        }
    }
}
