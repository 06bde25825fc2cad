using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm alloc logs</c>.</summary>
internal static class AllocLogsCommand
{
    public static Command Make() => new(
        "alloc logs",
        "<allocation> [task]",
        "Show the standard output or standard error of a task.",
        [
            Flag.Switch("stderr", "Show standard error."),
            Flag.Switch("stdout", "Show standard output. This is the default, except for the logs of a job."),
            .. TextStream.Flags,
            AllocationArgument.ByJob,
            AllocationArgument.Task,
            Output.Verbose,
        ],
        1,
        2,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        TextStream.Check(invocation.Flags);
        using var api = new ApiClient(invocation);
        var given = AllocationArgument.NamedTask(invocation);
        var (id, task, node) = await FindAsync(invocation, api, given).ConfigureAwait(false);
        var log = new TaskLog(id, task, invocation.Flags.IsOn("stderr") ? "stderr" : "stdout", node);
        await TextStream.ShowAsync(invocation, range => api.Allocations.OpenLogAsync(log, range, invocation.Cancellation)).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The allocation and its task; of one that the servers have forgotten, the node that keeps its logs too.</summary>
    private static async Task<(string Id, string Task, string? Node)> FindAsync(Invocation invocation, ApiClient api, string? task)
    {
        var written = invocation.Arguments[0];
        var forgotten = !invocation.Flags.IsOn("job") && Guid.TryParseExact(written, "D", out _)
            && (await Lookup.MatchesAsync(api, ThingKind.Allocation, written, invocation.Cancellation).ConfigureAwait(false)).Count == 0;
        if (!forgotten)
        {
            var id = await AllocationArgument.ResolveAsync(invocation, api).ConfigureAwait(false);
            return (id, await AllocationArgument.TaskAsync(invocation, api, id, task).ConfigureAwait(false), null);
        }

        var kept = await api.Allocations.GetKeptLogsAsync(written, invocation.Cancellation).ConfigureAwait(false);
        var tasks = kept.Tasks.ToList();
        return (written, AllocationArgument.Choose(written, tasks, task), kept.NodeId);
    }
}
