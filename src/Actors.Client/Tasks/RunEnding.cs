using Actors.Client.Hosting;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Drivers;

namespace Actors.Client.Tasks;

/// <summary>What is done to a running task: takes time, and some of it must be tried until it is done.</summary>
internal static class RunEnding
{
    private static readonly Backoff CleanRetry = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(15));

    // A kill takes some milliseconds; an engine under load, some seconds. A driver that takes longer hangs, and is asked anew.
    private static readonly TimeSpan KillWithin = TimeSpan.FromSeconds(30);

    /// <summary>How long a task has to end by itself: what it asks for, 5 s by default, and no more than the node allows.</summary>
    public static TimeSpan KillTimeout(TaskOrigin origin, ClientOptions options)
    {
        var asked = origin.Task.KillTimeout ?? TimeSpan.FromSeconds(5);
        var limit = GroupMeta.MaxKillTimeout(origin.Group, options.MaxKillTimeout);
        return asked < limit ? asked : limit;
    }

    /// <summary>The wait before another attempt to stop a task, as in Nomad.</summary>
    public static Backoff KillBackoff { get; } = new(TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(2));

    /// <summary>Stops a task after a delay, or at once if the delay is cancelled.</summary>
    /// <exception cref="DriverException">The driver can't stop it now, or hangs.</exception>
    public static async Task StopAsync(IDriverTask task, string signal, Task delay, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        await Task.WhenAny(task.Exited, delay).WaitAsync(cancellationToken).ConfigureAwait(false);
        await WithinAsync(stop => task.StopAsync(signal, timeout, stop), timeout + KillWithin, time, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends a signal; whatever is wrong with it is the task's failure, not the caller's.</summary>
    public static async Task SignalAsync(IDriverTask task, string signal, CancellationToken cancellationToken) =>
        await task.SignalAsync(signal, cancellationToken).ConfigureAwait(false);

    /// <summary>Waits for the end of a run, and reads what its output says about it.</summary>
    public static async Task<RunEnded> WaitAsync(StartedTask run, CancellationToken cancellationToken)
    {
        var exit = await run.Task.Exited.ConfigureAwait(false);
        var (logs, task) = (run.Start.Paths.Logs, run.Start.Origin.Task.Name);
        var line = ErrorOutput.ExplainExit(exit, logs, task, run.Start.Secrets);
        var denied = line is not null && FileWatch.FindFiles(run.Start, run.Task) is { } files
            ? await new FileWatch(run.Start, files).FindDeniedFolderAsync(line, cancellationToken).ConfigureAwait(false)
            : null;
        var others = exit.IsMachineFull ? await MemoryPressure.MeasureOthersAsync(run.Start.Origin, cancellationToken).ConfigureAwait(false) : [];
        return new RunEnded(exit, line, HookReports.ReadMigrations(logs, task), denied) { OtherTasks = others };
    }

    /// <summary>Removes what a run left, however long its driver can't, and lets go of it.</summary>
    public static async Task CleanAsync(StartedTask run, TaskHooks hooks, TimeProvider time, CancellationToken cancellationToken)
    {
        var task = run.Task;
        await RetryAsync(() => hooks.EndedAsync(run.Start, task, cancellationToken), time, cancellationToken).ConfigureAwait(false);
        await RetryAsync(() => WithinAsync(task.DestroyAsync, KillWithin, time, cancellationToken), time, cancellationToken).ConfigureAwait(false);
        await task.DisposeAsync().ConfigureAwait(false);
        await hooks.ExitedAsync(run.Start, cancellationToken).ConfigureAwait(false);
    }

    private static async Task RetryAsync(Func<Task> act, TimeProvider time, CancellationToken cancellationToken)
    {
        for (var wait = CleanRetry.First; ; wait = CleanRetry.After(wait))
        {
            try
            {
                await act().ConfigureAwait(false);
                return;
            }
            catch (DriverException)
            {
                await Task.Delay(wait, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Does something that a driver may hang in, whether or not it heeds being given up.</summary>
    private static async Task WithinAsync(Func<CancellationToken, Task> act, TimeSpan within, TimeProvider time, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            await act(stop.Token).WaitAsync(within, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await stop.CancelAsync().ConfigureAwait(false);
            throw new DriverException($"the driver did not answer within {within.TotalSeconds:0} s", recoverable: true);
        }
    }
}
