using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipes;
using System.Runtime.Versioning;

namespace Actors.Machine.Windows;

/// <summary>A program in a job object of its own, with pipes or a pseudo console.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsChild : IChildProcess
{
    private const int PipeBytes = 64 * 1024;

    private static readonly TerminalSize DefaultSize = new(80, 25);
    private static readonly byte[] EndOfFileKeys = [26, (byte)'\r'];

    private readonly AnonymousPipeServerStream _input = new(PipeDirection.Out, HandleInheritability.None, PipeBytes);
    private readonly AnonymousPipeServerStream _output = new(PipeDirection.In, HandleInheritability.None, PipeBytes);
    private readonly AnonymousPipeServerStream _error = new(PipeDirection.In, HandleInheritability.None, PipeBytes);
    private readonly Lock _consoleLock = new();
    private readonly JobObject _job;
    private nint _console;

    /// <param name="job">Disposed with this object.</param>
    public WindowsChild(ProgramStart program, JobObject job, TerminalSize? terminal, bool sharesConsole)
    {
        _job = job;
        using var input = _input.ClientSafePipeHandle;
        using var output = _output.ClientSafePipeHandle;
        using var error = _error.ClientSafePipeHandle;
        try
        {
            if (terminal is { } size && Kernel32.CreatePseudoConsole(Pack(size), input, output, 0, out _console) is < 0 and var result)
                throw new Win32Exception(result);
            var creation = new ProcessCreation(program, job);
            var process = terminal is null ? creation.Start(input, output, error, sharesConsole) : creation.StartIn(_console);
            (Id, Exited) = (process.Id, WaitAsync(process));
        }
        catch
        {
            Dispose();
            CloseConsole();
            throw;
        }
    }

    public int Id { get; }

    public Task<int> Exited { get; }

    // Anonymous pipes only block, which would take a thread from the pool for as long as the program is quiet.
    public ValueTask<int> ReadAsync(bool isError, byte[] buffer, CancellationToken cancellationToken) => new(Task.Factory
        .StartNew(() => (isError ? _error : _output).Read(buffer), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
        .WaitAsync(cancellationToken));

    public ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) => _input.WriteAsync(data, cancellationToken);

    public ValueTask CloseInputAsync(CancellationToken cancellationToken) => _console == 0 ? _input.DisposeAsync() : WriteAsync(EndOfFileKeys, cancellationToken);

    public void Resize(TerminalSize size)
    {
        lock (_consoleLock)
        {
            if (_console != 0) _ = Kernel32.ResizePseudoConsole(_console, Pack(size));
        }
    }

    public void Kill() => _job.Kill();

    public void Dispose()
    {
        _job.Dispose();
        _input.Dispose();
        _output.Dispose();
        _error.Dispose();
    }

    private static int Pack(TerminalSize size) =>
        size is { Columns: > 0, Rows: > 0 } ? Math.Min(size.Columns, short.MaxValue) | (Math.Min(size.Rows, short.MaxValue) << 16) : Pack(DefaultSize);

    private async Task<int> WaitAsync(Process process)
    {
        using (process)
        {
            await process.WaitForExitAsync().ConfigureAwait(false);

            // This ends the output, and waits until that was read.
            _ = Task.Run(CloseConsole);
            return process.ExitCode;
        }
    }

    private void CloseConsole()
    {
        nint console;
        lock (_consoleLock) (console, _console) = (_console, 0);
        if (console != 0) Kernel32.ClosePseudoConsole(console);
    }
}
