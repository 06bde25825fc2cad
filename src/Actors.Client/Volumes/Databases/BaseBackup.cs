using System.Text;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Databases;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// The backup of a PostgreSQL that goes on writing. Its files may be read in any order. The backup also gets the log of that time and a
/// <c>backup_label</c>, so a server that starts on it repairs them, without the archive.
/// </summary>
/// <param name="root">The directory of the volume.</param>
/// <param name="first">The segment in which the backup began.</param>
internal sealed class BaseBackup(BackupSession session, string root, BaseBackupFiles files, WalSegment first, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    private byte[] _control = [];
    private string _label = "";
    private long _lastSegment;

    public BaseBackupFiles Files => files;

    /// <summary>Whether the log covers all files of the volume. It is known after <see cref="StopAsync"/>.</summary>
    public bool CoversVolume { get; private set; }

    /// <returns>Null if no PostgreSQL runs with all its files in the volume, or if it refuses. Its reason is then in the log of its backups.</returns>
    public static async Task<BaseBackup?> TryBeginAsync(ClientContext context, HostVolume volume, CancellationToken cancellationToken)
    {
        var tasks = new VolumeTasks(context);
        var root = context.Volumes.CurrentPathOf(volume);
        if (tasks.FindPostgres(volume) is not { } server) return null;
        var segment = await BlockingWork.RunAsync(() => FindOpenSegment(root)).ConfigureAwait(false);
        if (segment is null || DatabaseFiles.FindPostgres(root) is not { } data) return null;

        BackupSession? session = null;
        BaseBackup? backup = null;
        try
        {
            // The log grows during the backup. The database matters more.
            session = await BackupSession.OpenAsync(server.Running, context.Time, () => DiskReserve.Demand(root, 0), cancellationToken).ConfigureAwait(false);
            var start = await session.StartAsync().ConfigureAwait(false);
            if (!DatabaseFiles.NamesIn(root, Path.Combine(data, "pg_replslot")).Contains(BackupSession.Slot))
                throw new IOException("PostgreSQL runs on other files than those in the volume");
            return backup = new BaseBackup(session, root, new BaseBackupFiles(root, data), segment with { Number = start / segment.Size }, cancellationToken);
        }
        catch (Exception e) when (e is IOException or DriverException)
        {
            tasks.AppendLog(server, "backup", $"Cannot read the database in place, so this backup freezes it. {e.Message}");
            return null;
        }
        finally
        {
            if (backup is null && session is not null) await session.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Runs work that is of no use once the session has ended, and cancels it then.</summary>
    public async Task WatchAsync(Func<CancellationToken, Task> run)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var work = run(abort.Token);
        var ended = await Task.WhenAny(work, session.Failure).ConfigureAwait(false);
        await abort.CancelAsync().ConfigureAwait(false);
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.ConfigureAwait(false);
    }

    /// <summary>Follows the copy of the data. The next pass copies the log.</summary>
    public async Task StopAsync()
    {
        _control = await BlockingWork.RunAsync(ReadControl).ConfigureAwait(false);
        (var end, _label) = await session.StopAsync().ConfigureAwait(false);
        _lastSegment = (end - 1) / first.Size;
        files.AddLog(first.Number, _lastSegment);
        CoversVolume = !await BlockingWork.RunAsync(files.HasOtherFiles).ConfigureAwait(false);
    }

    /// <summary>Checks that a copy has the whole log, and adds the files that no pass has copied.</summary>
    public Task CompleteAsync(string content) => BlockingWork.RunAsync(() =>
    {
        using var writer = new TreeWriter(content);
        var like = Inodes.Read(Path.Join(root, files.PathOf(BaseBackupFiles.Control))) ?? throw NoControl();
        Add(BaseBackupFiles.Control, _control);
        Add(BaseBackupFiles.Label, Encoding.UTF8.GetBytes(_label));
        for (var segment = first; segment.Number <= _lastSegment; segment = segment with { Number = segment.Number + 1 })
        {
            // A segment that the server has used again may have changed while it was copied.
            if (!Has(content, segment) || !Has(root, segment))
                throw new IOException("PostgreSQL has deleted a part of the log that the backup needs. Raise its max_slot_wal_keep_size");
            Add($"{BaseBackupFiles.Log}/archive_status/{segment.Name}.done", []);
        }

        // With the time of its creation, restic never takes the file for that of an earlier backup.
        void Add(string name, byte[] bytes)
        {
            var path = files.PathOf(name);
            writer.Create(path, like with { Size = bytes.Length }, "");
            writer.Write(0, bytes);
            writer.Finish(path, like with { Modified = Inodes.Read(Path.Join(content, path))!.Value.Modified }, new Dictionary<string, byte[]>());
        }
    });

    public ValueTask DisposeAsync() => session.DisposeAsync();

    // The server that the image starts for its init scripts ends at any moment.
    private static WalSegment? FindOpenSegment(string root) => DatabaseFiles.HasTemporaryServer(root) == false ? DatabaseFiles.FindLastSegment(root) : null;

    private static IOException NoControl() => new($"Cannot read {BaseBackupFiles.Control} of PostgreSQL");

    private bool Has(string volume, WalSegment segment) =>
        DatabaseFiles.ReadSegment(volume, Path.Join(volume, files.PathOf(BaseBackupFiles.Log)), segment.Name) is not null;

    // On ext4, a read can see half of a write. The log does not repair this file.
    private byte[] ReadControl()
    {
        for (byte[]? earlier = null; ; cancellationToken.ThrowIfCancellationRequested())
        {
            var bytes = DatabaseFiles.ReadOfPostgres(root, BaseBackupFiles.Control) ?? throw NoControl();
            if (earlier?.SequenceEqual(bytes) == true) return bytes;
            earlier = bytes;
        }
    }
}
