using Actors.Connection;
using Actors.Connection.Answers;
using Actors.Connection.Operations;

namespace Actors.Setup;

/// <summary>The servers take an empty target for a disk that is not mounted. So new settings that name another one must begin the backups there.</summary>
internal sealed class BackupTargetChange(SetupSession session, RegionClient region, string target)
{
    /// <summary>A server that does not lead writes its first snapshot after up to six minutes.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromMinutes(7);

    private static readonly TimeSpan BackupTimeout = TimeSpan.FromHours(6);

    private readonly RegionProof _proof = new(session, region);

    /// <summary>The IDs of the operations that this command has begun.</summary>
    private readonly HashSet<string> _begun = [];
    private string _earlier = "";
    private bool _waitsForOthers;

    private bool IsOther => _earlier.TrimEnd('/') != target.TrimEnd('/');

    /// <param name="hasAllServers">Every server gets the settings.</param>
    public async Task PlanAsync(bool hasAllServers)
    {
        _earlier = (await _proof.ReadAsync(ReadScheduleAsync).ConfigureAwait(false)).Target;
        if (!IsOther) return;
        _waitsForOthers = !hasAllServers;
        if (_waitsForOthers) session.Host.Note("Backups need the same target on all servers. When all have it, run: pbm operator reset-backups");
        session.Host.Report("Backups", _earlier.Length == 0 ? $"begin in {target}" : $"{_earlier} → {target}");
        if (_earlier.Length == 0) return;
        session.Host.Note($"The earlier backups and archives stay in {_earlier}, but the region no longer lists or restores them. "
            + "To keep them restorable, first copy all its files into the new target.");
    }

    /// <exception cref="SetupException">The target gets no backups.</exception>
    public async Task FinishAsync()
    {
        if (_waitsForOthers) return;
        var missing = (await _proof.ReadAsync(() => ResetAsync(isDryRun: true)).ConfigureAwait(false)).Text;
        if (missing.Count > 0 && !IsOther)
        {
            throw new SetupException($"The servers have the settings, but {target} lacks the earlier backups, so no new ones are made. "
                + "If it is a new target, begin there with: pbm operator reset-backups");
        }

        if (!IsOther) return;

        // Nothing is forgotten before the target has shown that it can be written.
        await _proof.WaitAsync(FindTargetProblemAsync, WriteTimeout).ConfigureAwait(false);
        if (missing.Count > 0) await _proof.RetryAsync(() => ResetAsync(isDryRun: false)).ConfigureAwait(false);
        await _proof.WaitAsync(BackUpNextVolumeAsync, BackupTimeout).ConfigureAwait(false);
        if (missing.Count + _begun.Count > 0) await _proof.WaitAsync(FindRegionProblemAsync, BackupTimeout).ConfigureAwait(false);
        session.Host.ReportSuccess($"The region and its volumes have a backup in {target}");
    }

    private Task<ApiSnapshotSchedule> ReadScheduleAsync() => region.Operator.GetSnapshotScheduleAsync(session.Cancellation);

    private Task<ApiForgottenBackups> ResetAsync(bool isDryRun) => region.Volumes.ResetBackupsAsync(isDryRun, session.Cancellation);

    private async Task<string?> FindTargetProblemAsync()
    {
        var schedule = await ReadScheduleAsync().ConfigureAwait(false);
        if (schedule.Backups.Count > 0 || (_earlier.Length == 0 && schedule.RecoveryPoint is not null)) return null;
        return $"The servers have written nothing to {target}. Correct the settings, and send them again. {schedule.Problem}".TrimEnd();
    }

    private async Task<string?> FindRegionProblemAsync()
    {
        var schedule = await ReadScheduleAsync().ConfigureAwait(false);
        if (schedule.RecoveryPoint is null && schedule.RecoveryProblem.Length > 0)
            throw new SetupException($"Cannot back up the region in {target}. {schedule.RecoveryProblem}");
        return schedule.HasLatestVolumes ? null : $"The region has no backup in {target} yet.";
    }

    /// <returns>Null when all volumes have a backup.</returns>
    private async Task<string?> BackUpNextVolumeAsync()
    {
        var volumes = await region.Volumes.ListStatusAsync("*", session.Cancellation).ConfigureAwait(false);
        var lacking = volumes.Where(volume => volume is { WantsBackups: true, Data.Backups.Count: 0 }).OrderBy(volume => volume.State != "ready");
        if (lacking.FirstOrDefault() is not { } next) return null;
        var failure = next.Data.Ended.FirstOrDefault(ended => _begun.Contains(ended.Id))?.Problem ?? (next.State == "ready" ? "" : next.Obstacle);
        if (failure.Length > 0) throw new SetupException($"Cannot back up volume {next.Name} in {target}. {failure}.");
        if (next.Data.Operation is null)
            _begun.Add((await region.Volumes.BeginAsync(next, VolumeDataRequest.Backup, session.Cancellation).ConfigureAwait(false)).OperationId);
        return $"Volume {next.Name} has no backup in {target} yet.";
    }
}
