using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Deploy.Verifying;
using Actors.JobSpec;

namespace Actors.Commands;

/// <summary>What a command does after the API accepted a change: reports it, or follows the evaluation that it created.</summary>
internal static class FollowUp
{
    /// <summary>Follows the answer's <c>EvalID</c>, or with <c>-detach</c> only prints it. Warnings come last, where they are seen.</summary>
    /// <param name="invocation">The command's run.</param>
    /// <param name="api">The agent.</param>
    /// <param name="answer">The API's answer.</param>
    /// <param name="done">Printed when there is nothing to follow.</param>
    /// <param name="shown">Warnings that the caller shows itself: the server repeats them.</param>
    /// <param name="firstStart">Ends the wait for a deployment that cannot succeed, or null to wait for the region's verdict.</param>
    public static async Task<int> RunAsync(
        Invocation invocation, ApiClient api, ApiChange answer, string done, IReadOnlyList<Diagnostic>? shown = null, FirstStart? firstStart = null)
    {
        var code = await FollowAsync(invocation, api, answer, done, firstStart).ConfigureAwait(false);
        foreach (var warning in Warnings(answer.Warnings, shown))
            await invocation.Cli.Out.WriteLineAsync($"{invocation.Cli.Paint(Paint.Yellow, "Warning:")} {warning}").ConfigureAwait(false);
        return code;
    }

    /// <summary>The answer's warnings, without those that the caller shows itself.</summary>
    public static IEnumerable<string> Warnings(IEnumerable<string> warnings, IReadOnlyList<Diagnostic>? shown) =>
        warnings.Where(warning => shown?.Any(diagnostic => warning.Contains(diagnostic.Message, StringComparison.Ordinal)) != true);

    private static async Task<int> FollowAsync(Invocation invocation, ApiClient api, ApiChange answer, string done, FirstStart? firstStart)
    {
        if (answer.NoEffect is { Length: > 0 } reason)
            throw new CommandFailedException(reason);
        var evaluation = answer.EvalId;
        var monitor = new EvaluationMonitor(api, invocation.Cli, invocation.Flags.IsOn("verbose")) { FirstStart = firstStart };
        if (evaluation.Length > 0 && !invocation.Flags.IsOn("detach"))
            return await monitor.FollowAsync(evaluation, done, invocation.Cancellation).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync(done).ConfigureAwait(false);
        if (evaluation.Length > 0)
            await invocation.Cli.Out.WriteLineAsync("Evaluation ID: " + evaluation).ConfigureAwait(false);
        return 0;
    }
}
