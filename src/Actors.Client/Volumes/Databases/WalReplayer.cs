using System.Globalization;
using System.Text.RegularExpressions;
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
/// Answers <see cref="VolumeMethods.Replay"/>. The job's own image recovers the staged files in single-user mode, which needs neither a network nor a
/// password.
/// </summary>
/// <param name="stage">Has the <see cref="VolumeDirectories.Content"/>. No task can reach it.</param>
internal sealed partial class WalReplayer(TaskImages images, string stage, HostVolume volume, WalDelivery delivery, CancellationToken cancellationToken)
{
    private const int KeptCharacters = 8 * 1024;

    // PostgreSQL says this where no commit is later than the target.
    private const string NoLaterCommit = "recovery ended before configured recovery target was reached";

    // The arguments are the data directory and the target. The end of the input means that the agent is gone.
    private const string Script = $"""
        exec 3<&0
        (cat <&3; kill -KILL -1) >/dev/null 2>&1 &
        rm -f "$1/postmaster.pid" "$1/standby.signal"
        : >"$1/recovery.signal"
        echo "SELECT 'reached ' || (pg_last_wal_replay_lsn() - '0/0')" | postgres --single -D "$1" \
          -c 'restore_command=gzip -dc {WalSpool.Inside}/%f{WalSpool.Suffix} >%p 2>/dev/null' -c "recovery_target_time=$2" \
          -c recovery_target_timeline=current -c recovery_target_action=promote -c hot_standby=off -c archive_mode=off -c lc_messages=C \
          -c log_destination=stderr -c log_checkpoints=off template1
        """;

    private string Content => Path.Combine(stage, VolumeDirectories.Content);

    private string Segments => Path.Combine(stage, "wal");

    private VolumeOperation Operation => volume.Data!.Operation!;

    /// <exception cref="IOException">The database cannot apply all of the log.</exception>
    public async Task RunAsync(AnswerInput input, AnswerWriter write)
    {
        WalSegment? last = null;
        await BlockingWork.AnswerAsync((from, _) => last = Receive(from), input, write, cancellationToken).ConfigureAwait(false);
        var target = Operation.Replay!.To?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff+00", CultureInfo.InvariantCulture) ?? "";
        var said = await RecoverAsync(target).ConfigureAwait(false);
        if (said.Contains(NoLaterCommit, StringComparison.Ordinal))
            said = await RecoverAsync(target = "").ConfigureAwait(false);

        var reached = ReachedPosition().Match(said);
        if (!reached.Success) throw new IOException($"PostgreSQL cannot apply its log: {Reason(said)}");

        // PostgreSQL takes a segment that it cannot read for the end of the log.
        if (target.Length == 0 && long.Parse(reached.Groups[1].Value, CultureInfo.InvariantCulture) < last!.Position)
            throw new IOException($"PostgreSQL has stopped before the end of its log, which is in {last.Name}");
        await BlockingWork.RunAsync(Finish).ConfigureAwait(false);
    }

    private static string Reason(string said)
    {
        var lines = said.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return lines.FirstOrDefault(line => line.Contains("FATAL:", StringComparison.Ordinal) || line.Contains("PANIC:", StringComparison.Ordinal))
            ?? lines.LastOrDefault("it said nothing");
    }

    /// <returns>The last segment.</returns>
    private WalSegment? Receive(Stream from)
    {
        const UnixFileMode Readable = (UnixFileMode)0b111_101_101;
        ThisMachine.Files.SetMode(Directory.CreateDirectory(Segments).FullName, Readable);
        var reader = new BinaryReader(from);
        WalSegment? segment = null;
        for (var received = 0; received < delivery.Segments; received++)
        {
            var length = reader.ReadInt32();
            if (length is < 0 or > WalReport.MaxBytes) throw new IOException($"A segment has {length} bytes");
            DiskReserve.Demand(stage, length);
            var content = new byte[length];
            from.ReadExactly(content);
            segment = WalSegment.ReadOfLine(Operation.Backup!.Wal!.Line, WalSegment.ReadHeader(new MemoryStream(content)))
                ?? throw new IOException("A segment of the archive is damaged");
            var path = Path.Combine(Segments, segment.Name + WalSpool.Suffix);
            File.WriteAllBytes(path, content);
            ThisMachine.Files.SetMode(path, Readable);
        }

        return segment;
    }

    /// <returns>The end of what PostgreSQL wrote.</returns>
    private async Task<string> RecoverAsync(string target)
    {
        var data = DatabaseFiles.FindPostgres(Content) ?? throw new IOException("The backup has no files of PostgreSQL");
        var (user, group) = ThisMachine.Files.OwnersOf(data) ?? throw new IOException("The owner of the database's files is unknown");
        TaskMount[] mounts = [new(Content, delivery.Folder, ReadOnly: false), new(Segments, WalSpool.Inside, ReadOnly: true)];
        string[] arguments = [Path.Join(delivery.Folder, Path.GetRelativePath(Content, data)), target];
        var script = new ImageScript($"actors-replay-{volume.Id}", string.Create(CultureInfo.InvariantCulture, $"{user}:{group}"), mounts, Script, arguments);
        await using var run = await images.RunAsync(delivery.Image, script, cancellationToken).ConfigureAwait(false);
        var said = await TaskScripts.ReadEndAsync(run, KeptCharacters, cancellationToken).ConfigureAwait(false);
        var code = await run.Exited.WaitAsync(cancellationToken).ConfigureAwait(false);
        return code == 0 ? said : ReachedPosition().Replace(said, "");
    }

    private void Finish()
    {
        VolumeDirectories.Remove(Segments);
        Inodes.FlushFileSystem(stage);
    }

    [GeneratedRegex("\"reached ([0-9]{1,18})\"")]
    private static partial Regex ReachedPosition();
}
