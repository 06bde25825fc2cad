using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Contracts;
using Actors.Contracts.Text;
using Actors.State.Jobs;

namespace Actors.Commands.Jobs;

/// <summary><c>pbm job stop</c>.</summary>
internal static class JobStopCommand
{
    private static readonly TimeSpan EndWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static Command Make() => new(
        "job stop",
        "<job>",
        "Stop one or more jobs, and wait until their tasks have ended. An ID prefix is accepted after a confirmation.",
        [
            Flag.Switch("purge", "Delete the job after its allocations have stopped."),
            QueuedRuns.Flag,
            Flag.Switch("global", "Stop the job in all regions of its multiregion block."),
            Flag.Switch("yes", "Skip the confirmation."),
            Flag.Switch("detach", "Print the evaluation ID and exit, without waiting for the result."),
            AllocationArgument.NoShutdownDelay,
            Flag.Number("eval-priority", "priority", "Priority of the evaluation, 1 to 100. Default: the priority of the job."),
            Output.Verbose,
        ],
        1,
        int.MaxValue,
        RunAsync);

    /// <returns>False: some still run after two minutes.</returns>
    public static async Task<bool> WaitForTasksAsync(Invocation invocation, ApiClient api, string id, string jobNamespace)
    {
        var time = invocation.Cli.Time;
        for (var begun = time.GetTimestamp(); await HasTasksAsync().ConfigureAwait(false);)
        {
            if (time.GetElapsedTime(begun) > EndWithin)
                return false;
            await Task.Delay(Pause, time, invocation.Cancellation).ConfigureAwait(false);
        }

        return true;

        async Task<bool> HasTasksAsync()
        {
            try
            {
                var allocations = await api.Jobs.ListAllocationsAsync(id, jobNamespace, invocation.Cancellation).ConfigureAwait(false);
                return allocations.Any(allocation => allocation.ClientStatus == "running");
            }
            catch (ApiException e) when (e.IsForbidden || e.IsNotFound)
            {
                // A token may stop jobs without reading them.
                return false;
            }
        }
    }

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var request = new StopRequest
        {
            Purge = invocation.Flags.IsOn("purge"),
            InAllRegions = invocation.Flags.IsOn("global"),
            NoShutdownDelay = invocation.Flags.IsOn("no-shutdown-delay"),
            EvalPriority = invocation.Flags.Number("eval-priority"),
        };
        if (invocation.Flags.IsOn(QueuedRuns.Flag.Name)) return await QueuedRuns.StopAsync(invocation, api, request);
        var code = 0;
        foreach (var (index, prefix) in invocation.Arguments.Index())
        {
            var (id, ns) = await FindAsync(invocation, api, index);
            if (invocation.Arguments.ElementAtOrDefault(index + 1) is { } next)
                await RefuseServiceAsync(api, id, ns, next, invocation.Cancellation);
            if (id != prefix && !invocation.Flags.IsOn("yes") && !Asked(invocation, id))
                return 0;
            var change = await api.Jobs.StopAsync(id, request, ns, invocation.Cancellation).ConfigureAwait(false);
            var hasEnded = invocation.Flags.IsOn("detach") || await WaitForTasksAsync(invocation, api, id, ns).ConfigureAwait(false);
            var done = hasEnded
                ? $"Job \"{id}\" stopped"
                : $"Job \"{id}\" is stopping, but tasks still run. To follow them: pbm status {Output.JobArgument(ns, id)}";
            var ended = await FollowUp.RunAsync(invocation, api, change, done).ConfigureAwait(false);
            code = code == 0 ? ended : code;

            // Only jobs that launch others have no evaluation.
            if (change.EvalId.Length == 0) await QueuedRuns.MentionAsync(invocation, api, new JobId(ns, id));
        }

        return code;
    }

    private static async Task<(string Id, string Namespace)> FindAsync(Invocation invocation, ApiClient api, int index)
    {
        var later = string.Join(", ", invocation.Arguments.Skip(index + 1));
        try
        {
            return await Lookup.JobAsync(api, invocation.Arguments[index], invocation.Cancellation);
        }
        catch (CommandFailedException e) when (later.Length > 0)
        {
            throw new CommandFailedException($"{e.Message}\nThese were not stopped either: {later}", e.ExitCode, e);
        }
    }

    // Whoever writes "stop shop web" means one service, and must not lose the whole site.
    private static async Task RefuseServiceAsync(ApiClient api, string id, string jobNamespace, string word, CancellationToken cancellation)
    {
        var namesakes = await api.Jobs.ListAsync(null, cancellation, word);
        if (namesakes.Any(job => job.Id.StartsWith(word, StringComparison.Ordinal)))
            return;
        try
        {
            var job = await api.Jobs.FindAsync(id, jobNamespace, cancellation);
            if (job?.ToJob().GroupNamed(word) is null)
                return;
        }
        catch (ApiException e) when (e.IsForbidden)
        {
            return;
        }

        throw new CommandFailedException($"\"{word}\" is a service of job \"{id}\", so that job was not stopped. "
            + $"To stop only the service, run: pbm job scale {Output.JobArgument(jobNamespace, id)} {ShellWord.Quote(word)} 0");
    }

    private static bool Asked(Invocation invocation, string id)
    {
        if (!invocation.Cli.IsInteractive)
            throw new CommandFailedException($"only job \"{id}\" matches. Write its full ID, or use -yes");
        invocation.Cli.Out.Write($"Are you sure you want to stop job \"{id}\"? [y/N] ");
        invocation.Cli.Out.Flush();
        return invocation.Cli.In.ReadLine()?.Trim() is "y" or "Y" or "yes";
    }
}
