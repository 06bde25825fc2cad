using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Server.Backups.Repositories;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes;

/// <summary>Creates restore points. That is no operation of the volume, so it does not wait for a backup or a verification that is running.</summary>
internal sealed class RestorePointWriter(
    IRegion region,
    VolumeRecords records,
    WalArchiver archiver,
    BackupAudit audit,
    BackupRepositories repositories,
    TimeProvider time,
    ILogger<RestorePointWriter> log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Records a point once the target has all that it needs. After a failure, the volume has none for this change.</summary>
    public async Task TryCreateAsync(HostVolume volume, string changeId, CancellationToken cancellationToken)
    {
        if (RestorePoints.FindBase(region.State, volume) is not { } backup) return;
        using var deadline = new CallDeadline(Timeout, time, cancellationToken);
        try
        {
            await CreateAsync(volume, backup, changeId, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when ((WalArchiver.IsFailure(e) || e is OperationCanceledException) && !cancellationToken.IsCancellationRequested)
        {
            var problem = deadline.Token.IsCancellationRequested ? "Its WAL did not reach the backup target in time" : e.Message;
            log.LogInformation("Volume {Volume} gets a backup instead of a restore point: {Problem}", volume.Name, problem);
        }
    }

    private async Task CreateAsync(HostVolume volume, VolumeBackup backup, string changeId, CancellationToken cancellationToken)
    {
        // This comes first, because an undo loses what is written between the point and the migration.
        var restic = await repositories.OpenVolumeAsync(volume.Id, region.State.Term, hadBackups: true, cancellationToken)
            .ConfigureAwait(false);
        if (await restic.FindDamageAsync(cancellationToken).ConfigureAwait(false) is { } damage) throw new VolumeException(damage);

        var at = time.GetUtcNow();
        var work = new VolumeWork([volume]) { BaseBackup = backup.Id };
        var answer = await region.AskAsync(NodeId.Parse(volume.NodeId), VolumeMethods.CloseSegment, work, cancellationToken).ConfigureAwait(false);
        var closed = JsonSerializer.Deserialize(answer, StreamJson.Default.WalReport)!;
        var point = new RestorePoint(changeId, closed.Line, closed.Number, at);
        await CollectAsync(volume, point, cancellationToken).ConfigureAwait(false);

        var stored = await archiver.ListAsync(volume, cancellationToken).ConfigureAwait(false);
        if (RestorePoints.Select(stored.Select(file => file.Segment), backup.Wal!, point).Problem is { } gap)
        {
            await archiver.RecordGapAsync(volume.Id, cancellationToken).ConfigureAwait(false);
            throw new VolumeException(gap);
        }

        var snapshots = await audit.ListSnapshotsAsync(volume, cancellationToken).ConfigureAwait(false);
        if (!BackupInventory.Has(snapshots, backup.Id)) throw new VolumeException($"The target lacks backup {backup.Id}");
        await records.UpdateAsync(volume, known => RestorePoints.Add(known, backup.Id, point), cancellationToken).ConfigureAwait(false);
    }

    private async Task CollectAsync(HostVolume volume, RestorePoint point, CancellationToken cancellationToken)
    {
        while (true)
        {
            var problem = await archiver.TryCollectAsync(volume, flushes: false, cancellationToken).ConfigureAwait(false);
            if (problem is not null) throw new VolumeException(problem);
            if (region.State.Operator.HostVolumes.GetValueOrDefault(volume.Id)?.CurrentSpan()?.Last >= point.Segment) return;
            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }
}
