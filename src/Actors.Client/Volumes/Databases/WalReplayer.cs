using System.Globalization;
using Actors.Client.Images;
using Actors.Client.Streams;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// Answers <see cref="VolumeMethods.Replay"/>. PostgreSQL gets each segment when it asks for it, and deletes those before its last checkpoint. So the
/// space does not grow with the archive.
/// </summary>
/// <param name="stage">Has the <see cref="VolumeDirectories.Content"/>. No task can reach it.</param>
internal sealed class WalReplayer(TaskImage image, string stage, HostVolume volume, WalDelivery delivery, CancellationToken cancellationToken)
{
    private const int SegmentsPerCheckpoint = 8;

    // PostgreSQL says this where no commit is later than the target.
    private const string NoLaterCommit = "recovery ended before configured recovery target was reached";

    // The arguments are max_wal_size and the options of the target. A replication slot would keep all segments. An exit code above 125 ends the server.
    private const string Script = """
        size=$1; shift
        rm -rf "$PGDATA/standby.signal" "$PGDATA"/pg_replslot/*
        : >"$PGDATA/recovery.signal"
        start_server $log_only "$@" -c 'restore_command=echo "wants %f"; read -r code || code=200; exit $code' -c recovery_target_timeline=current \
          -c recovery_target_action=promote -c hot_standby=off -c wal_recycle=off -c "max_wal_size=$size" -c checkpoint_completion_target=0 \
          -c recovery_min_apply_delay=0 -c archive_cleanup_command= -c recovery_end_command=
        stop_server
        ask_files 'SELECT count(*) FROM pg_database WHERE datconnlimit = -2'
        echo "invalid $answer"
        """;

    private const string PreviewScript = $"TZ=UTC pg_waldump -p {WalSpool.Inside} \"$1\" \"$2\" | grep -E '{DropFinder.Filter}'";

    private OfflineDatabase _database = null!;
    private SegmentStream _segments = null!;
    private int _unread = delivery.Segments;
    private bool _hasReachedEnd;
    private int _invalidDatabases;

    private string Container => $"actors-replay-{volume.Id}";

    private string Content => Path.Combine(stage, VolumeDirectories.Content);

    private string Log => Path.GetFullPath(Path.Combine(Content, _database.Layout.Folder, "pg_wal"));

    private VolumeOperation Operation => volume.Data!.Operation!;

    /// <exception cref="IOException">The database cannot apply all of the log.</exception>
    public async Task RunAsync(AnswerInput input)
    {
        _database = await BlockingWork.RunAsync(() => OfflineDatabase.Find(image, Content)).ConfigureAwait(false);
        await using var pieces = input.ReadAllAsync(cancellationToken).GetAsyncEnumerator(cancellationToken);
        _segments = new SegmentStream(pieces, Operation.Backup!.Wal!.Line);
        var target = Operation.Replay!.To is { } to ? await FindTargetAsync(to).ConfigureAwait(false) : [];
        await ReadNextAsync().ConfigureAwait(false);
        if (delivery.IsOfLaterGeneration) await BlockingWork.RunAsync(CheckContinuation).ConfigureAwait(false);

        var problem = await RecoverAsync(target).ConfigureAwait(false);
        if (problem == NoLaterCommit) problem = await RecoverAsync(target = []).ConfigureAwait(false);
        if (problem is not null) throw new IOException($"PostgreSQL cannot replay its WAL: {problem}");

        // PostgreSQL takes a segment that it cannot read for the end of the log.
        if (target.Length == 0 && !_hasReachedEnd) throw new IOException($"PostgreSQL has stopped in {_segments.Current.Name}, before the end of its WAL");
        if (Operation.Replay.To is not null && _invalidDatabases > (_database.Setup?.InvalidDatabases ?? 0))
            throw new IOException("At that time, DROP DATABASE had already made a database invalid. Choose an earlier time");
        while (_unread > 0) await ReadNextAsync().ConfigureAwait(false);
        await BlockingWork.RunAsync(() => Inodes.FlushFileSystem(stage)).ConfigureAwait(false);
    }

