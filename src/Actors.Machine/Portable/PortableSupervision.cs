using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Actors.Machine.Portable;

/// <summary>The supervisor is this program again: see <see cref="SupervisorProgram"/>.</summary>
internal class PortableSupervision : ISupervision
{
    protected const int KillSignal = 9;

    private static readonly Dictionary<string, string> SmallRuntime = new() { ["DOTNET_gcConcurrent"] = "0", ["DOTNET_EnableDiagnostics"] = "0" };

    // Their numbers differ between systems.
    private static readonly Dictionary<int, string> Names = new()
    {
        [1] = "HUP",
        [2] = "INT",
        [3] = "QUIT",
        [KillSignal] = "KILL",
        [10] = "USR1",
        [12] = "USR2",
        [15] = "TERM",
    };

    public string? Missing => null;

    public Process Start(SupervisedStart start)
    {
        if (start.Program.User.Length > 0) throw new MachineException("user: on this system, tasks run as the agent's user. Remove the setting");
        ControlFiles.Prepare(start.Control, JsonSerializer.SerializeToUtf8Bytes(start, SupervisorJson.Default.SupervisedStart));
        var errors = Path.Combine(start.Control, ControlFiles.ErrorFile);
        var own = Environment.ProcessPath!;
        string[] program = Path.GetFileNameWithoutExtension(own) == "dotnet" ? [own, Environment.GetCommandLineArgs()[0]] : [own];
        using (var earlier = PlainFiles.OpenToWrite(errors)) RandomAccess.SetLength(earlier, 0);
        return ThisMachine.Processes.StartDetached([.. program, SupervisorProgram.Argument, start.Control], errors, SmallRuntime);
    }

    /// <summary>Starts the task, in its supervisor.</summary>
    public virtual IChildProcess StartTask(SupervisedStart start, SupervisedProcess own) => ThisMachine.Processes.Start(start.Program, terminal: null);

    /// <summary>The line for <see cref="Identify"/>.</summary>
    public static string Describe(int pid) => string.Create(CultureInfo.InvariantCulture, $"{pid} {Ask(pid, StartOf)}");

    public (int Pid, long Start)? Identify(string line) =>
        line.Split(' ') is [var id, var time]
            && int.TryParse(id, CultureInfo.InvariantCulture, out var pid)
            && long.TryParse(time, CultureInfo.InvariantCulture, out var start)
            ? (pid, start)
            : null;

    // Some systems compute the start from the uptime, so two processes do not get exactly the same.
    public bool IsAlive(int pid, long start) => Ask(pid, process => !process.HasExited && Math.Abs(StartOf(process) - start) < TimeSpan.TicksPerSecond / 10);

    public virtual bool Knows(int signal) => Names.ContainsKey(signal);

    public string? TrySignal(SupervisedProcess process, int signal) =>
        !Knows(signal) ? "this system has no such signal" : Send(process, signal) ? null : "it has ended";

    public virtual bool KillAll(SupervisedProcess process, IReadOnlyList<string> marks) => process.Alive && Ask(process.Pid, main =>
    {
        main.Kill(entireProcessTree: true);
        return true;
    });

    /// <summary>.NET does not tell which processes another one has started, so only the main one counts.</summary>
    public virtual Measurement Measure(SupervisedProcess process) =>
        Ask(process.Pid, main => new Measurement(
            main.UserProcessorTime.TotalSeconds, main.PrivilegedProcessorTime.TotalSeconds, main.WorkingSet64, 0, main.WorkingSet64, 1))
        ?? new Measurement(0, 0, 0, 0, 0, 0);

    public ISpoolGuard? CreateSpoolGuard() => null;

    protected virtual bool Send(SupervisedProcess process, int signal) =>
        new HostCommand("/bin/sh", "-c", string.Create(CultureInfo.InvariantCulture, $"kill -s {Names[signal]} {process.Pid}")).Succeeds();

    private static long StartOf(Process process) => process.StartTime.ToUniversalTime().Ticks;

    /// <returns>The default if the process has ended, or is another user's.</returns>
    private static T? Ask<T>(int pid, Func<Process, T> question)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            return question(process);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception or AggregateException)
        {
            return default;
        }
    }
}
