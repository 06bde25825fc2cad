using Actors.Commands.CommandLine;
using Actors.Commands.Http;

namespace Actors.Commands.Allocations;

/// <summary><c>pbm alloc stats</c>.</summary>
internal static class AllocStatsCommand
{
    public static Command Make() => new(
        "alloc stats",
        "<allocation>",
        "Show the current resource usage of an allocation's tasks.",
        [Output.Verbose, Output.Json, Output.Template, AllocationArgument.ByJob],
        1,
        1,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var id = await AllocationArgument.ResolveAsync(invocation, api).ConfigureAwait(false);
        var usage = await api.Allocations.GetUsageAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (!Output.TryRaw(invocation, usage))
            await invocation.Cli.Out.WriteLineAsync(UsageView.Tasks(usage)).ConfigureAwait(false);
        return 0;
    }
}
