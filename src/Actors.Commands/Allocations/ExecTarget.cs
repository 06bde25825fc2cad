using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Targets;
using Actors.Contracts;

namespace Actors.Commands.Allocations;

/// <summary>Where <c>pbm exec</c> runs a command.</summary>
/// <param name="Task">Null: the only one of the allocation.</param>
internal sealed record ExecTarget(string Allocation, string? Task, IReadOnlyList<string> Command)
{
    /// <summary>The first argument is an allocation, a job that a task may follow, or the job of a service.</summary>
    public static async Task<ExecTarget> FindAsync(Invocation invocation, ApiClient api)
    {
        var (first, task) = (invocation.Arguments[0], invocation.Flags.Text("task"));
        var rest = invocation.Arguments.Skip(1).ToList();
        if (invocation.Service is { } service)
            return new ExecTarget(await FindInstanceAsync(invocation, api, service).ConfigureAwait(false), task ?? service.Task, rest);

        // Names come before prefixes of IDs, because "db" is both.
        var named = invocation.Flags.IsOn("job") || Lookup.IsId(first) ? null : await OfJobAsync(invocation, api, first, task, rest).ConfigureAwait(false);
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

    private static async Task<string> FindInstanceAsync(Invocation invocation, ApiClient api, JobService service)
    {
        var job = invocation.Arguments[0];
        var all = await AllocationsAsync(invocation, api, job, api.Namespace, [service.Group]).ConfigureAwait(false);
        return all.Find(allocation => allocation.TaskGroup == service.Group)?.Id
            ?? throw new CommandFailedException($"{job}/{service.Group} has no instance. To see why: pbm why {Output.JobArgument(api.Namespace ?? "", job)}");
    }

    // Compose services with dots have tasks with dashes.
    private static string? FindTask(IEnumerable<string> tasks, string name) => tasks.FirstOrDefault(task => task == name || task == name.Replace('.', '-'));

    /// <param name="names">What may be the name of the task or its group.</param>
    private static async Task<List<ApiAllocation>> AllocationsAsync(Invocation invocation, ApiClient api, string id, string? jobNamespace, string[] names)
    {
        var job = (id, jobNamespace ?? JobId.DefaultNamespace);
        var all = await ListAsync().ConfigureAwait(false);
        var running = all.Where(allocation => allocation.ClientStatus == "running")
            .SelectMany(allocation => AllocationArgument.TasksOf(allocation).Append(allocation.TaskGroup)).ToList();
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
