using System.Globalization;

namespace Actors.Machine;

/// <summary>A task as its control directory tells it.</summary>
/// <param name="Control">The control directory.</param>
/// <param name="Supervisor">The supervisor's process.</param>
/// <param name="SupervisorStart">When it started, in a unit of the system.</param>
/// <param name="Pid">The task's main process; 0: not there yet, or not known any more.</param>
/// <param name="SameBoot">The machine was not restarted since: the ids mean something.</param>
public sealed record SupervisedProcess(string Control, int Supervisor, long SupervisorStart, int Pid, long PidStart, bool SameBoot)
{
    /// <summary>Reads a control directory; null when nothing was ever started from it.</summary>
    public static SupervisedProcess? Read(string control)
    {
        if (ReadLine(Path.Combine(control, ControlFiles.SupervisorFile)) is not { } line || ThisMachine.Supervision.Identify(line) is not { } supervisor) return null;
        var process = ReadLine(Path.Combine(control, ControlFiles.PidFile)) is { } pid ? ThisMachine.Supervision.Identify(pid) : null;
        var boot = Path.Combine(control, ControlFiles.BootFile);
        return new SupervisedProcess(
            control, supervisor.Pid, supervisor.Start, process?.Pid ?? 0, process?.Start ?? 0,
            File.Exists(boot) && File.ReadAllText(boot) == ThisMachine.Facts.BootId);
    }

    /// <summary>The supervisor runs.</summary>
    public bool SupervisorAlive => SameBoot && ThisMachine.Supervision.IsAlive(Supervisor, SupervisorStart);

    /// <summary>The task's main process runs.</summary>
    public bool Alive => SameBoot && Pid != 0 && ThisMachine.Supervision.IsAlive(Pid, PidStart);

    /// <summary>The supervisor was told to end, and not by the agent: so was the task.</summary>
    public bool WasTerminated => File.Exists(Path.Combine(Control, ControlFiles.TerminatedFile));

    /// <summary>The exit code that the supervisor left, or null.</summary>
    public int? ReadExit() =>
        ReadLine(Path.Combine(Control, ControlFiles.ExitFile)) is { } line
            && int.TryParse(line, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var code)
            ? code
            : null;

    /// <summary>The file's one line, or null while it is not (wholly) there.</summary>
    public static string? ReadLine(string path)
    {
        // Asked often of files that are not there yet: an exception each time would cost more than all else.
        if (!File.Exists(path)) return null;
        try
        {
            // Its supervisor may still have it open.
            using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            var text = reader.ReadToEnd();
            return text.EndsWith('\n') ? text[..^1] : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }
}
