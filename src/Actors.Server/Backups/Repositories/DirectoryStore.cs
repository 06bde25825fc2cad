using System.Net.Http.Headers;
using System.Security.Cryptography;
using Actors.Machine;
using Actors.Server.Storage;

namespace Actors.Server.Backups.Repositories;

/// <summary>Repositories on the disk of this server, in the layout that restic reads by itself.</summary>
internal sealed class DirectoryStore(string root, TimeProvider time) : IRepositoryStore
{
    /// <summary>Restic's packs have at most 128 MiB and one more chunk.</summary>
    public const long MaxFileBytes = 256L << 20;

    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(1);

    /// <summary>A search for damage delays the end of a backup. The next one continues with the files that are left.</summary>
    private static readonly TimeSpan SearchWithin = TimeSpan.FromMinutes(1);

    private readonly HashChecks _checks = new(time);

    public string PathOf(string name) => Path.Combine(root, name);

    /// <summary>Whether a file exists and has the hash in its name. <see cref="RepositoryPath.Config"/> has none, and so only needs to exist.</summary>
    /// <param name="trustedFor">The age up to which an earlier result is used.</param>
    public async Task<bool> IsIntactAsync(string name, TimeSpan trustedFor, CancellationToken cancellationToken)
    {
        if (RepositoryPath.IsConfig(name)) return File.Exists(PathOf(name));
        try
        {
            return await _checks.IsIntactAsync(PathOf(name), trustedFor, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Checks the files of a folder that have changed, or were not checked for a week.</summary>
    public async Task<HashSet<string>> FindDamagedAsync(string folder, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var damaged = new HashSet<string>();
        var files = await ListAsync(folder, cancellationToken).ConfigureAwait(false);
        foreach (var (name, _) in files.TakeWhile(_ => time.GetElapsedTime(began) < SearchWithin))
        {
            if (!await IsIntactAsync(name, HashChecks.LongestTrust, cancellationToken).ConfigureAwait(false)) damaged.Add(name);
        }

        return damaged;
    }

    public Task<IReadOnlyList<(string Name, long Bytes)>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        var directory = new DirectoryInfo(Path.Combine(root, folder));
        var files = directory.Exists ? directory.EnumerateFiles("*", SearchOption.AllDirectories) : [];
        return Task.FromResult<IReadOnlyList<(string, long)>>([.. files.Select(file => (Path.GetRelativePath(root, file.FullName), file.Length))]);
    }

    public Task<FilePart?> OpenAsync(string name, RangeItemHeaderValue? range, CancellationToken cancellationToken)
    {
        if (!File.Exists(PathOf(name))) return Task.FromResult<FilePart?>(null);
        var file = File.OpenRead(PathOf(name));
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
            var path = PathOf(name);
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            AtomicFile.Move(file.Name, path);
            _checks.Accept(path);
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var path = PathOf(name);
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
            if (!RepositoryPath.IsConfig(name) && !name.EndsWith(sha256, StringComparison.Ordinal))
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
