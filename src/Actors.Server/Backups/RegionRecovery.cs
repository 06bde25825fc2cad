using Actors.Machine;
using Actors.Server.Backups.Repositories;
using Actors.Server.Storage;
using Actors.Server.Variables;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Server.Backups;

/// <summary>Makes the data directory of a first server from the last <see cref="RegionBackup"/>. <see cref="RecoveryStart"/> does the rest.</summary>
public static class RegionRecovery
{
    /// <exception cref="IOException">The target has no such backup, or it is damaged.</exception>
    /// <exception cref="KeyringException">The file has no key.</exception>
    /// <exception cref="StorageException">The saved state is damaged.</exception>
    public static async Task<BackupSummary> RestoreAsync(
        BackupOptions options, string region, string keyFile, string dataDir, TimeProvider time, CancellationToken cancellationToken)
    {
        using var keyring = new Keyring(new KeyringOptions { MasterKeyFile = keyFile }, time, NullLogger<Keyring>.Instance);
        var repository = RegionBackup.RepositoryOf(keyring, region);
        var restic = new Restic(BackupRepositories.AddressOf(options, repository), BackupRepositories.PasswordOf(keyring, repository))
        {
            Variables = new Dictionary<string, string>
            {
                ["AWS_ACCESS_KEY_ID"] = options.S3.AccessKeyId,
                ["AWS_SECRET_ACCESS_KEY"] = options.S3.SecretAccessKey,
                ["AWS_DEFAULT_REGION"] = options.S3.Region,
            },
        };
        try
        {
            await restic.RestoreAsync("latest", dataDir, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new IOException($"Cannot read {repository} in {options.Target}. Check the key, the target and the region's name ({region}). {e.Message}", e);
        }

        var file = Path.Combine(dataDir, RegionBackup.StateFile);
        await File.WriteAllTextAsync(RecoveryStart.MarkIn(dataDir), $"{StateBackups.Inspect(file).Index}", cancellationToken).ConfigureAwait(false);
        return StateBackups.Restore(file, dataDir);
    }
}
