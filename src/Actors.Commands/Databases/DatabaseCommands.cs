using Actors.Commands.Allocations;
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
        "Open psql as the superuser of a job's PostgreSQL server. It also reads statements from standard input.",
        [
            DatabaseSession.DatabaseFlag,
            DatabaseSession.AtFlag,
            Flag.List("c", "sql", "Run this statement and exit. COPY … FROM STDIN reads its rows from standard input."),
        ],
        ShellAsync);

    public static Command MakeDump() => DatabaseSession.Make(
        "dump",
        takesFile: true,
        "Dump a running database to a new pg_dump archive. Use - for standard output.",
        [DatabaseSession.DatabaseFlag, DatabaseSession.AtFlag],
        DumpAsync);

    public static Command MakeLoad() => DatabaseSession.Make(
        "load",
        takesFile: true,
        "Replace a database with a dump: a pg_dump -Fc archive or an SQL script, optionally gzipped. "
        + "The current database stays online until the dump is fully loaded, and is then kept under another name. The other services are restarted.\n\n"
        + $"Use - for standard input. A pipe is first copied into a temporary file of up to {InputFile.MaxGigabytes} GB.",
        [DatabaseSession.DatabaseFlag, Confirmation.Yes],
        LoadAsync);

    private static async Task<int> ShellAsync(DatabaseSession session)
    {
        var invocation = session.Invocation;
        await session.Job.Api.ShowTargetAsync(session.Job.Namespace, invocation.Cancellation);
        string[] arguments = [.. invocation.Flags.List("c").SelectMany(statement => (string[])["-c", statement])];
        session = await session.OpenPastAsync();
        string[] command = [.. session.Place, .. PostgresCommands.Shell(await session.ChooseDatabaseAsync(), arguments)];

        // Other statements leave standard input to the script that runs pbm, as with psql.
        var takesInput = arguments.Length == 0 || arguments.Any(PostgresCommands.ReadsInput);
        return await AllocExecCommand.JoinAsync(invocation, session.Job.Api, session.Allocation.Id, session.Name, command, takesInput).ConfigureAwait(false);
    }

    private static async Task<int> DumpAsync(DatabaseSession session)
    {
        var cli = session.Invocation.Cli;
        session = await session.OpenPastAsync();
        var database = await session.ChooseDatabaseAsync().ConfigureAwait(false);
        var file = await OutputFile.WriteAsync(cli, session.File, async target =>
        {
            var (code, output) = await session.ExchangeAsync(PostgresCommands.Dump(database), new ExecStreams(Input: null, target));
            if (code != 0) throw new CommandFailedException($"Cannot dump {database}: {output.Trim()}");
        });
        if (file is not null) cli.Out.WriteLine($"Saved database {database} of {session.Name} in {file}");
        return 0;
    }

    private static async Task<int> LoadAsync(DatabaseSession session)
    {
        using var input = await InputFile.OpenAsync(session.Invocation.Cli, session.File, session.Invocation.Cancellation);
        var dump = DumpFile.Inspect(input.FullPath, input.Name);
        return await new DatabaseLoad(session, dump, await session.ChooseDatabaseAsync(replaces: true)).RunAsync();
    }
}
