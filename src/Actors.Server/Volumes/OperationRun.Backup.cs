using System.Text.Json;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Machine;
using Actors.Operations.Scaling;
using Actors.Server.Backups.Repositories;
using Actors.State;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes;

/// <summary>A backup. The node may only add to a repository, so the leader deletes its drafts and the backups that have expired.</summary>
internal sealed partial class OperationRun
{
    private async Task BackUpAsync()
    {
        var (before, opened) = (_volumes, new IRepository[_volumes.Count]);
        await services.Audit.RunAsync(before, cancellationToken).ConfigureAwait(false);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Restic.MostAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, opened.Length, options, async (i, _) => opened[i] = await OpenAsync(before[i]).ConfigureAwait(false)).ConfigureAwait(false);

        if (Operation.ChangeId is not null) await LookForDamageAsync(opened).ConfigureAwait(false);
        string? damage = null;
        var repaired = new HashSet<string>();
        foreach (var (volume, repository) in _volumes.Zip(opened))
        {
            if (!volume.HasSuspectBackups()) continue;
            if (await RepairAsync(volume, repository).ConfigureAwait(false) is { } problem) damage = problem;
            else repaired.Add(volume.Id);
        }

        // A backup with gaps still saves the new files, but no release may rely on it.
        if (damage is not null && Operation.ChangeId is not null) throw new VolumeException(damage);

        await WaitForSleepersAsync().ConfigureAwait(false);
        _volumes = [.. _volumes.Select(volume => BackupRules.AsCaptured(_region.State, volume))];
        var made = await CaptureAsync(opened).ConfigureAwait(false);
        await ChangeAsync((state, volume, _) =>
        {
            var listed = BackupInventory.Add(volume, made[volume.Id], mayExpire: damage is null && MayDelete(state, volume));
            return repaired.Contains(volume.Id) ? BackupInventory.WithoutUnreadable(listed) : listed;
        }).ConfigureAwait(false);
        if (damage is not null) throw new VolumeException($"It is stored, but may lack data. {damage}");

        var pruned = new HashSet<string>();
        foreach (var (volume, repository) in _volumes.Zip(opened))
        {
            var prunes = volume.Data!.Expired is not null && MayDelete(_region.State, volume);
            await MaintainAsync(volume, repository, prunes).ConfigureAwait(false);
            if (prunes) pruned.Add(volume.Id);
        }

