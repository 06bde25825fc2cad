using Actors.Contracts.Volumes;
using Actors.Machine;
using Actors.Server.Backups.Repositories;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Server.Variables;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Server.Backups;

/// <summary>What a recovery would bring back.</summary>
/// <param name="Snapshot">The ID of restic's snapshot.</param>
/// <param name="At">When it was made, by the clock of the lost server.</param>
public sealed record RecoveryPlan(string Snapshot, DateTimeOffset At, ulong Index, int Jobs, IReadOnlyList<RecoveredVolume> Volumes);

/// <param name="IsInTarget">The target has the volume's last backup.</param>
public sealed record RecoveredVolume(HostVolume Volume, bool IsInTarget);

/// <summary>Makes the data directory of a first server from the latest <see cref="RegionBackup"/>. <see cref="RecoveryStart"/> does the rest.</summary>
public sealed class RegionRecovery
{
    private readonly BackupOptions _options;
    private readonly TimeProvider _time;
    private readonly string _region;
    private readonly string _repository;
    private readonly Restic _restic;

    /// <exception cref="KeyringException">The file has no key.</exception>
    public RegionRecovery(BackupOptions options, string region, string keyFile, TimeProvider time)
    {
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = keyFile }, time, NullLogger<Keyring>.Instance);
        _options = options;
        _time = time;
        _region = region;
        _repository = RegionBackup.RepositoryOf(keyring, region);
        _restic = new Restic(BackupRepositories.AddressOf(options, _repository), BackupRepositories.PasswordOf(keyring, _repository))
        {
            Variables = new Dictionary<string, string>
            {
                ["AWS_ACCESS_KEY_ID"] = options.S3.AccessKeyId,
                ["AWS_SECRET_ACCESS_KEY"] = options.S3.SecretAccessKey,
                ["AWS_DEFAULT_REGION"] = options.S3.Region,
            },
        };
    }

    /// <summary>Finds the latest state, and changes nothing.</summary>
    /// <exception cref="IOException">The target has no such backup, or it is damaged.</exception>
    /// <exception cref="StorageException">The saved state is damaged.</exception>
    public async Task<RecoveryPlan> PlanAsync(CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("actors-recovery-").FullName;
        try
        {
            var latest = await FetchLatestStateAsync(folder, cancellationToken).ConfigureAwait(false);
            var state = StateBackups.ReadState(Path.Combine(folder, RegionBackup.StateFile));
            var volumes = new List<RecoveredVolume>();
            foreach (var volume in state.Operator.HostVolumes.Values)
                volumes.Add(new RecoveredVolume(volume, await HasLastBackupAsync(volume, cancellationToken).ConfigureAwait(false)));
            return new RecoveryPlan(latest.Id, latest.Time, state.FindHighestIndex(), state.Jobs.Count, volumes);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <exception cref="IOException">The backup is damaged.</exception>
    /// <exception cref="StorageException">The saved state is damaged.</exception>
    public async Task<BackupSummary> RestoreAsync(RecoveryPlan plan, string dataDir, CancellationToken cancellationToken)
    {
        await _restic.RestoreAsync(plan.Snapshot, dataDir, cancellationToken).ConfigureAwait(false);
        await File.WriteAllTextAsync(RecoveryStart.MarkIn(dataDir), $"{plan.Index}", cancellationToken).ConfigureAwait(false);

        // The old nodes are replaced, so one that returns must stop its tasks.
        DataLossStart.Request(dataDir);
        return StateBackups.Restore(Path.Combine(dataDir, RegionBackup.StateFile), dataDir);
    }

    private async Task<RegionSnapshot> FetchLatestStateAsync(string folder, CancellationToken cancellationToken)
    {
        try
        {
            var backups = new RegionRepository(_restic, token => ListIdsAsync(_repository, token), _time);
            var latest = (await backups.ListAsync(cancellationToken).ConfigureAwait(false)).FirstOrDefault() ?? throw new IOException("It has no backup.");
            await _restic.RestoreAsync(latest.Id, folder, [$"--include=/{RegionBackup.StateFile}"], cancellationToken).ConfigureAwait(false);
            return latest;
        }
        catch (IOException e)
        {
            var advice = $"Check the key, the target and the region's name ({_region}).";
            throw new IOException($"Cannot read {_repository} in {_options.Target}. {advice} {e.Message}", e);
        }
    }

    private async Task<bool> HasLastBackupAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        if (volume.LastBackup() is not { } last) return false;
        var ids = await ListIdsAsync(RepositoryPath.OfVolume(volume.Id), cancellationToken).ConfigureAwait(false);
        return ids.Any(id => id.StartsWith(last.Id, StringComparison.Ordinal));
    }

    private async Task<IReadOnlyList<string>> ListIdsAsync(string repository, CancellationToken cancellationToken)
    {
        var folder = BackupTarget.Of(_options with { Target = $"{_options.Target!.TrimEnd('/')}/{repository}snapshots" }, _time);
        return RegionRepository.IdsOf(await folder.ListAsync(cancellationToken).ConfigureAwait(false));
    }
}
