using System.ComponentModel;
using System.Diagnostics;
using System.Text;

namespace Actors.Machine;

public enum CommandFailure
{
    NotStarted,
    TimedOut,
    TooMuchOutput,
}

/// <summary>A <see cref="HostCommand"/> has no exit code.</summary>
public sealed class HostCommandException(CommandFailure failure, string message, Exception? inner = null) : IOException(message, inner)
{
    public CommandFailure Failure => failure;

    /// <summary>The error output of a program that timed out.</summary>
    public string Error { get; init; } = "";
}

public sealed record CommandOutcome(int ExitCode, byte[] OutputBytes, string Error)
{
    public string Output => Encoding.UTF8.GetString(OutputBytes);

    /// <summary>The output of a program that must succeed.</summary>
    /// <exception cref="IOException">It failed.</exception>
    public string Checked(string what) =>
        ExitCode == 0 ? Output : throw new IOException($"{what}: {(Error.Length > 0 ? Error : Output).Trim()} (exit code {ExitCode})");
}

/// <summary>A program that runs for a short time. Its duration and output are limited, and it is killed with its children when it is cancelled.</summary>
public sealed class HostCommand(string program, params IEnumerable<string> arguments)
{
    /// <summary>A process that waits for a disk does not end when it is killed.</summary>
    private static readonly TimeSpan KillWithin = TimeSpan.FromSeconds(5);

    private readonly ProcessStartInfo _start = new(program, arguments)
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    };

    /// <summary>Begins as a copy of this process's environment.</summary>
    public IDictionary<string, string?> Environment => _start.Environment;

    public string Directory { get => _start.WorkingDirectory; init => _start.WorkingDirectory = value; }

    public TimeSpan Within { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Measures <see cref="Within"/>.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The limit for each of the two outputs.</summary>
    public int MaxOutputBytes { get; init; } = 4 << 20;

    /// <summary>Output beyond the limit displaces earlier output, and is no failure.</summary>
    public bool KeepsOnlyEnd { get; init; }

    /// <summary>How long the outputs may stay open after the exit, because a child has inherited them. Then they count as empty.</summary>
    public TimeSpan OutputWithin { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>The message for a program that cannot be started, instead of the system's.</summary>
    public string? StartProblem { get; init; }

    /// <inheritdoc cref="RunAsync(Stream, CancellationToken)"/>
    public Task<CommandOutcome> RunAsync(CancellationToken cancellationToken) => RunAsync(Stream.Null, cancellationToken);

    /// <inheritdoc cref="RunAsync(Stream, CancellationToken)"/>
    public Task<CommandOutcome> RunAsync(string input, CancellationToken cancellationToken) =>
        RunAsync(new MemoryStream(Encoding.UTF8.GetBytes(input)), cancellationToken);

    /// <exception cref="HostCommandException">It cannot be started, or exceeds a limit.</exception>
    public async Task<CommandOutcome> RunAsync(Stream input, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var timeout = new CancellationTokenSource(Within, Time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        using var process = Start();
        var output = ReadAsync(process.StandardOutput.BaseStream);
        var error = ReadAsync(process.StandardError.BaseStream);
        try
        {
            _ = WriteAsync(input, process.StandardInput.BaseStream);
            var ended = WaitForEndAsync(process, Task.WhenAll(output, error), deadline.Token);
            await foreach (var step in Task.WhenEach(output, error, ended).ConfigureAwait(false))
            {
                // A reader that fails does not wait for the program.
                await step.ConfigureAwait(false);
                if (step == ended) break;
            }

            return new CommandOutcome(process.ExitCode, BytesOf(output), Encoding.UTF8.GetString(BytesOf(error)));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            await KillAsync(process, error).ConfigureAwait(false);
            var message = $"{program} {string.Join(' ', _start.ArgumentList)} did not finish within {Within.TotalSeconds:0} s";
            throw new HostCommandException(CommandFailure.TimedOut, message) { Error = Encoding.UTF8.GetString(BytesOf(error)) };
        }
        finally
        {
            await KillAsync(process, Task.CompletedTask).ConfigureAwait(false);
        }

        static byte[] BytesOf(Task<byte[]> reading) => reading.IsCompleted ? reading.GetAwaiter().GetResult() : [];
    }

    /// <summary>Blocks until the program ends.</summary>
    /// <returns>Null: it cannot be started, or exceeds a limit.</returns>
    public CommandOutcome? TryRun()
    {
        try
        {
            return RunAsync(CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (HostCommandException)
        {
            return null;
        }
    }

    /// <summary>Blocks until a program ends that writes little. It does not need the thread pool, whose threads may all wait for the answer.</summary>
    public bool Succeeds()
    {
        using var process = Start();
        if (process.WaitForExit(Within)) return process.ExitCode == 0;
        process.Kill(entireProcessTree: true);
        return false;
    }

    /// <summary>Starts the program for a caller that streams its data. No limit applies.</summary>
    /// <exception cref="HostCommandException">It cannot be started.</exception>
    public Process Start()
    {
        try
        {
            return Process.Start(_start)!;
        }
        catch (Win32Exception e)
        {
            throw new HostCommandException(CommandFailure.NotStarted, StartProblem ?? $"cannot run {program}: {e.Message}", e);
        }
    }

    private async Task WaitForEndAsync(Process process, Task outputs, CancellationToken cancellationToken)
    {
        await process.WaitForExitAsync(cancellationToken).ConfigureAwait(false);
        await outputs.WaitAsync(OutputWithin, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!outputs.IsCompleted) cancellationToken.ThrowIfCancellationRequested();
    }

    private static async Task KillAsync(Process process, Task reading)
    {
        if (process.HasExited) return;
        process.Kill(entireProcessTree: true);
        await Task.WhenAll(process.WaitForExitAsync(), reading).WaitAsync(KillWithin).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static async Task WriteAsync(Stream input, Stream pipe)
    {
        // A program may end without reading. Its exit code says why.
        await using (pipe.ConfigureAwait(false)) await input.CopyToAsync(pipe).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Reads on after the exit: a child that writes to a closed pipe would be ended by SIGPIPE.
    private async Task<byte[]> ReadAsync(Stream pipe)
    {
        using var source = pipe;
        var kept = new List<byte>();
        var buffer = new byte[16 * 1024];
        while (await source.ReadAsync(buffer).ConfigureAwait(false) is var read and > 0)
        {
            kept.AddRange(buffer.AsSpan(0, read));
            if (kept.Count <= MaxOutputBytes) continue;
            if (!KeepsOnlyEnd) throw new HostCommandException(CommandFailure.TooMuchOutput, $"a program wrote more than {MaxOutputBytes} characters");
            kept.RemoveRange(0, kept.Count - MaxOutputBytes);
        }

        return [.. kept];
    }
}
