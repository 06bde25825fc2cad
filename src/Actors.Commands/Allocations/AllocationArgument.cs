using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts.Text;

namespace Actors.Commands.Allocations;

/// <summary>The allocation and the task that a command is about.</summary>
internal static class AllocationArgument
{
    /// <summary>Take the latest allocation of a job.</summary>
    public static Flag ByJob { get; } = Flag.Switch("job", "The first argument is a job. Its latest running allocation is used.");

    public static Flag Task { get; } = Flag.Text("task", "name", "Task. Required only if the group has several.");

    public static Flag NoShutdownDelay { get; } = Flag.Switch("no-shutdown-delay", "Ignore shutdown_delay and stop the tasks immediately. Requests in progress can fail.");

    /// <summary>The task that the second argument, <c>-task</c> or a service names, or null.</summary>
    public static string? NamedTask(Invocation invocation)
    {
        var argument = invocation.Arguments.ElementAtOrDefault(1);
        var flag = invocation.Flags.Text(Task.Name);
        if (argument is not null && flag is not null && argument != flag)
            throw new UsageException($"found the tasks {flag} and {argument}, expected one");
        return argument ?? flag ?? invocation.Service?.Task;
    }

    /// <summary>Stops an allocation, as the flags say.</summary>
    public static Task<ApiChange> StopAsync(Invocation invocation, ApiClient api, string id) =>
        api.Allocations.StopAsync(id, invocation.Flags.IsOn(NoShutdownDelay.Name), invocation.Cancellation);

    /// <summary>The id of the allocation named by the first argument.</summary>
    public static async Task<string> ResolveAsync(Invocation invocation, ApiClient api)
    {
        var written = invocation.Arguments[0];
        if (!invocation.Flags.IsOn("job"))
            return await Lookup.IdAsync(api, ThingKind.Allocation, written, invocation.Cancellation).ConfigureAwait(false);
        var job = await Lookup.JobAsync(api, written, invocation.Cancellation).ConfigureAwait(false);
        return LatestWith(await OfJobAsync(invocation, api, job).ConfigureAwait(false), invocation.Flags.Text("task"));
    }

    /// <summary>The allocations of a job: running ones first, and of those the latest.</summary>
    /// <exception cref="CommandFailedException">It has none.</exception>
    public static async Task<List<ApiAllocation>> OfJobAsync(Invocation invocation, ApiClient api, (string Id, string Namespace) job)
    {
        var all = (await api.Jobs.ListAllocationsAsync(job.Id, job.Namespace, invocation.Cancellation).ConfigureAwait(false))
            .OrderByDescending(allocation => allocation.ClientStatus == "running")
            .ThenByDescending(allocation => allocation.CreateIndex).ToList();
        return all.Count > 0 ? all : throw new CommandFailedException($"job \"{job.Id}\" has no allocation");
    }

    /// <summary>The ID of the first allocation that has a task, or else of the first one.</summary>
    public static string LatestWith(List<ApiAllocation> allocations, string? task) =>
        allocations.FirstOrDefault(allocation => TasksOf(allocation).Contains(task), allocations[0]).Id;

    public static IEnumerable<string> TasksOf(ApiAllocation allocation) => allocation.TaskStates.Select(task => task.Name);

    /// <summary>The task: the one given, or the allocation's only one.</summary>
    /// <exception cref="CommandFailedException">There is none of that name, or there are several and none is given.</exception>
    public static async Task<string> TaskAsync(Invocation invocation, ApiClient api, string allocationId, string? given)
    {
        var allocation = await api.Allocations.GetAsync(allocationId, invocation.Cancellation).ConfigureAwait(false);
        var group = allocation.Job?.TaskGroups.FirstOrDefault(candidate => candidate.Name == allocation.TaskGroup);
        var tasks = group is { } found
            ? found.Tasks.Select(task => task.Name).ToList()
            : allocation.TaskStates.Select(task => task.Name).ToList();
        return Choose(allocationId, tasks, given);
    }

    /// <summary>The task given, or the only one there is.</summary>
    /// <exception cref="CommandFailedException">There is none of that name, or there are several and none is given.</exception>
    public static string Choose(string allocationId, List<string> tasks, string? given)
    {
        if (given is null)
            return tasks.Count == 1 ? tasks[0] : throw new CommandFailedException($"allocation \"{Output.Id(allocationId, false)}\" has {tasks.Count} tasks. Choose one: {string.Join(", ", tasks)}");
        if (tasks.Contains(given))
            return given;
        var nearest = NearestName.Find(given, tasks);
        throw new CommandFailedException($"allocation \"{Output.Id(allocationId, false)}\" has no task \"{given}\"{(nearest is null ? $"; there are: {string.Join(", ", tasks)}" : $"; did you mean \"{nearest}\"?")}");
    }
}
