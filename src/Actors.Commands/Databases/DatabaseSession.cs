using System.Text;
using System.Text.RegularExpressions;
using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Volumes;
using Actors.Contracts.Databases;
using Actors.Deploy.Databases;
using Actors.State.Jobs;

namespace Actors.Commands.Databases;

/// <summary>A command's work with the running PostgreSQL of a job.</summary>
internal sealed partial record DatabaseSession(Invocation Invocation, ProjectJob Job, JobData Data, PostgresServer Server, ApiAllocation Allocation)
{
    public static Flag DatabaseFlag { get; } = Flag.Text("database", "name", "Database name. Default: the job's database, or the only one that has tables.");

    public static Flag AtFlag { get; } =
        Flag.Text("at", "time", "Query a point-in-time copy: a time such as 14:02:31Z, or an age such as 5m. The live database is not changed.");

    /// <summary>The words before each command, which lead it into the past; or none.</summary>
    public IReadOnlyList<string> Place { get; private init; } = [];

    public string Name => Server.Task.Name;

    /// <summary>The last argument: a path, or <c>-</c>.</summary>
    public string File => Invocation.Arguments[^1];

    /// <param name="takesFile">Its last argument is a file.</param>
    public static Command Make(string verb, bool takesFile, string help, IReadOnlyList<Flag> flags, Func<DatabaseSession, Task<int>> run)
    {
        var files = takesFile ? 1 : 0;
        return new Command(
            $"db {verb}",
            takesFile ? "[job|service] <file>" : "[job|service]",
            $"{help}\n\nThe job defaults to the application in the current folder.",
            [Flag.Text("service", "name", "Service that runs PostgreSQL. Required only if the job has several."), .. flags],
            files,
            files + 1,
            async invocation =>
            {
                using var job = await ProjectJob.FindAsync(invocation).ConfigureAwait(false);
                return await run(await OpenAsync(invocation, job).ConfigureAwait(false)).ConfigureAwait(false);
            })
        {
            JobArgument = JobArgument.WholeId,
            DefaultsToFolderJob = true,
            TakesService = true,
        };
    }

    /// <returns>The standard output of the command, without the warnings of PostgreSQL.</returns>
    /// <exception cref="CommandFailedException">It failed.</exception>
    public async Task<string> RunAsync(string purpose, IReadOnlyList<string> command, string input = "")
    {
        using var output = new MemoryStream();
        var (code, errors) = await ExchangeAsync(command, new ExecStreams(new MemoryStream(Encoding.UTF8.GetBytes(input)), output));
        var text = Encoding.UTF8.GetString(output.ToArray());
        return code == 0 ? text : throw new CommandFailedException($"Cannot {purpose} in {Name}: {(errors.Length > 0 ? errors : text).Trim()}");
    }

    /// <inheritdoc cref="AllocExecCommand.CaptureAsync"/>
    public Task<(int Code, string Output)> ExchangeAsync(IReadOnlyList<string> command, ExecStreams streams) =>
        AllocExecCommand.CaptureAsync(Invocation, Job.Api, Allocation.Id, Name, [.. Place, .. command], streams);

    /// <summary>Lets the node open the time of <see cref="AtFlag"/>, if one is given. The node also cleans up.</summary>
    public async Task<DatabaseSession> OpenPastAsync()
    {
        if (Invocation.ReadRestorePoint(AtFlag.Name) is not { } time) return this;
        var volumes = await Job.Api.Volumes.ListStatusAsync(Job.Namespace, Invocation.Cancellation);
        var volume = ChooseOnNode([.. volumes.Where(found => found.Name == Server.Volume)], found => found.NodeId, Allocation.NodeId)
            ?? throw new CommandFailedException($"The region has no backups of volume {Server.Volume}, or the token lacks host-volume-read.");
        return this with { Place = [PostgresTasks.InPast, await new VolumeSession(Invocation, Job.Api, volume).OpenPastAsync(time)] };
    }

    /// <summary>The API hides the nodes of volumes from a token that may not read nodes. The only volume of a name is then the right one.</summary>
    internal static T? ChooseOnNode<T>(List<T> volumes, Func<T, string> nodeOf, string node) where T : class =>
        volumes.Count == 1 && nodeOf(volumes[0]).Length == 0 ? volumes[0] : volumes.Find(volume => nodeOf(volume) == node);

    /// <summary>The database of the flag, or else the one that the application uses. It warns of an empty one beside others with tables.</summary>
    /// <param name="replaces">The command replaces the database.</param>
    /// <exception cref="CommandFailedException">There is no such database, or there are several.</exception>
    public async Task<string> ChooseDatabaseAsync(bool replaces = false)
    {
        var all = await ListAsync(PostgresCommands.List);
        var flag = Invocation.Flags.Text(DatabaseFlag.Name);
        var named = flag ?? Server.Database;
        if (named is not null && !all.Contains(named))
            throw new CommandFailedException($"{Name} has no database \"{named}\". It has: {string.Join(", ", all)}");
        var candidates = Array.FindAll(all, name => name == named || !SideName().IsMatch(name));
        var choice = new DatabaseChoice(Name, candidates, await ListAsync(PostgresCommands.ListWithTables(candidates)), Server.Database);
        var chosen = flag ?? choice.Choose(replaces);
        if (!replaces && choice.DescribeEmpty(named ?? chosen) is { } warning)
            Invocation.Cli.Error.WriteLine(flag is null ? $"{warning} Using {chosen}." : $"Warning: {warning}");
        return chosen;

        async Task<string[]> ListAsync(IReadOnlyList<string> command) =>
            (await RunAsync("list the databases", command)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>A name for a database that stands beside another one. PostgreSQL cuts names after 63 bytes.</summary>
    /// <param name="role"><c>load</c> or <c>before</c>.</param>
    public string NameBeside(string database, string role) =>
        $"{string.Concat(database.Where(char.IsAscii).Take(40))}_{role}_{Invocation.Cli.Time.GetUtcNow():yyyyMMddHHmmss}";

    private static async Task<DatabaseSession> OpenAsync(Invocation invocation, ProjectJob job)
    {
        var data = await JobData.ReadAsync(invocation, job).ConfigureAwait(false);
        var servers = PostgresServer.Of(data.Definition);
        if (servers.Count == 0)
            throw new CommandFailedException($"Job \"{job.Id}\" has no PostgreSQL with a volume. For other databases, use: pbm exec {job.Argument} <service>");
        var wanted = invocation.Flags.Text("service");
        var chosen = servers.Where(candidate => invocation.Service?.Contains(candidate.Group, candidate.Task.Name) != false);
        if (chosen.Where(candidate => wanted is null || candidate.Task.Name == wanted).ToList() is not [var server])
            throw new UsageException($"Choose a database with -service: {string.Join(", ", servers.Select(candidate => candidate.Task.Name))}");
        await SleepingGroups.WakeAsync(invocation, job.Api, (job.Id, job.Namespace), [server.Group]).ConfigureAwait(false);
        var running = await data.FindAsync(server).ConfigureAwait(false)
            ?? throw new CommandFailedException($"{server.Task.Name} does not run. To see why: pbm why {job.Argument}");
        return new DatabaseSession(invocation, job, data, server, running);
    }

    [GeneratedRegex("_(load|before)_[0-9]{14}$|^contrib_regression$")]
    private static partial Regex SideName();
}
