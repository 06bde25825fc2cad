using Actors.Machine;
using System.Diagnostics;

namespace Actors.Drivers.Supervision;

/// <summary>The steps that all starts of supervisors have in common.</summary>
internal static class Supervisor
{
    // A process is there within a few milliseconds; longer than this, something is badly wrong with the machine.
    private static readonly TimeSpan StartDeadline = TimeSpan.FromSeconds(20);

    public static OutputFiles? OutputOf(TaskConfig task) => task switch
    {
        { Output: { } output } => new OutputFiles(output.StdoutPath, output.StderrPath, KeptBytes: 0),
        { Logs.Disabled: true } => null,
        _ => new OutputFiles(Path.Combine(task.Paths.Control, "stdout"), Path.Combine(task.Paths.Control, "stderr"), task.Logs.MaxFiles * task.Logs.MaxFileBytes),
    };

    /// <summary>Notes that a start is given up, before what it started is removed: a later agent finds nothing there.</summary>
    public static void GiveUp(string control) => File.WriteAllText(Path.Combine(control, ControlFiles.GivenUpFile), "");

    /// <summary>What an earlier agent started; null: nothing, or it gave the start up.</summary>
    public static SupervisedProcess? Find(string control) => File.Exists(Path.Combine(control, ControlFiles.GivenUpFile)) ? null : SupervisedProcess.Read(control);

    /// <summary>Waits until the task's main process is there.</summary>
    /// <param name="supervisor">The supervising shell.</param>
    /// <param name="started">Looks whether the main process is there: its process, or null.</param>
    /// <param name="failure">Why it is not, when the supervisor ended before it was.</param>
    /// <param name="time">The clock.</param>
    public static async Task<SupervisedProcess> WaitAsync(
        Process supervisor, Func<SupervisedProcess?> started, Func<DriverException> failure, TimeProvider time)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var ended = supervisor.HasExited;
            if (started() is { } process) return process;
            if (ended) throw failure();
            if (time.GetElapsedTime(began) > StartDeadline)
            {
                supervisor.Kill(entireProcessTree: true);
                throw new DriverException($"no process was there after {StartDeadline.TotalSeconds:0} s", recoverable: true);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(1), time).ConfigureAwait(false);
        }
    }
}
