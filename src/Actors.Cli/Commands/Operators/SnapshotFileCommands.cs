using System.Globalization;
using Actors.Agent;
using Actors.Agent.Security;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Server.Storage;
using Actors.State.Csi;
using Actors.Tls;

namespace Actors.Cli.Commands.Operators;

/// <summary>The commands that read a snapshot or a log with the server's own code.</summary>
internal static class SnapshotFileCommands
{
    private static readonly Flag DataDir = Flag.Text("data-dir", "path", "Data directory of the server.");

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
            await cli.Out.WriteLineAsync("With TLS, the server creates a new CA: all other agents need new join tokens, and pbm needs the new ca.pem.");
            await cli.Out.WriteLineAsync("If nodes have newer allocations, start the server once with -accept-data-loss, which stops those.");
            if (restored.HasTokens)
                await cli.Out.WriteLineAsync("Access control is enabled again: API clients need their tokens.").ConfigureAwait(false);
            if (restored.HasKeys)
                await cli.Out.WriteLineAsync("Variables can only be decrypted with the master key (keyring.master-key-file). If this is another machine, copy the key file to it before you start the server.").ConfigureAwait(false);
            if (restored.HasCsiVolumes) await cli.Out.WriteLineAsync(CsiTexts.AfterRestore);
            return 0;
        }

        var saved = Run(() => StateBackups.Inspect(file));
        using var api = new ApiClient(invocation);
        var snapshot = await File.ReadAllBytesAsync(file, invocation.Cancellation).ConfigureAwait(false);
        var answer = await api.Operator.RestoreSnapshotAsync(snapshot, invocation.Cancellation).ConfigureAwait(false);
        await cli.Out.WriteLineAsync($"Restored the state of index {saved.Index}: {saved.Jobs} jobs, {saved.Allocations} allocations. The region continues at index {answer.Index}.").ConfigureAwait(false);
        if (saved.HasTokens) await cli.Out.WriteLineAsync("Only the tokens in the snapshot are valid now.");
        foreach (var warning in answer.Warnings) await cli.Error.WriteLineAsync($"Warning: {warning}");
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
