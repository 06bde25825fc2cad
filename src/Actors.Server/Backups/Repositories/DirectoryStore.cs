using System.Net.Http.Headers;
using System.Security.Cryptography;
using Actors.Machine;

namespace Actors.Server.Backups.Repositories;

/// <summary>Repositories on the disk of this server, in the layout that restic reads by itself.</summary>
internal sealed class DirectoryStore(string root, TimeProvider time) : IRepositoryStore
{
    /// <summary>Restic's packs have at most 128 MiB and one more chunk.</summary>
    public const long MaxFileBytes = 256L << 20;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    public Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var directory = new DirectoryInfo(Path.Combine(root, folder));
        var files = directory.Exists ? directory.EnumerateFiles("*", SearchOption.AllDirectories) : [];
        return Task.FromResult<IReadOnlyList<(string, long)>>([.. files.Select(file => (Path.GetRelativePath(root, file.FullName), file.Length))]);
    }

    public Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken)
    {
        if (!File.Exists(Path.Combine(root, name))) return Task.FromResult<FilePart?>(null);
        var file = File.OpenRead(Path.Combine(root, name));
        file.Position = Math.Min(range?.From ?? 0, file.Length);
        return Task.FromResult<FilePart?>(new FilePart(file, Math.Min(range?.To ?? long.MaxValue, file.Length - 1) + 1 - file.Position));
    }

    public Task SaveAsync(string name, Stream content, CancellationToken cancellationToken)
    {
        return ReceiveAsync(name, content, (file, _) => Task.Run(() => Keep(file), cancellationToken), cancellationToken);

        void Keep(FileStream file)
        {
            file.Flush(flushToDisk: true);
            file.Dispose();
            var path = Path.Combine(root, name);
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Move(file.Name, path, overwrite: true);
            ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(path)!);
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var path = Path.Combine(root, name);
        if (!File.Exists(path)) return Task.CompletedTask;
        File.Delete(path);
        ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(path)!);
        return Task.CompletedTask;
    }

    /// <summary>Writes a temporary file. Restic names files after their hashes, so checking that keeps anybody from replacing one.</summary>
    /// <param name="use">Gets the file and its SHA-256.</param>
    public async Task ReceiveAsync(string name, Stream content, Func<FileStream, string, Task> use, CancellationToken cancellationToken)
    {
        var folder = Path.Combine(root, "incoming");
        PrivateFiles.CreateDirectory(root);
        PrivateFiles.CreateDirectory(folder);
        foreach (var old in Directory.GetFiles(folder).Where(old => File.GetLastWriteTimeUtc(old) < time.GetUtcNow() - AbandonedAfter)) File.Delete(old);
        DiskReserve.Demand(folder, 0);
        var path = Path.Combine(folder, Guid.NewGuid().ToString("N"));
        try
        {
            await using var file = PrivateFiles.Create(path);
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var buffer = new byte[1 << 16];
            while (await content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var read)
            {
                if (file.Position + read > MaxFileBytes) throw new IOException($"The file {name} is larger than {MaxFileBytes >> 20} MiB");
                hash.AppendData(buffer, 0, read);
                await file.WriteAsync(buffer.AsMemory(0, read), cancellationToken).ConfigureAwait(false);
            }

            var sha256 = Convert.ToHexStringLower(hash.GetHashAndReset());
            if (Path.GetFileName(name) is not RepositoryPath.Config and var expected && expected != sha256)
                throw new IOException($"The file {name} is damaged: its content has another hash");
            file.Position = 0;
            await use(file, sha256).ConfigureAwait(false);
        }
        finally
        {
            File.Delete(path);
        }
    }
}
