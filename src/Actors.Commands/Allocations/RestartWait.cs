using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Connection;

namespace Actors.Commands.Allocations;

/// <summary>A node only accepts the request for a restart. Commands wait for its end, so that the next command finds the tasks running.</summary>
internal static class RestartWait
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ExplanationDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns when the tasks have started again. It warns if they have ended instead, or take too long.</summary>
    /// <param name="before">The allocation before the restart.</param>
    /// <param name="tasks">The restarted tasks, or none for all that ran.</param>
    public static async Task WaitAsync(Invocation invocation, ApiClient api, ApiAllocation before, IReadOnlyList<string> tasks)
    {
        var running = before.TaskStates.Where(task => task.Value.State == "running" && task.Value.StartedAt is not null);
        foreach (var (name, state) in running.Where(task => tasks.Count == 0 || tasks.Contains(task.Name)))
        {
            if (await StartsAgainAsync(invocation, api, before.Id, name, state.StartedAt))
                continue;
            var id = Output.Id(before.Id, invocation.Flags.IsOn("verbose"));
            invocation.Cli.Error.WriteLine($"Warning: Task {name} was not seen to start again. Check it with: pbm alloc status {id}");
            return;
        }
    }

    private static async Task<bool> StartsAgainAsync(Invocation invocation, ApiClient api, string id, string task, DateTimeOffset? earlierStart)
    {
        var time = invocation.Cli.Time;
        var began = time.GetTimestamp();
        var isExplained = false;
        while (time.GetElapsedTime(began) < StartTimeout)
        {
            var allocation = await FindAsync(api, id, invocation.Cancellation);
            if (allocation?.TaskStates.Find(task) is not { } state)
                return false;
            if (state.State != "pending" && state.StartedAt != earlierStart)
                return true;
            if (state.State == "dead" || allocation.ClientStatus is not ("running" or "pending"))
                return false;
            if (!isExplained && time.GetElapsedTime(began) >= ExplanationDelay && state.Events is [.., var latest])
            {
                invocation.Cli.Error.WriteLine($"Task {task} has not started yet: {latest.DisplayMessage}");
                isExplained = true;
            }

            await Task.Delay(PollInterval, time, invocation.Cancellation);
        }

        return false;
    }

    // The restart was accepted, so a failed look at it is no error of the command.
    private static async Task<ApiAllocation?> FindAsync(ApiClient api, string id, CancellationToken cancellation)
    {
        try
        {
            return await api.Allocations.GetAsync(id, cancellation);
        }
        catch (Exception e) when (e is ApiException or ConnectionException)
        {
            return null;
        }
    }
}
