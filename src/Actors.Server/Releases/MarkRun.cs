using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.Operations.Volumes;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Releases;

/// <summary>Takes the next step towards the marks of a release: it backs up one volume after the other, and keeps those backups.</summary>
internal sealed class MarkRun(VolumeRecords volumes, DateTimeOffset now, CancellationToken cancellationToken)
{
    public async Task<NextRelease> ContinueAsync(RegionState state, NextRelease next)
    {
        var wanted = next.Wanted[0];
        if (state.Operator.HostVolumes.GetValueOrDefault(wanted.VolumeId) is not { } volume)
            return next with { Wanted = [.. next.Wanted.Skip(1)] };
        if (wanted.OperationId is null)
            return await BeginAsync(state, next, volume).ConfigureAwait(false);
        if (volume.LastBackup() is { } backup && backup.Id != wanted.EarlierBackupId)
        {
            await KeepAsync(volume.Id, backup.Id).ConfigureAwait(false);
            return next with { Wanted = [.. next.Wanted.Skip(1)], Marks = [.. next.Marks, new DataMark(volume.Id, volume.Name, backup.Id, backup.At)] };
        }

        if (volume.Data?.Operation?.Id == wanted.OperationId) return next;
        return Fail(next, volume, volume.Last(VolumeOperationKind.Backup)?.Problem ?? "It was interrupted");
    }

    private static NextRelease Fail(NextRelease next, HostVolume volume, string problem) =>
        next with { Problem = $"Cannot back up volume {volume.Name}. {problem}" };

    // A backup that is running may have begun long ago, so it does not count.
    private async Task<NextRelease> BeginAsync(RegionState state, NextRelease next, HostVolume volume)
    {
        if (state.WithCompanions(volume).Any(member => member.Data?.Operation is not null)) return next;
        var id = Guid.NewGuid();
        var (planned, problem) = new VolumeOrder(VolumeOperationKind.Backup).Plan(state, volume, id, now);
        if (planned.Count == 0) return Fail(next, volume, problem);

        // The region refuses them if a volume has changed since this state.
        await volumes.ChangeAsync(_ => planned, cancellationToken).ConfigureAwait(false);
        var begun = next.Wanted[0] with { OperationId = id.ToString("D"), EarlierBackupId = volume.LastBackup()?.Id };
        return next with { Wanted = [begun, .. next.Wanted.Skip(1)] };
    }

    private Task KeepAsync(string volumeId, string backupId)
    {
        VolumeBackup Kept(VolumeBackup backup) => backup.Id == backupId ? backup with { KeptUntil = now + ReleaseHistory.KeptFor } : backup;
        return volumes.ChangeAsync(
            state => state.Operator.HostVolumes.GetValueOrDefault(volumeId) is { Data: { } data } volume
                ? [volume with { Data = data with { Backups = data.Backups.Map(Kept) } }]
                : [],
            cancellationToken);
    }
}
