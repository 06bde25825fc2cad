using System.Text;
using Actors.Client.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Runs the <see cref="ScheduledCommand"/>s of a task. Their output is the log <c>&lt;task&gt;-&lt;name&gt;</c> of the allocation.</summary>
internal sealed class ScheduleHook : RunningHook
{
    /// <summary>The clock may be set while a command waits for its time.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ExitGrace = TimeSpan.FromSeconds(3);

    private static readonly LogLimits LogSize = new(MaxFiles: 2, MaxFileBytes: 5 * 1024 * 1024);

    public override string Name => "schedules";

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task) =>
        WorkOnEach(start, ScheduledCommand.Of(start.Origin.Task).ToList(), (entry, stop) => KeepAsync(start, task, entry.Name, entry.Command, stop));

    private static async Task KeepAsync(TaskStart start, IDriverTask task, string name, ScheduledCommand command, CancellationToken stop)
    {
        if (command.FindProblem(name) is { } problem)
        {
            Report(start, name, problem);
            return;
        }

        var (time, schedule) = (start.Client.Time, command.ToSchedule()!);
        var turns = new ScheduleTurns(start, name);
        string? reported = null;

        // The task may have started because a run is due.
        var began = time.GetUtcNow();
        var next = schedule.LatestDue(began - ScheduledCommand.LongestDelay, began) ?? schedule.Next(began);
        while (next is { } due)
        {
            while (due - time.GetUtcNow() is { Ticks: > 0 } left)
                await Task.Delay(left < LongestPause ? left : LongestPause, time, stop).ConfigureAwait(false);

            var following = schedule.Next(due);
            if (!await turns.TakeAsync(due, isOverdue: due <= began, following, stop).ConfigureAwait(false))
            {
                // The instance that has the turn may report another result.
                reported = null;
                next = schedule.LatestDue(due, time.GetUtcNow()) ?? following;
                continue;
            }

            var failure = await turns.HoldAsync(due, RunAsync(start, task, name, command, stop), stop).ConfigureAwait(false);

            // A command dies with its container, a moment before the task's end is known. That is no failure of the command.
            if (failure.Length > 0 && failure != reported) await Task.WhenAny(task.Exited, Task.Delay(ExitGrace, time, stop)).ConfigureAwait(false);
            if (failure.Length > 0 && task.Exited.IsCompleted) return;
            stop.ThrowIfCancellationRequested();

            // A task keeps few events, and one for each run would displace the others.
            if (failure != reported) Report(start, name, reported = failure);
            next = schedule.Next(time.GetUtcNow()) is { } later && later > due ? later : following;
        }
    }

    /// <returns>Why it failed, or "".</returns>
    private static async Task<string> RunAsync(TaskStart start, IDriverTask task, string name, ScheduledCommand command, CancellationToken stop)
    {
        try
        {
            var logName = $"{start.Origin.Task.Name}-{name}";
            var control = Directory.CreateDirectory(Path.Combine(start.Scope.Directory, AllocationDirectory.ControlName, logName)).FullName;
            using var log = new RotatedLog(start.Paths.Logs, $"{logName}.stdout", LogSize, Path.Combine(control, "schedule.position"));
            await using var run = await task.ExecAsync(new ExecRequest([.. command.Command.Select(start.Replace)]), stop).ConfigureAwait(false);
            await run.CloseInputAsync(stop).ConfigureAwait(false);
            await foreach (var piece in run.ReadAsync(stop).ConfigureAwait(false)) log.Write(piece.Data.Span);
            var code = await run.Exited.WaitAsync(stop).ConfigureAwait(false);
            log.Write(Encoding.UTF8.GetBytes($"Scheduled command \"{name}\" ended with exit code {code}\n"));
            return code == 0 ? "" : $"exit code {code}";
        }
        catch (Exception e) when (e is DriverException or IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private static void Report(TaskStart start, string name, string failure) => start.Control.Tell(
        ScheduledCommand.EventType,
        $"Scheduled command \"{name}\" {(failure.Length == 0 ? "succeeded" : $"failed: {failure}")}",
        new Dictionary<string, string> { [ScheduledCommand.NameDetail] = name, [ScheduledCommand.FailedDetail] = failure.Length > 0 ? "true" : "false" });
}
