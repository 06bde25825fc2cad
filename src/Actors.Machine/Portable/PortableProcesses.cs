using System.Diagnostics;

namespace Actors.Machine.Portable;

internal class PortableProcesses : IHostProcesses
{
    public IReadOnlyList<string> TempVariables => ["TMPDIR"];

    public IReadOnlyList<string> SystemVariables => [];

    public string UsualPath => "/usr/local/bin:/usr/bin:/bin";

    /// <summary>The program that takes another one out of the terminal's session; "": the system has none.</summary>
    protected virtual string Detacher => "";

    public virtual IChildProcess Start(ProgramStart program, TerminalSize? terminal)
    {
        if (terminal is not null) throw new MachineException("this node has no terminals for commands. Use -t=false");
        var start = new ProcessStartInfo(program.Command[0], program.Command.Skip(1))
        {
            WorkingDirectory = program.WorkDirectory,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        foreach (var (name, value) in program.Environment) start.Environment[name] = value;
        return new PipedProcess(Process.Start(start)!);
    }

    public Process StartDetached(IReadOnlyList<string> command, string log, IReadOnlyDictionary<string, string> variables)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", $"exec {Detacher} \"$@\" </dev/null >>\"$0\" 2>&1", log, .. command]) { WorkingDirectory = "/" };
        foreach (var (name, value) in variables) start.Environment[name] = value;
        return Process.Start(start)!;
    }
}

internal class PipedProcess(Process process) : IChildProcess
{
    public int Id { get; } = process.Id;

    public Task<int> Exited { get; } = WaitAsync(process);

    public virtual ValueTask<int> ReadAsync(bool isError, byte[] buffer, CancellationToken cancellationToken) =>
        (isError ? process.StandardError : process.StandardOutput).BaseStream.ReadAsync(buffer, cancellationToken);

    public virtual ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) =>
        process.StandardInput.BaseStream.WriteAsync(data, cancellationToken);

    public virtual ValueTask CloseInputAsync(CancellationToken cancellationToken) => process.StandardInput.BaseStream.DisposeAsync();

    public virtual void Resize(TerminalSize size)
    {
    }

    public virtual void Kill() => process.Kill(entireProcessTree: true);

    public virtual void Dispose() => process.Dispose();

    private static async Task<int> WaitAsync(Process process)
    {
        await process.WaitForExitAsync().ConfigureAwait(false);
        return process.ExitCode;
    }
}
