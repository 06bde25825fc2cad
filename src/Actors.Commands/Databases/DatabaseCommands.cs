using System.IO.Pipelines;
using Actors.Commands.Allocations;
using Actors.Commands.Changes;
using Actors.Commands.CommandLine;
using Actors.Commands.Terminal;
using Actors.Deploy.Databases;

namespace Actors.Commands.Databases;

/// <summary><c>pbm db shell</c>, <c>pbm db dump</c> and <c>pbm db load</c>.</summary>
internal static class DatabaseCommands
{
    public static Command MakeShell() => DatabaseSession.Make(
        "shell",
        takesFile: false,
        "Open psql in the PostgreSQL of a job, as its superuser. It also reads statements from standard input.",
        [DatabaseSession.DatabaseFlag, Flag.List("c", "sql", "Run this statement and exit. COPY … FROM STDIN reads its rows from standard input.")],
        ShellAsync);

    public static Command MakeDump() => DatabaseSession.Make(
        "dump",
        takesFile: true,
        "Save a database in a new archive of pg_dump, while it is in use. The file - is standard output.",
        [DatabaseSession.DatabaseFlag],
        DumpAsync);

    public static Command MakeLoad() => DatabaseSession.Make(
        "load",
        takesFile: true,
        "Replace a database by a dump: an archive of pg_dump -Fc or SQL text, also gzipped. The dump is loaded beside the database, which stays in use "
        + "until all of it has arrived. Then the other services start again. The earlier database is kept under another name.\n\n"
        + $"The file - is standard input. A pipe is first copied into a temporary file of up to {InputFile.MaxGigabytes} GB.",
        [DatabaseSession.DatabaseFlag, Confirmation.Yes],
        LoadAsync);

    private static async Task<int> ShellAsync(DatabaseSession session)
    {
        var invocation = session.Invocation;
        await session.Job.Api.ShowTargetAsync(session.Job.Namespace, invocation.Cancellation);
        string[] arguments = [.. invocation.Flags.List("c").SelectMany(statement => (string[])["-c", statement])];
        var command = PostgresCommands.Shell(await session.ChooseDatabaseAsync().ConfigureAwait(false), arguments);

        // Other statements leave standard input to the script that runs pbm, as with psql.
        var takesInput = arguments.Length == 0 || arguments.Any(PostgresCommands.ReadsInput);
        return await AllocExecCommand.JoinAsync(invocation, session.Job.Api, session.Allocation.Id, session.Name, command, takesInput).ConfigureAwait(false);
    }

    private static async Task<int> DumpAsync(DatabaseSession session)
    {
        var cli = session.Invocation.Cli;
        var database = await session.ChooseDatabaseAsync().ConfigureAwait(false);
        var file = await OutputFile.WriteAsync(cli, session.File, async target =>
        {
            var (code, output) = await ExchangeAsync(session, PostgresCommands.Dump(database), new ExecStreams(Input: null, target));
            if (code != 0) throw new CommandFailedException($"Cannot dump {database}: {output.Trim()}");
        });
        if (file is not null) cli.Out.WriteLine($"Saved database {database} of {session.Name} in {file}");
        return 0;
    }

    private static async Task<int> LoadAsync(DatabaseSession session)
    {
        using var input = await InputFile.OpenAsync(session.Invocation.Cli, session.File, session.Invocation.Cancellation);
        var dump = DumpFile.Inspect(input.FullPath, input.Name);
        var database = await session.ChooseDatabaseAsync().ConfigureAwait(false);
        Confirmation.Demand(session.Invocation, $"Replace the database {database} of {session.Job.Id} in the namespace {session.Job.Namespace}?");
        await new ChangeSession(session.Invocation, session.Job).DemandIdleAsync();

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
        Output.Say(session.Invocation.Cli, $"Loading {Path.GetFileName(dump.Name)} into the new database {database}");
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
        throw new CommandFailedException($"Cannot load {dump.Name}: {reason}\nNothing was changed.{(dropped == 0 ? "" : $" Drop the database {database}.")}");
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