        await ChangeAsync((_, volume, _) =>
        {
            var cleaned = pruned.Contains(volume.Id) ? BackupInventory.WithoutExpired(volume) : volume;
            return cleaned.End(null, Now);
        }).ConfigureAwait(false);
    }

    // Without a target, only the backup before a migration is ordered. The node keeps it beside the volume.
    private async Task KeepCopyAsync()
    {
        if (Operation.ChangeId is null) throw new VolumeException(BackupRepositories.NoTarget);
        var work = new VolumeWork([.. _volumes.Select(volume => BackupRules.AsCaptured(_region.State, volume))]);
        await _region.AskAsync(Worker, VolumeMethods.Copy, work, cancellationToken).ConfigureAwait(false);
        await ChangeAsync((_, volume, operation) => volume.With(operation with { CopyGeneration = operation.Generation }).End(null, Now)).ConfigureAwait(false);
    }

    /// <returns>The new backups by volume ID.</returns>
    private async Task<Dictionary<string, VolumeBackup>> CaptureAsync(IRepository[] opened)
    {
        // A server that is away may have snapshots that would look new when it returns.
        var wasComplete = services.Repositories.Store.IsComplete;
        var earlier = await Task.WhenAll(_volumes.Select(volume => services.Audit.ListSnapshotsAsync(volume, cancellationToken))).ConfigureAwait(false);
        var made = new Dictionary<string, VolumeBackup>();
        try
        {
            var parents = _volumes.Zip(earlier, (volume, stored) => BackupInventory.FindParent(volume, stored)?.Id ?? "");
            var work = WorkWithRepositories() with { LastBackups = [.. parents] };
            var answer = await _region.AskAsync(Worker, VolumeMethods.Backup, work, cancellationToken).ConfigureAwait(false);
            return made = _volumes.Select(volume => volume.Id).Zip(JsonSerializer.Deserialize(answer, StreamJson.Default.VolumeBackupArray)!).ToDictionary();
        }
        finally
        {
            foreach (var (volume, repository, snapshots) in wasComplete ? _volumes.Zip(opened, earlier) : [])
                await DeleteDraftsAsync(volume, repository, snapshots, made.GetValueOrDefault(volume.Id)).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes the snapshots of this operation that are no backup, and the drafts of interrupted ones. The next pruning frees their data.</summary>
    private async Task DeleteDraftsAsync(HostVolume volume, IRepository repository, IReadOnlyList<string> earlier, VolumeBackup? made)
    {
        try
        {
            var snapshots = await services.Audit.ListSnapshotsAsync(volume, cancellationToken).ConfigureAwait(false);
            var ids = BackupInventory.KnownIds(volume.Data!).Append(made?.Id).OfType<string>();
            var unknown = BackupInventory.Except(snapshots, ids).ToLookup(earlier.Contains);
            var interrupted = made is not null && unknown[true].Any() ? await repository.FindDraftsAsync(cancellationToken).ConfigureAwait(false) : [];

            // While the operation is still this leader's, no other can have added a snapshot.
            var state = await _region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
            if (!OwnVolumes(state).Any() || !services.Repositories.Store.IsComplete) return;
            foreach (var name in unknown[false].Concat(unknown[true].Intersect(interrupted)))
                await services.Repositories.Store.DeleteAsync($"{RepositoryPath.OfVolume(volume.Id)}snapshots/{name}", cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or UnauthorizedAccessException)
        {
            services.Log.LogWarning("Cannot delete the drafts of volume {Volume}: {Problem}. Its next backup tries again", volume.Name, e.Message);
        }
    }

    // The scaler starts them for the dump. If it does not, the node says that no task runs.
    private async Task WaitForSleepersAsync()
    {
        for (var began = services.Time.GetTimestamp(); IsAnyAsleep(_region.State) && services.Time.GetElapsedTime(began) < PullWithin;)
            await Task.Delay(LookInterval, services.Time, cancellationToken).ConfigureAwait(false);

        bool IsAnyAsleep(RegionState state) => _volumes.SelectMany(volume => SleepRules.OfDump(state, volume)).Any(need => !SleepRules.IsMet(state, need));
    }

    // The first backup of a new volume must not begin on the wrong disk either.
    private async Task<IRepository> OpenAsync(HostVolume volume)
    {
        var mustExist = volume.Data!.Backups.Count > 0 || await services.Audit.LacksRegionAsync(cancellationToken).ConfigureAwait(false);
        return await services.Repositories.OpenVolumeAsync(volume.Id, term, mustExist, cancellationToken).ConfigureAwait(false);
    }

    private bool MayDelete(RegionState state, HostVolume volume) => services.Repositories.Store.IsComplete
        && !state.Operator.HostVolumes.Values.Any(other => other.Data?.Operation?.SourceId == volume.Id);

    private async Task MaintainAsync(HostVolume volume, IRepository repository, bool prunes)
    {
        try
        {
            if (prunes) await PruneAsync(volume, repository).ConfigureAwait(false);
            await services.Repositories.Store.RepairAsync(RepositoryPath.OfVolume(volume.Id), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            var advice = Restic.IsFailure(e.Message) ? $". If a kept backup is damaged, wait until it expires, or {BackupRules.HowToBeginAnew(volume)}" : "";
            throw new VolumeException($"It is stored, but old backups could not be deleted, or a server lacks its copy. {e.Message.TrimEnd('.')}{advice}", e);
        }
    }

    // An earlier attempt may have removed the snapshots, and not their data.
    private async Task PruneAsync(HostVolume volume, IRepository repository)
    {
        var snapshots = await services.Audit.ListSnapshotsAsync(volume, cancellationToken).ConfigureAwait(false);
        var left = volume.Data!.Expired!.Where(expired => BackupInventory.Has(snapshots, expired)).ToList();
        await repository.PruneAsync(left, cancellationToken).ConfigureAwait(false);
    }
}
