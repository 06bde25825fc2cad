using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Access;

/// <summary><c>pbm acl explain</c>.</summary>
internal static class AclExplainCommand
{
    public static Command Make() => new(
        "acl explain",
        "<accessor id|job> <method> <path>",
        "Explain whether a token may send a request, and which rule decides or is missing.\n\nInstead of an accessor ID, use \"self\" for the current token, \"anonymous\" for requests without a token, or a job ID for the tasks of that job.\n\n  pbm acl explain self PUT '/v1/jobs?namespace=prod'",
        [Output.Json, Output.Template],
        3,
        3,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var (token, method, path) = (invocation.Arguments[0], invocation.Arguments[1], invocation.Arguments[2]);
        var answer = await api.Access.ExplainAsync(token == "self" ? null : token, method, path, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, answer)) return 0;
        await invocation.Cli.Out.WriteLineAsync(Columns.Pairs(
        [
            ("Allowed", answer.Allowed ? "yes" : "no"),
            ("Token", answer.Caller),
            ("Route", answer.Route),
            ("Needs", answer.Needs),
        ])).ConfigureAwait(false);
        await invocation.Cli.Out.WriteLineAsync($"\n{answer.Decision}").ConfigureAwait(false);
        if (answer.Remedy is { Length: > 0 } remedy) await invocation.Cli.Out.WriteLineAsync(
            $"This rule in one of its policies would allow it:\n\n  {remedy}").ConfigureAwait(false);
        return answer.Allowed ? 0 : 1;
    }
}
