using System.IO.Pipelines;
using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Deploy.Databases;
using Actors.Machine;

namespace Actors.Commands.Databases;

/// <summary><c>pbm db shell</c>, <c>pbm db dump</c> and <c>pbm db load</c>.</summary>
internal static class DatabaseCommands
{
    public static Command MakeShell() => DatabaseSession.Make(
        "shell",
        takesFile: false,
        "Open psql in the PostgreSQL of a job, as its superuser. It also reads statements from standard input.",
        [DatabaseSession.DatabaseFlag, Flag.List("c", "sql", "Run this statement and exit.")],
        ShellAsync);

    public static Command MakeDump() => DatabaseSession.Make(
        "dump", takesFile: true, "Save a database in a new archive of pg_dump, while it is in use.", [DatabaseSession.DatabaseFlag], DumpAsync);

    public static Command MakeLoad() => DatabaseSession.Make(
        "load",
        takesFile: true,
        "Replace a database by a dump: an archive of pg_dump -Fc or SQL text, also gzipped. The dump is loaded beside the database, which stays in use "
        + "until all of it has arrived. Then the other services start again. The earlier database is kept under another name.",
        [DatabaseSession.DatabaseFlag, Confirmation.Yes],
        LoadAsync);

    private static async Task<int> ShellAsync(DatabaseSession session)
    {
        var invocation = session.Invocation;
        string[] arguments = [.. invocation.Flags.List("c").SelectMany(statement => (string[])["-c", statement])];
        var command = PostgresCommands.Shell(await session.ChooseDatabaseAsync().ConfigureAwait(false), arguments);
        var takesInput = arguments.Length == 0;
        return await AllocExecCommand.JoinAsync(invocation, session.Job.Api, session.Allocation.Id, session.Name, command, takesInput).ConfigureAwait(false);
    }

    private static async Task<int> DumpAsync(DatabaseSession session)
    {
        if (Path.Exists(session.File)) throw new CommandFailedException($"{session.File} exists already. Choose another name.");
        var database = await session.ChooseDatabaseAsync().ConfigureAwait(false);
        try
        {
            using var target = new AtomicFile(session.File, AtomicFileOptions.OwnerOnly);
            var streams = new ExecStreams(Input: null, target.Content);
            var (code, said) = await ExchangeAsync(session, PostgresCommands.Dump(database), streams).ConfigureAwait(false);
            if (code != 0) throw new CommandFailedException($"Cannot dump {database}: {said.Trim()}");
            target.Commit();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException($"Cannot write {session.File}: {e.Message}", 1, e);
        }

        session.Invocation.Cli.Out.WriteLine($"Saved database {database} of {session.Name} in {session.File}");
        return 0;
    }

    private static async Task<int> LoadAsync(DatabaseSession session)
    {
        var dump = DumpFile.Inspect(session.File);
        var database = await session.ChooseDatabaseAsync().ConfigureAwait(false);
        Confirmation.Demand(session.Invocation, $"Replace the database {database} of {session.Job.Id} in the namespace {session.Job.Namespace}?");

        var loaded = session.NameBeside(database, "load");
        await session.RunAsync("create a database", PostgresCommands.Create(loaded, dump.Roles)).ConfigureAwait(false);
        await FillAsync(session, loaded, dump).ConfigureAwait(false);
        var kept = session.NameBeside(database, "before");
        await session.RunAsync($"put {loaded} in the place of {database}", PostgresCommands.Swap(database, loaded, kept)).ConfigureAwait(false);
        Output.Say(session.Invocation.Cli, $"{database} has the rows of the dump. Its earlier rows are in the database {kept}, until you drop it");

        await session.Data.RestartProgramsAsync().ConfigureAwait(false);
        return await session.Data.VerifyAsync().ConfigureAwait(false);
    }

    private static async Task FillAsync(DatabaseSession session, string database, DumpFile dump)
    {
        Output.Say(session.Invocation.Cli, $"Loading {Path.GetFileName(dump.Path)} into the new database {database}");
        var pipe = new Pipe();
        var sending = SendAsync(dump, pipe.Writer, session.Invocation.Cancellation);
        var command = dump.IsArchive ? PostgresCommands.LoadArchive(database) : PostgresCommands.LoadText(database);
        var (code, said) = await ExchangeAsync(session, command, new ExecStreams(pipe.Reader.AsStream(leaveOpen: true), Output: null)).ConfigureAwait(false);
        await pipe.Reader.CompleteAsync().ConfigureAwait(false);
        var problem = await sending.ConfigureAwait(false);
        if (problem is null && code == 0 && said.Split('\n').Contains(PostgresCommands.Loaded))
        {
            await session.RunAsync("analyze the rows", PostgresCommands.Analyze(database)).ConfigureAwait(false);
            return;
        }

        var (dropped, _) = await ExchangeAsync(session, PostgresCommands.Drop(database), new ExecStreams(null, null)).ConfigureAwait(false);
        var reason = problem ?? (said.Trim().Length > 0 ? said.Trim() : "it ends in the middle of a statement");
        throw new CommandFailedException($"Cannot load {dump.Path}: {reason}\nNothing was changed.{(dropped == 0 ? "" : $" Drop the database {database}.")}");
    }

    /// <returns>Why the file could not be read, or null.</returns>
    private static async Task<string?> SendAsync(DumpFile dump, PipeWriter pipe, CancellationToken cancellation)
    {
        await using var target = pipe.AsStream();
        try
        {
            await dump.CopyToAsync(target, cancellation).ConfigureAwait(false);
            return null;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private static Task<(int Code, string Output)> ExchangeAsync(DatabaseSession session, IReadOnlyList<string> command, ExecStreams streams) =>
        AllocExecCommand.CaptureAsync(session.Invocation, session.Job.Api, session.Allocation.Id, session.Name, command, streams);
}
