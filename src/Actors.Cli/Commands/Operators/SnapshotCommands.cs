using System.Globalization;
using System.Security.Cryptography;
using Actors.Agent;
using Actors.Agent.Security;
using Actors.Cli.CommandLine;
using Actors.Cli.Http;
using Actors.Cli.Terminal;
using Actors.Machine;
using Actors.Server.Storage;
using Actors.Tls;

namespace Actors.Cli.Commands.Operators;

/// <summary><c>pbm operator snapshot …</c> and <c>pbm operator storage migrate</c>.</summary>
internal static class SnapshotCommands
{
    private static readonly Flag DataDir = Flag.Text("data-dir", "path", "Data directory of the server.");

    public static Command MakeSave() => new(
        "operator snapshot save",
        "[file]",
        "Save a snapshot of the region's state to a file. Default: a new file in the current directory.",
        [RaftCommands.Stale],
        0,
        1,
        SaveAsync);

    public static Command MakeInspect() => new(
        "operator snapshot inspect",
        "<file>",
        "Verify a snapshot and show its contents.",
        [],
        1,
        1,
        async invocation =>
        {
            await invocation.Cli.Out.WriteLineAsync(Describe(Run(() => StateBackups.Inspect(invocation.Cli.FullPath(invocation.Arguments[0]))))).ConfigureAwait(false);
            return 0;
        });

    public static Command MakeRestore() => new(
        "operator snapshot restore",
        "<file>",
        "Restore the region's state from a snapshot, on all servers. Tasks that are in the snapshot keep running; others are stopped.\n\nWith -data-dir, create the data directory of a new server from the snapshot instead. Start that server with the same -bootstrap-expect and -join as the others; servers with empty data directories join it automatically. The old servers must not run anymore.",
        [DataDir],
        1,
        1,
        RestoreAsync);

    public static Command MakeList() => new(
        "operator snapshot list",
        "",
        "List scheduled backups. If the last attempt failed, the error is shown.",
        [Output.Json, Output.Template],
        0,
        0,
        ListAsync);

    public static Command MakeMigrate() => new(
        "operator storage migrate",
        "",
        "Migrate the log of a single server from SQLite to Raft, so that more servers can join.\n\nStop the server first. Then start it with -bootstrap-expect 3 and -join. Start two more servers with empty data directories and join tokens from \"pbm server token\".",
        [DataDir],
        0,
        0,
        async invocation =>
        {
            using var folder = Hold(invocation);
            ulong index;
            try
            {
                index = await StateBackups.MigrateAsync(folder.Path, invocation.Setting("region") ?? "global", invocation.Cancellation).ConfigureAwait(false);
            }
            catch (StorageException e)
            {
                throw new CommandFailedException(e.Message, 1, e);
            }

            await invocation.Cli.Out.WriteLineAsync($"The region's log is migrated up to index {index}. The database is kept as migrated-region.db").ConfigureAwait(false);
            return 0;
        });

    private static async Task<int> RestoreAsync(Invocation invocation)
    {
        var (cli, file) = (invocation.Cli, invocation.Cli.FullPath(invocation.Arguments[0]));
        if (invocation.Flags.Has("data-dir"))
        {
            using var folder = Hold(invocation);
            var restored = Run(() => StateBackups.Restore(file, folder.Path));

            // The server gets certificates when it starts, as a new one does.
            Directory.CreateDirectory(OwnCertificates.FolderIn(folder.Path));
            if (restored.HasTokens)
                new AccessDefault(folder.Path, invocation.Setting("region") ?? "global", cli.Time).Enable(always: true);
            await cli.Out.WriteLineAsync($"{Describe(restored)}\n\nRestored to {folder.Path}").ConfigureAwait(false);
            if (restored.HasTokens)
                await cli.Out.WriteLineAsync("Access control is enabled again: callers need their tokens.").ConfigureAwait(false);
            if (restored.HasKeys)
                await cli.Out.WriteLineAsync("Variables can only be decrypted with the master key (keyring.master-key-file). If this is another machine, copy the key file to it before you start the server.").ConfigureAwait(false);
            return 0;
        }

        var saved = Run(() => StateBackups.Inspect(file));
        using var api = new ApiClient(invocation);
        var snapshot = await File.ReadAllBytesAsync(file, invocation.Cancellation).ConfigureAwait(false);
        var answer = await api.Operator.RestoreSnapshotAsync(snapshot, invocation.Cancellation).ConfigureAwait(false);
        await cli.Out.WriteLineAsync($"Restored the state of index {saved.Index}: {saved.Jobs} jobs, {saved.Allocations} allocations. The region continues at index {answer.Index}.").ConfigureAwait(false);
        return 0;
    }

