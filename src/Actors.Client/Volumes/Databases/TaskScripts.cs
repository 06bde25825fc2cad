using System.Runtime.CompilerServices;
using System.Text;
using Actors.Contracts.Link;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <summary>Runs the node's own scripts in containers.</summary>
internal static class TaskScripts
{
    private const int ShownCharacters = 300;
    private const int LongestLine = 64 * 1024;

    /// <returns>Why it failed, or null.</returns>
    public static async Task<string?> TryRunAsync(IDriverTask task, IReadOnlyList<string> command, string input, TimeSpan within, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(within);
        try
        {
            await using var exec = await task.ExecAsync(new ExecRequest(command), deadline.Token).ConfigureAwait(false);
            await exec.WriteAsync(Encoding.UTF8.GetBytes(input), deadline.Token).ConfigureAwait(false);
            await exec.CloseInputAsync(deadline.Token).ConfigureAwait(false);
            var said = await ReadEndAsync(exec, ShownCharacters, deadline.Token).ConfigureAwait(false);
            var code = await exec.Exited.WaitAsync(deadline.Token).ConfigureAwait(false);
            return code == 0 ? null : $"{said.ReplaceLineEndings(" ").Trim()} (exit code {code})".TrimStart();
        }
        catch (Exception e) when (e is DriverException or IOException)
        {
            return e.Message;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return $"it did not end within {within.TotalSeconds} s";
        }
    }

    /// <param name="problem">A result of <see cref="TryRunAsync"/>.</param>
    public static bool LacksProgram(string? problem) => problem?.EndsWith("(exit code 127)", StringComparison.Ordinal) == true;

    /// <summary>The lines that a command writes, each with whether it is an error.</summary>
    /// <exception cref="FormatException">A line is too long.</exception>
    public static async IAsyncEnumerable<(bool IsError, string Line)> ReadLinesAsync(IDriverExec exec, [EnumeratorCancellation] CancellationToken stop)
    {
        var output = new LineSplitter(LongestLine);
        var errors = new LineSplitter(LongestLine);
        await foreach (var piece in exec.ReadAsync(stop).ConfigureAwait(false))
        {
            foreach (var line in (piece.IsError ? errors : output).Add(piece.Data))
                yield return (piece.IsError, Encoding.UTF8.GetString(line, 0, Math.Min(line.Length, ShownCharacters)));
        }
    }

    /// <summary>Reads all that a command writes, and returns the last characters of it.</summary>
    public static async Task<string> ReadEndAsync(IDriverExec exec, int characters, CancellationToken cancellationToken)
    {
        var said = "";
        await foreach (var piece in exec.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            said += Encoding.UTF8.GetString(piece.Data.Span);
            said = said[Math.Max(said.Length - characters, 0)..];
        }

        return said;
    }
}
