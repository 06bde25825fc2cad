using System.Globalization;
using System.Runtime.Versioning;
using Actors.Machine.Portable;

namespace Actors.Machine.Windows;

/// <summary>
/// The supervisor owns the task's job object, which any agent can open by its name. Only a process on the same console can send Ctrl+Break,
/// so the agent asks the supervisor for that with a named event.
/// </summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsSupervision : PortableSupervision
{
    private const int CtrlC = 0;
    private const int CtrlBreak = 1;

    public override IChildProcess StartTask(SupervisedStart start, SupervisedProcess own)
    {
        // Whoever started the agent may have switched Ctrl+C off, which children inherit.
        Kernel32.SetConsoleCtrlHandler(0, 0);
        var asked = new EventWaitHandle(false, EventResetMode.AutoReset, NameOf(own, "break"));
        ThreadPool.RegisterWaitForSingleObject(asked, (_, _) => AskToEnd(start), null, Timeout.Infinite, executeOnlyOnce: false);
        return new WindowsChild(start.Program, JobObject.Create(NameOf(own, "job"), start.MemoryLimitBytes), terminal: null, sharesConsole: true);
    }

    /// <summary>SIGINT, SIGQUIT, SIGKILL and SIGTERM.</summary>
    public override bool Knows(int signal) => signal is 2 or 3 or KillSignal or 15;

    /// <summary>Also true while the supervisor lives: its open files could not be removed.</summary>
    public override bool KillAll(SupervisedProcess process, IReadOnlyList<string> marks)
    {
        using var job = JobObject.Open(NameOf(process, "job"));
        return job?.Kill() == true || process.SupervisorAlive;
    }

    public override Measurement Measure(SupervisedProcess process)
    {
        using var job = JobObject.Open(NameOf(process, "job"));
        return job?.Measure() ?? new Measurement(0, 0, 0, 0, 0, 0);
    }

    protected override bool Send(SupervisedProcess process, int signal)
    {
        if (signal == KillSignal) return KillAll(process, []);
        if (!EventWaitHandle.TryOpenExisting(NameOf(process, "break"), out var asked)) return false;
        using (asked) return asked.Set();
    }

    // Wine refuses to send Ctrl+Break.
    private static void AskToEnd(SupervisedStart start)
    {
        if (start.EndsWithCtrlC || !Kernel32.GenerateConsoleCtrlEvent(CtrlBreak, 0)) Kernel32.GenerateConsoleCtrlEvent(CtrlC, 0);
    }

    private static string NameOf(SupervisedProcess process, string kind) =>
        string.Create(CultureInfo.InvariantCulture, $@"Global\actors-{kind}-{process.Supervisor}-{process.SupervisorStart}");
}
