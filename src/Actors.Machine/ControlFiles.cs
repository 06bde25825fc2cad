namespace Actors.Machine;

/// <summary>What a supervisor and the agent leave in a task's control directory. It is stored data, because tasks outlive upgrades.</summary>
public static class ControlFiles
{
    /// <summary>What the supervisor is to do.</summary>
    public const string RunFile = "run";

    /// <summary>Names the supervisor. It is written first.</summary>
    public const string SupervisorFile = "supervisor";

    /// <summary>Names the task's main process.</summary>
    public const string PidFile = "pid";

    /// <summary>The task's exit code, written last.</summary>
    public const string ExitFile = "exit";

    /// <summary>There when the supervisor was sent SIGTERM, as all processes are when a machine shuts down.</summary>
    public const string TerminatedFile = "terminated";

    /// <summary>The boot during which the task was started.</summary>
    public const string BootFile = "boot";

    /// <summary>There when the agent gave a start up: what it killed is no task that failed.</summary>
    public const string GivenUpFile = "given-up";

    /// <summary>Why a supervisor could not start its task.</summary>
    public const string ErrorFile = "error";

    /// <summary>Makes the directory ready for a new run.</summary>
    /// <param name="run">The content of <see cref="RunFile"/>, which may have secrets.</param>
    public static void Prepare(string control, ReadOnlySpan<byte> run)
    {
        ThisMachine.Files.CreateDirectory(control, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (var name in (string[])[SupervisorFile, PidFile, ExitFile, TerminatedFile, GivenUpFile]) File.Delete(Path.Combine(control, name));
        File.WriteAllText(Path.Combine(control, BootFile), ThisMachine.Facts.BootId);
        using var file = PrivateFiles.Create(Path.Combine(control, RunFile));
        file.Write(run);
    }
}
