using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm alloc checks</c>.</summary>
internal static class AllocChecksCommand
{
    public static Command Make() => new(
        "alloc checks",
        "<allocation>",
        "Show the latest results of an allocation's health checks. Only services with provider \"nomad\" are included.",
        [Output.Verbose, Output.Json, Output.Template, AllocationArgument.ByJob],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var id = await AllocationArgument.ResolveAsync(invocation, api).ConfigureAwait(false);
        var checks = await api.Allocations.GetChecksAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, checks))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(Table(checks, invocation.Cli.Time)).ConfigureAwait(false);
        return 0;
    }

    /// <summary>The results in a table.</summary>
    public static string Table(ApiMap<ApiCheckResult> checks, TimeProvider clock)
    {
        var results = checks
            .Select(check => check.Value)
            .OrderBy(check => check.Service, StringComparer.Ordinal)
            .ThenBy(check => check.Check, StringComparer.Ordinal).ToList();
        return results.Count == 0 ? "No checks" : Columns.Table([
            ["Service", "Task", "Check", "Mode", "Status", "Code", "Time", "Output"],
            .. results.Select(check => Output.Row(
                check.Service,
                check.Task is { Length: > 0 } task ? task : "(group)",
                check.Check,
                check.Mode,
                check.Status,
                check.StatusCode > 0 ? $"{check.StatusCode}" : "",
                Times.Show(DateTimeOffset.FromUnixTimeSeconds(check.Timestamp), clock),
                check.Output))]);
    }
}
