using System.Globalization;
using System.Text.Json;
using Actors.Client.Streams;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;

namespace Actors.Client.Volumes.Databases;

/// <summary>Answers <see cref="VolumeMethods.CollectWal"/>. A segment is deleted only when the leader says that the target has it.</summary>
internal sealed class WalHandover(ClientContext context)
{
    // The commit has the present time, so that a restore to any earlier moment finds its end. The last line is the end of the closed segment.
    public const string FlushScript = """sql -d template1 -c 'SELECT txid_current()' -c "SELECT pg_switch_wal() - '0/0'" """;

    private static readonly TimeSpan FlushWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestBacklog = TimeSpan.FromMinutes(2);

    private readonly VolumeTasks _tasks = new(context);

    public async Task AnswerAsync(HostVolume volume, WalCollection collection, AnswerWriter write, CancellationToken cancellationToken)
    {
        var spool = context.Volumes.Directories.SpoolOf(volume.Id, volume.Generation);
        if (collection.Flushes && spool.Exists) await FlushAsync(volume, cancellationToken).ConfigureAwait(false);
        var (report, oldest) = await Task.Run(() => Look(volume, spool, collection), cancellationToken).ConfigureAwait(false);
        await using var content = oldest?.Content;
        byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(report, StreamJson.Default.WalReport), (byte)'\n'];
        await write(line, cancellationToken).ConfigureAwait(false);
        var buffer = new byte[BlockingWork.BufferSize];
        while (content is not null && await content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var read)
            await write(buffer[..read], cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="VolumeMethods.CloseSegment"/>
    public async Task CloseSegmentAsync(HostVolume volume, string backupId, AnswerWriter write, CancellationToken cancellationToken)
    {
        var isArchived = context.Volumes.Directories.SpoolOf(volume.Id, volume.Generation).Exists;
        if (!isArchived || FindServer(volume) is not { } server) throw new StreamException(409, "No database with a WAL archive is running");
        var segment = await BlockingWork.RunAsync(() => FindSegmentOfWholeVolume(volume, backupId)).ConfigureAwait(false);

        var result = await TaskScripts.RunAsync(server.Running, PostgresTasks.Command(FlushScript), "", FlushWithin, cancellationToken).ConfigureAwait(false);
        if (result.Problem is not null || !long.TryParse(result.Output.Trim().Split('\n')[^1], CultureInfo.InvariantCulture, out var end))
            throw new StreamException(409, $"PostgreSQL has not closed its segment: {result.Problem}");
        var report = new WalReport { IsOn = true, Line = segment.LineIn(volume.Generation), Number = (end - 1) / segment.Size };
        await write(JsonSerializer.SerializeToUtf8Bytes(report, StreamJson.Default.WalReport), cancellationToken).ConfigureAwait(false);
    }

    private WalSegment FindSegmentOfWholeVolume(HostVolume volume, string backupId)
    {
        var root = context.Volumes.CurrentPathOf(volume);
        var files = DatabaseFiles.FindPostgres(root) is { } data ? new BaseBackupFiles(root, data) : null;
        if (files is null || files.HasOtherFiles() || DatabaseFiles.FindLastSegment(root) is not { } segment)
            throw new StreamException(409, "The log of the database does not cover all files of the volume");
        var difference = TopLevelFiles.Read(root).FindDifference(context.Volumes.Directories.TopLevelFilesOf(volume), backupId);
        return difference is null ? segment : throw new StreamException(409, difference);
    }

    private (WalReport Report, SpooledSegment? Oldest) Look(HostVolume volume, WalSpool spool, WalCollection collection)
    {
        if (collection.Stored is { } stored) spool.Delete(stored);
        var report = new WalReport { IsOn = spool.Exists };
        if (spool.OpenOldest() is { } oldest)
        {
            var line = oldest.Segment.LineIn(volume.Generation);
            return (report with { File = oldest.File, Line = line, Number = oldest.Segment.Number, ClosedAt = oldest.ClosedAt }, oldest);
        }

        var isStuck = report.IsOn && FindServer(volume) is not null && context.Time.GetUtcNow() - FindBacklog(volume) > LongestBacklog;
        return (isStuck ? report with { Problem = "PostgreSQL cannot archive its WAL. See its logs" } : report, null);
    }

    // What cannot be closed now is closed within a minute anyway. The leader sees how far the archive reaches.
    private async Task FlushAsync(HostVolume volume, CancellationToken cancellationToken)
    {
        if (FindServer(volume) is not { } server) return;
        var command = PostgresTasks.Command(FlushScript);
        if (await TaskScripts.RunAsync(server.Running, command, "", FlushWithin, cancellationToken).ConfigureAwait(false) is { Problem: not null }) return;
        for (var begun = context.Time.GetTimestamp(); context.Time.GetElapsedTime(begun) < FlushWithin && FindBacklog(volume) is not null;)
            await Task.Delay(LookAgain, context.Time, cancellationToken).ConfigureAwait(false);
    }

    private VolumeTask? FindServer(HostVolume volume) =>
        _tasks.Of(volume).FirstOrDefault(found => found.Writes && TaskMeta.ContinuousBackup.Read(found.Task.Meta));

    private DateTimeOffset? FindBacklog(HostVolume volume) =>
        context.Volumes.Shown.GetValueOrDefault(volume.Name) is { } shown && shown.Generation == volume.Generation
            ? DatabaseFiles.FindBacklog(shown.Path)
            : null;
}