    private static async Task<int> ListAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var answer = await api.Operator.GetSnapshotScheduleAsync(invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer))
            return 0;
        var cli = invocation.Cli;
        if (answer.Target is not { Length: > 0 } target)
        {
            await cli.Out.WriteLineAsync("No backups are scheduled. Set server.backups.target in the configuration of the servers.").ConfigureAwait(false);
            return 0;
        }

        await cli.Out.WriteLineAsync(Columns.Pairs([("Target", target), ("Interval", answer.Interval), ("Kept", $"{answer.Keep}")])).ConfigureAwait(false);
        await cli.Out.WriteLineAsync("\n" + (answer.Backups.Any()
            ? Columns.Table([["Name", "Time", "Index", "Size"], .. answer.Backups.Select(b => Output.Row(b.Name, Times.Show(b.Time, cli.Time), $"{b.Index}", $"{b.Bytes}"))])
            : "No backups yet.")).ConfigureAwait(false);
        var lag = answer.HasLatestVolumes ? "" : ", without the newest backups of volumes";
        if (answer.RecoveryPoint is { Year: > 1 } point)
            await cli.Out.WriteLineAsync($"\nThe whole region can be recovered as of {Times.Show(point, cli.Time)}{lag}.").ConfigureAwait(false);
        if (answer.RecoveryProblem is { Length: > 0 } failure)
            await cli.Error.WriteLineAsync($"\nWarning: the last backup of the whole region failed. {failure}").ConfigureAwait(false);
        if (answer.Problem is not { Length: > 0 } problem)
            return 0;
        await cli.Error.WriteLineAsync($"\nThe last attempt failed: {problem}").ConfigureAwait(false);
        return 1;
    }

    private static async Task<int> SaveAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        if (invocation.Arguments is [var wanted] && Path.Exists(invocation.Cli.FullPath(wanted)) && !PlainFiles.IsPlain(invocation.Cli.FullPath(wanted)))
            throw new CommandFailedException($"{wanted} exists and is not a file");
        var file = invocation.Cli.FullPath(invocation.Arguments is [var given] ? given : string.Create(CultureInfo.InvariantCulture, $"actors-state-{invocation.Cli.Time.GetUtcNow():yyyyMMdd-HHmmss}.snap"));
        await using var content = await api.Operator.OpenSnapshotAsync(invocation.Cancellation).ConfigureAwait(false);
        var part = file + AtomicFile.Unfinished;
        string digest;
        await using (var target = PrivateFiles.Create(part))
        {
            await content.CopyToAsync(target, invocation.Cancellation).ConfigureAwait(false);
            target.Flush(flushToDisk: true);
            target.Position = 0;
            digest = $"sha-256={Convert.ToBase64String(await SHA256.HashDataAsync(target, invocation.Cancellation).ConfigureAwait(false))}";
        }

        if (content.Digest != digest)
            throw new CommandFailedException($"the received snapshot is damaged: {part} is incomplete. Try again");
        AtomicFile.Move(part, file);
        await invocation.Cli.Out.WriteLineAsync($"State file written to {file}").ConfigureAwait(false);
        return 0;
    }

    private static DataFolder Hold(Invocation invocation) => DataFolder.Hold(invocation.Cli.FullPath(invocation.Flags.Text("data-dir") ?? throw new UsageException("-data-dir is required")));

    private static BackupSummary Run(Func<BackupSummary> read)
    {
        try
        {
            return read();
        }
        catch (StorageException e)
        {
            throw new CommandFailedException(e.Message, 1, e);
        }
    }

    private static string Describe(BackupSummary summary) => Columns.Pairs([
        ("ID", summary.Sha256[..16]),
        ("Size", summary.Bytes.ToString(CultureInfo.InvariantCulture)),
        ("Index", summary.Index.ToString(CultureInfo.InvariantCulture)),
        ("Term", summary.Term.ToString(CultureInfo.InvariantCulture)),
        ("Jobs", summary.Jobs.ToString(CultureInfo.InvariantCulture)),
        ("Nodes", summary.Nodes.ToString(CultureInfo.InvariantCulture)),
        ("Allocations", summary.Allocations.ToString(CultureInfo.InvariantCulture)),
    ]);
}
