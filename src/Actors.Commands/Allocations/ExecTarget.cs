using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Http;
using Actors.Contracts;
using Actors.Deploy;

namespace Actors.Commands.Allocations;

/// <summary>Where <c>pbm exec</c> runs a command.</summary>
/// <param name="Task">Null: the only one of the allocation.</param>
internal sealed record ExecTarget(string Allocation, string? Task, IReadOnlyList<string> Command)
{
    /// <summary>The first argument is an allocation, a job that a task may follow, or a service of the application in the working directory.</summary>
    public static async Task<ExecTarget> FindAsync(Invocation invocation, ApiClient api)
    {
        var (first, task) = (invocation.Arguments[0], invocation.Flags.Text("task"));
        var rest = invocation.Arguments.Skip(1).ToList();

        // Names come before prefixes of IDs, because "db" is both.
        var isId = first.Length >= 8 && first.All(character => char.IsAsciiHexDigit(character) || character == '-');
        var named = invocation.Flags.IsOn("job") || isId ? null
            : await OfJobAsync(invocation, api, first, task, rest).ConfigureAwait(false)
                ?? await OfServiceAsync(invocation, api, first, rest).ConfigureAwait(false);
        return named ?? new ExecTarget(await AllocationArgument.ResolveAsync(invocation, api).ConfigureAwait(false), task, rest);
    }

    private static async Task<ExecTarget?> OfJobAsync(Invocation invocation, ApiClient api, string name, string? task, List<string> rest)
    {
        string[] names = task is null ? [rest[0], name] : [task];
        if (await AllocationsAsync(invocation, api, name, invocation.Setting("namespace"), names).ConfigureAwait(false) is not [_, ..] all)
            return null;
        var tasks = all.SelectMany(AllocationArgument.TasksOf).Distinct().Order(StringComparer.Ordinal).ToList();
        if (task is null && rest.Count > 1 && FindTask(tasks, rest[0]) is { } second)
            (task, rest) = (second, rest[1..]);
        task ??= FindTask(tasks, name);
        return task is null && tasks.Count > 1
            ? throw new CommandFailedException($"Job \"{name}\" has the tasks {string.Join(", ", tasks)}. Name one: pbm exec {name} {tasks[0]} <command>")
            : new ExecTarget(AllocationArgument.LatestWith(all, task), task, rest);
    }

    private static async Task<ExecTarget?> OfServiceAsync(Invocation invocation, ApiClient api, string name, List<string> rest)
    {
        try
        {
            if (App.Find(invocation.Cli.WorkingDirectory) is not { Kind: not AppKind.JobFile } app)
                return null;
            var settings = await UpSettings.ReadAsync(invocation, app).ConfigureAwait(false);
            var job = settings.JobId(await UpSettings.NameAsync(invocation, app).ConfigureAwait(false));
            var all = await AllocationsAsync(invocation, api, job, settings.Namespace(invocation), [name]).ConfigureAwait(false);
            return FindTask(all.SelectMany(AllocationArgument.TasksOf), name) is { } task ? new(AllocationArgument.LatestWith(all, task), task, rest) : null;
        }
        catch (DeployException)
        {
            // The folder has no application.
            return null;
        }
    }

    // Compose services with dots have tasks with dashes.
    private static string? FindTask(IEnumerable<string> tasks, string name) => tasks.FirstOrDefault(task => task == name || task == name.Replace('.', '-'));

    /// <param name="names">What may be the name of the task.</param>
    private static async Task<List<ApiAllocation>> AllocationsAsync(Invocation invocation, ApiClient api, string id, string? jobNamespace, string[] names)
    {
        var job = (id, jobNamespace ?? JobId.DefaultNamespace);
        var all = await ListAsync().ConfigureAwait(false);
        var running = all.Where(allocation => allocation.ClientStatus == "running").SelectMany(AllocationArgument.TasksOf).ToList();
        if (names.Any(name => FindTask(running, name) is not null))
            return all;
        var hasWoken = await SleepingGroups.WakeAsync(invocation, api, job, [.. names.Select(name => name.Replace('.', '-'))]).ConfigureAwait(false);
        return hasWoken ? await ListAsync().ConfigureAwait(false) : all;

        async Task<List<ApiAllocation>> ListAsync()
        {
            try
            {
                return await AllocationArgument.OfJobAsync(invocation, api, job).ConfigureAwait(false);
            }
            catch (Exception e) when (e is ApiException or CommandFailedException)
            {
                // The name may still be that of an allocation, whose lookup reports what is wrong.
                return [];
            }
        }
    }
}
