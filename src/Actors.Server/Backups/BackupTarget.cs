using Actors.Machine;
using Actors.ObjectStore;

namespace Actors.Server.Backups;

internal abstract class BackupTarget
{
    /// <exception cref="ArgumentException">The target is neither an absolute path nor an address of S3.</exception>
    public static BackupTarget Of(BackupOptions options, TimeProvider time)
    {
        var target = options.Target ?? "";
        if (target.StartsWith(S3Bucket.Scheme, StringComparison.Ordinal))
            return new S3Target(new S3Bucket(target, options.S3, time));
        return Path.IsPathRooted(target) ? new DirectoryTarget(target) : throw new ArgumentException($"Backups cannot be stored in \"{target}\": expected an absolute path or s3://bucket/prefix");
    }

    /// <summary>The names and sizes of all files.</summary>
    public abstract Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Stores a file. It has its name only when it is complete.</summary>
    public abstract Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken);

    public abstract Task DeleteAsync(string name, CancellationToken cancellationToken);
}

internal sealed class DirectoryTarget(string directory) : BackupTarget
{
    public override Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken)
    {
        var folder = new DirectoryInfo(directory);
        return Task.FromResult<IReadOnlyList<(string, long)>>(folder.Exists ? [.. folder.EnumerateFiles().Select(file => (file.Name, file.Length))] : []);
    }

    public override async Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken)
    {
        PrivateFiles.CreateDirectory(directory);
        using var file = new AtomicFile(Path.Combine(directory, name), AtomicFileOptions.OwnerOnly);
        await backup.Content.CopyToAsync(file.Content, cancellationToken).ConfigureAwait(false);
        file.Commit();
    }

    public override Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        File.Delete(Path.Combine(directory, name));
        return Task.CompletedTask;
    }
}

internal sealed class S3Target(S3Bucket bucket) : BackupTarget
{
    internal Uri Bucket => bucket.Address;

    public override Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(CancellationToken cancellationToken) =>
        bucket.ListAsync("", cancellationToken, withFolders: false);

    public override Task SaveAsync(string name, StateBackup backup, CancellationToken cancellationToken) => bucket.PutAsync(name, backup.Content, backup.Sha256, cancellationToken);

    public override Task DeleteAsync(string name, CancellationToken cancellationToken) => bucket.DeleteAsync(name, cancellationToken);
}
