using System.Security.Cryptography;
using System.Text;
using Actors.Machine;
using Actors.Server.Backups.Repositories;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Volumes;
using Actors.Tls;

namespace Actors.Server.Backups;

/// <summary>The last backup from which the whole region can be recovered.</summary>
/// <param name="At">When it began; null: there is none.</param>
/// <param name="Content">See <see cref="RegionBackup.ContentOf"/>.</param>
/// <param name="Problem">Why the last attempt failed, or null.</param>
public sealed record RegionBackupStatus(DateTimeOffset? At, string Content, string? Problem)
{
    public static RecordKey<RegionBackupStatus> Key { get; } = new("region-backup", BackupsJson.Default.RegionBackupStatus);

    public bool HasVolumesOf(RegionState state) => Content == RegionBackup.ContentOf(state);
}

/// <summary>Saves what new machines need beside the volumes: the state, the CA, and the images of jobs. <see cref="RegionRecovery"/> reads it.</summary>
internal sealed class RegionBackup(
    ServerOptions options, IRegion region, IServerOperations operations, BackupRepositories repositories,
    Keyring keyring, RegionRecords records, ImageStore images, FileTransfers transfers, TimeProvider time)
{
    /// <summary>Like all paths in the backup, it is relative to the data directory.</summary>
    public const string StateFile = "backups/region.snap";

    /// <summary>A new region with the same name and target has another key, and so leaves this repository alone.</summary>
    public static string RepositoryOf(Keyring keyring, string region) => $"regions/{Convert.ToHexStringLower(keyring.Derive($"backups of {region}"))[..16]}/";

    /// <summary>Changes with each backup of a volume and each move of an archive, which a recovery finds through the saved state.</summary>
    public static string ContentOf(RegionState state)
    {
        var backups = string.Concat(state.Operator.HostVolumes.Values.Select(volume => $"{volume.LastBackup()?.Id}{volume.Data?.Archive?.Links?[^1].To}"));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(backups)));
    }

    public bool IsDue(RegionState state, DateTimeOffset now) => records.Find(state, RegionBackupStatus.Key) is { At: { } at, Problem: null } last
        ? (now - at).Duration() >= options.Backups.Interval || !last.HasVolumesOf(state)
        : state.Jobs.Count + state.Operator.HostVolumes.Count > 0;

    public async Task RunAsync(long term, CancellationToken cancellationToken)
    {
        var status = new RegionBackupStatus(time.GetUtcNow(), ContentOf(region.State), null);
        try
        {
            await SaveAsync(term, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            await records.ChangeAsync(RegionBackupStatus.Key, last => new(last?.At, "", e.Message), cancellationToken).ConfigureAwait(false);
            throw;
        }

        await records.ChangeAsync(RegionBackupStatus.Key, _ => status, cancellationToken).ConfigureAwait(false);
    }

    private async Task SaveAsync(long term, CancellationToken cancellationToken)
    {
        await keyring.CheckMasterAsync(region, cancellationToken).ConfigureAwait(false);
        var (repository, root) = (RepositoryOf(keyring, region.Name), Path.GetFullPath(options.DataDir));
        var hadBackups = records.Find(region.State, RegionBackupStatus.Key)?.At is not null;
        var restic = await repositories.OpenAsync(repository, term, hadBackups, cancellationToken).ConfigureAwait(false);

        PrivateFiles.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, StateFile))!);
        await using (var state = await operations.SaveStateAsync(cancellationToken).ConfigureAwait(false))
        await using (var file = PrivateFiles.Create(Path.Combine(root, StateFile)))
            await state.Content.CopyToAsync(file, cancellationToken).ConfigureAwait(false);

        // Tags and digests of all images are in the state, so all their layers are saved. With a bucket, they outlive the servers anyway.
        var hasImages = transfers.Bucket is null;
        if (hasImages) await FetchImagesAsync(cancellationToken).ConfigureAwait(false);
        var authority = new OwnCertificates(root, region.Name, time).AuthorityFiles;
        var paths = authority.Concat(hasImages ? [images.BlobsFolder] : []).Where(Path.Exists).Select(path => Path.GetRelativePath(root, path));
        var backups = new RegionRepository(restic, ListIdsAsync, time);
        await backups.AddAsync(root, [StateFile, .. paths], cancellationToken).ConfigureAwait(false);
        await backups.MaintainAsync(repositories.Store, repository, cancellationToken).ConfigureAwait(false);

        async Task<IReadOnlyList<string>> ListIdsAsync(CancellationToken token) =>
            RegionRepository.IdsOf(await repositories.Store.ListAsync(repository + "snapshots/", token).ConfigureAwait(false));
    }

    // What no server has any more is shown by "pbm image list", and must not prevent the backup of the rest.
    private async Task FetchImagesAsync(CancellationToken cancellationToken)
    {
        foreach (var image in region.State.Operator.Images.Images.Values)
        {
            foreach (var blob in image.Blobs) await transfers.FetchAsync(image.Namespace, blob.Digest, cancellationToken).ConfigureAwait(false);
        }
    }
}
