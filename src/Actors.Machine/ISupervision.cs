using System.Diagnostics;

namespace Actors.Machine;

/// <summary>
/// Runs each task under a process of its own that outlives the agent, and leaves <see cref="ControlFiles"/> for a later one.
/// Signals have the numbers of Linux.
/// </summary>
public interface ISupervision
{
    /// <summary>Why tasks cannot be started on this machine, or null.</summary>
    string? Missing { get; }

    /// <returns>The supervisor. The task runs when its control directory names it.</returns>
    /// <exception cref="MachineException">The task asks for what this machine cannot do.</exception>
    Process Start(SupervisedStart start);

    /// <summary>Reads the line of a control file that names a process; null: it is none.</summary>
    (int Pid, long Start)? Identify(string line);

    bool IsAlive(int pid, long start);

    bool Knows(int signal);

    /// <returns>Why it was not sent, or null.</returns>
    string? TrySignal(SupervisedProcess process, int signal);

    /// <summary>Kills all processes of a task. True when there were any.</summary>
    /// <param name="marks">Environment variables, as <c>NAME=value</c>, that only processes of this task have all of.</param>
    bool KillAll(SupervisedProcess process, IReadOnlyList<string> marks);

    Measurement Measure(SupervisedProcess process);

    /// <summary>Null: the supervisors limit the output themselves.</summary>
    ISpoolGuard? CreateSpoolGuard();
}

/// <summary>Limits the output of tasks after this process has ended.</summary>
public interface ISpoolGuard : IDisposable
{
    void Add(string control, long keptBytes, int supervisor);

    void Remove(string control);
}

/// <param name="Control">The directory for <see cref="ControlFiles"/>.</param>
/// <param name="Output">Null: it is discarded.</param>
public sealed record SupervisedStart(string Control, ProgramStart Program, OutputFiles? Output)
{
    /// <summary>For all its processes together; 0: none. Linux limits only isolated tasks.</summary>
    public long MemoryLimitBytes { get; init; }

    /// <summary>On Windows, it is asked to end with Ctrl+C instead of Ctrl+Break.</summary>
    public bool EndsWithCtrlC { get; init; }

    /// <summary>For Linux's choice of victims, or null.</summary>
    public long? OomScoreAdjustment { get; init; }

    /// <summary>Directories of control groups that it joins.</summary>
    public IReadOnlyList<string> ControlGroups { get; init; } = [];
}

/// <summary>The files to which a task's output is appended.</summary>
/// <param name="KeptBytes">How much of the end of each is worth keeping; 0: they are not the agent's.</param>
public sealed record OutputFiles(string Stdout, string Stderr, long KeptBytes);