    private async Task<string[]> FindTargetAsync(DateTimeOffset to)
    {
        var drop = new DropFinder(to);
        if (delivery.Previews > 0) await PreviewAsync(drop).ConfigureAwait(false);
        return drop.Position is { } position
            ? ["-c", $"recovery_target_lsn={position}", "-c", "recovery_target_inclusive=off"]
            : ["-c", string.Create(CultureInfo.InvariantCulture, $"recovery_target_time={to.UtcDateTime:yyyy-MM-dd HH:mm:ss.ffffff}+00")];
    }

    // In an image without these programs, the check for invalid databases remains.
    private async Task PreviewAsync(DropFinder drop)
    {
        var folder = Directory.CreateDirectory(Path.Combine(stage, "wal")).FullName;
        List<string> names = [];
        while (names.Count < delivery.Previews)
        {
            await _segments.ReadNextAsync().ConfigureAwait(false);
            names.Add(_segments.Current.Name);
            await BlockingWork.RunAsync(() => Unpack(Path.Combine(folder, names[^1]))).ConfigureAwait(false);
        }

        _database.Give(folder);
        var reader = new OfflineDatabase(image, Content, _database.Layout, _database.Setup) { Mounts = [new(folder, WalSpool.Inside, ReadOnly: true)] };
        await reader.RunAsync(Container, PreviewScript, [names[0], names[^1]], Read, cancellationToken).ConfigureAwait(false);
        VolumeDirectories.Remove(folder);

        Task Read(IDriverExec container, string line)
        {
            drop.Read(line);
            return Task.CompletedTask;
        }
    }

    // A primary may have written records that never reached the standby which took over.
    private void CheckContinuation()
    {
        using var own = PlainFiles.OpenToRead(Content, Path.Combine(Log, _segments.Current.Name)) is { } file ? new FileStream(file, FileAccess.Read) : null;
        if (own is not null && !_segments.Continues(own))
            throw new IOException("This backup has changes that never reached the standby, so the WAL archive does not continue it. Choose a backup with -at");
    }

    private Task<string?> RecoverAsync(string[] target)
    {
        var size = string.Create(CultureInfo.InvariantCulture, $"{SegmentsPerCheckpoint * (_segments.Current.Size >> 20)}MB");
        return _database.RunAsync(Container, Script, [size, .. target], AnswerAsync, cancellationToken);
    }

    private async Task AnswerAsync(IDriverExec container, string line)
    {
        switch (line.Split(' '))
        {
            case ["wants", var name]:
                var isDelivered = WalSegment.IsName(name) && await TryDeliverAsync(name).ConfigureAwait(false);
                await container.WriteAsync((isDelivered ? "0\n"u8 : "1\n"u8).ToArray(), cancellationToken).ConfigureAwait(false);
                break;
            case ["invalid", var count] when int.TryParse(count, CultureInfo.InvariantCulture, out var number):
                _invalidDatabases = number;
                break;
        }
    }

    // PostgreSQL has the segments before the current one.
    private async Task<bool> TryDeliverAsync(string name)
    {
        while (_unread > 0 && string.CompareOrdinal(_segments.Current.Name, name) < 0) await ReadNextAsync().ConfigureAwait(false);
        _hasReachedEnd |= _unread == 0 && string.CompareOrdinal(_segments.Current.Name, name) <= 0;
        if (_segments.Current.Name != name) return false;
        await BlockingWork.RunAsync(Deliver).ConfigureAwait(false);
        return true;
    }

    private void Deliver()
    {
        var path = Path.Combine(stage, "segment");
        Unpack(path);
        using var log = HeldDirectory.Open(Content, Log, out var obstacle) ?? throw new IOException(obstacle);
        File.Move(path, log.At("RECOVERYXLOG"), overwrite: true);
    }

    private void Unpack(string path)
    {
        DiskReserve.Demand(stage, _segments.Current.Size);
        _segments.Unpack(path);
        ThisMachine.Files.SetMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        _database.Give(path);
    }

    private Task ReadNextAsync()
    {
        _unread--;
        return _segments.ReadNextAsync();
    }
}
