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

    /// <summary>Returns when the tasks have started again. It also says if a deployment has replaced them. Otherwise it warns.</summary>
    /// <param name="before">The allocation before the restart.</param>
    /// <param name="tasks">The restarted tasks, or none for all that ran.</param>
    public static async Task WaitAsync(Invocation invocation, ApiClient api, ApiAllocation before, IReadOnlyList<string> tasks)
    {
        var running = before.TaskStates.Where(task => task.Value.State == "running" && task.Value.StartedAt is not null);
        foreach (var (name, state) in running.Where(task => tasks.Count == 0 || tasks.Contains(task.Name)))
        {
            if (await StartsAgainAsync(invocation, api, before.Id, name, state.StartedAt))
                continue;
            var isVerbose = invocation.Flags.IsOn("verbose");
            var id = Output.Id(before.Id, isVerbose);
            if (await FindSuccessorAsync(invocation, api, before.Id) is { } successor)
            {
                invocation.Cli.Out.WriteLine($"The deployment of version {successor.JobVersion} has replaced allocation \"{id}\" "
                    + $"with \"{Output.Id(successor.Id, isVerbose)}\", which has the current secrets.");
                return;
            }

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

    /// <summary>Waits for the allocation of a newer version that takes the place of a stopped one, as after a changed secret.</summary>
    /// <returns>Null if there is none, or it does not start.</returns>
    private static async Task<ApiAllocation?> FindSuccessorAsync(Invocation invocation, ApiClient api, string id)
    {
        if (await FindAsync(api, id, invocation.Cancellation) is not { DesiredStatus: "stop" } stopped)
            return null;
        var time = invocation.Cli.Time;
        var began = time.GetTimestamp();
        while (time.GetElapsedTime(began) < StartTimeout)
        {
            var listing = api.Jobs.ListAllocationsAsync(stopped.JobId, stopped.Namespace, invocation.Cancellation);
            var newer = (await TryAsync(listing))?.Where(other => other.Name == stopped.Name && other.JobVersion > stopped.JobVersion);
            var successor = newer?.MaxBy(other => other.CreateIndex);
            if (successor?.ClientStatus != "pending")
                return successor?.ClientStatus == "running" ? successor : null;
            await Task.Delay(PollInterval, time, invocation.Cancellation);
        }

        return null;
    }

    private static Task<ApiAllocation?> FindAsync(ApiClient api, string id, CancellationToken cancellation) =>
        TryAsync(api.Allocations.GetAsync(id, cancellation));

    // The restart was accepted, so a failed look at it is no error of the command.
    private static async Task<T?> TryAsync<T>(Task<T> request)
        where T : class
    {
        try
        {
            return await request;
        }
        catch (Exception e) when (e is ApiException or ConnectionException)
        {
            return null;
        }
    }
}
