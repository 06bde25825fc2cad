using System.Runtime.CompilerServices;
using System.Text;
using Actors.Contracts.Link;
using Actors.Drivers;

namespace Actors.Client.Volumes.Databases;

/// <param name="Problem">Why it failed, or null.</param>
internal sealed record ScriptResult(string? Problem, string Output = "", bool LacksProgram = false);

/// <summary>Runs the node's own scripts in containers.</summary>
internal static class TaskScripts
{
    private const int CommandNotFound = 127;
    private const int ShownCharacters = 300;
    private const int LongestLine = 64 * 1024;

    public static async Task<ScriptResult> RunAsync(IDriverTask task, IReadOnlyList<string> command, string input, TimeSpan within, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(within);
        try
        {
            await using var exec = await task.ExecAsync(new ExecRequest(command), deadline.Token).ConfigureAwait(false);
            await exec.WriteAsync(Encoding.UTF8.GetBytes(input), deadline.Token).ConfigureAwait(false);
            await exec.CloseInputAsync(deadline.Token).ConfigureAwait(false);
            using var output = new MemoryStream();
            var text = "";
            await foreach (var piece in exec.ReadAsync(deadline.Token).ConfigureAwait(false))
            {
                if (!piece.IsError && output.Length < ServerSetup.MaxBytes) output.Write(piece.Data.Span);
                text = KeepEnd(text, piece, ShownCharacters);
            }

            var code = await exec.Exited.WaitAsync(deadline.Token).ConfigureAwait(false);
            var problem = code == 0 ? null : $"{text.ReplaceLineEndings(" ").Trim()} (exit code {code})".TrimStart();
            return new ScriptResult(problem, Encoding.UTF8.GetString(output.ToArray()), code == CommandNotFound);
        }
        catch (Exception e) when (e is DriverException or IOException)
        {
            return new ScriptResult(e.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return new ScriptResult($"it did not end within {within.TotalSeconds} s");
        }
    }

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
        var text = "";
        await foreach (var piece in exec.ReadAsync(cancellationToken).ConfigureAwait(false)) text = KeepEnd(text, piece, characters);
        return text;
    }

    private static string KeepEnd(string text, ExecOutput piece, int characters)
    {
        text += Encoding.UTF8.GetString(piece.Data.Span);
        return text[Math.Max(text.Length - characters, 0)..];
    }
}
