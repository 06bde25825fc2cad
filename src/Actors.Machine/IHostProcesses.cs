using System.Diagnostics;

namespace Actors.Machine;

/// <summary>Starts programs, with or without a terminal.</summary>
/// <remarks>A start that fails throws <see cref="MachineException"/>, <see cref="IOException"/> or <see cref="System.ComponentModel.Win32Exception"/>.</remarks>
public interface IHostProcesses
{
    /// <summary>The environment variables that name the directory for temporary files.</summary>
    IReadOnlyList<string> TempVariables { get; }

    /// <summary>Variables of the agent without which programs of this system do not work.</summary>
    IReadOnlyList<string> SystemVariables { get; }

    /// <summary>Where the system installs programs, for an agent whose PATH lacks that.</summary>
    string UsualPath { get; }

    /// <param name="terminal">Null: it gets pipes.</param>
    IChildProcess Start(ProgramStart program, TerminalSize? terminal);

    /// <summary>Starts a program that outlives this process, with its environment and more variables.</summary>
    /// <param name="log">The file to which its output is appended.</param>
    Process StartDetached(IReadOnlyList<string> command, string log, IReadOnlyDictionary<string, string> variables);
}

/// <param name="Command">The program's path, and its arguments.</param>
/// <param name="User">"": the agent's own.</param>
/// <param name="Network">The path of the network namespace that it joins; null: the host's.</param>
public sealed record ProgramStart(
    IReadOnlyList<string> Command, string WorkDirectory, IReadOnlyDictionary<string, string> Environment, string User = "", string? Network = null);

/// <summary>Zero: the system's default.</summary>
public readonly record struct TerminalSize(int Columns, int Rows);

/// <summary>A program whose streams this process holds.</summary>
public interface IChildProcess : IDisposable
{
    int Id { get; }

    Task<int> Exited { get; }

    /// <summary>Reads its output; 0: the end. With a terminal, errors are part of the output.</summary>
    ValueTask<int> ReadAsync(bool isError, byte[] buffer, CancellationToken cancellationToken);

    ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken);

    ValueTask CloseInputAsync(CancellationToken cancellationToken);

    void Resize(TerminalSize size);

    /// <summary>Ends it with all that it has started.</summary>
    void Kill();
}
