using System.Text.Json;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Connection;

namespace Actors.Commands.Nodes;

internal static class NodeRebalanceCommand
{
    public static Command Make() => new(
        "node rebalance",
        "",
        "Spread the instances of services over the nodes again, and relieve nodes that are nearly full. Exits with 1 if a move fails.",
        [
            Flag.Text("job", "job", "Move only the instances of this job."),
            Flag.Text("node-pool", "pool", "Move instances only within this node pool."),
            Flag.Switch("retry", "Also try the nodes that are avoided because an instance has failed there."),
            Flag.Switch("json", "Show the plan as JSON, and move nothing. With -yes, run it and show the moves as JSON."),
            Confirmation.Yes,
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var scope = await ReadScopeAsync(invocation, api);
        var isJson = invocation.Flags.IsOn("json");
        var plan = await api.Nodes.PlanRebalanceAsync(scope, invocation.Cancellation);
        if (isJson && !invocation.Flags.IsOn("yes"))
        {
            Output.TryRaw(invocation, plan);
            return 0;
        }

        var output = isJson ? TextWriter.Null : invocation.Cli.Out;
        ShowPlan(output, plan);
        if (plan.Planned.Count > 0 && !Confirmation.Ask(invocation)) throw new CommandFailedException("Nothing was changed.");
        var moves = plan.Planned.Count == 0 ? [] : await Rebalancing.RunAsync(api, scope, Show, invocation.Cli.Time, invocation.Cancellation);
        if (isJson) Output.TryRaw(invocation, JsonText.Array(moves.Select(JsonElement (move) => move.Json)));
        return moves.Any(move => move.HasFailed) ? 1 : 0;

        void Show(ApiMove move) => output.WriteLine(move.Progress);
    }

    private static async Task<RebalanceScope> ReadScopeAsync(Invocation invocation, ApiClient api)
    {
        var scope = new RebalanceScope { NodePool = invocation.Flags.Text("node-pool"), MaxPause = invocation.Flags.IsOn("retry") ? TimeSpan.Zero : null };
        if (invocation.Flags.Text("job") is not { } prefix) return scope;
        var (id, jobNamespace) = await Lookup.JobAsync(api, prefix, invocation.Cancellation);
        return scope with { Job = id, Namespace = jobNamespace };
    }

    private static void ShowPlan(TextWriter output, ApiRebalancing plan)
    {
        string[] lines =
        [
            .. plan.Planned.Select(move => $"move {move.Subject} from {move.From} to {move.To}: {move.Reason}"),
            .. plan.Kept.Select(kept => $"keep {kept.Subject} on {kept.From}: {kept.Reason}"),
        ];
        foreach (var (index, line) in lines.Index()) output.WriteLine($"{(index == 0 ? "Plan" : ""),-9}{line}");
        if (plan.Planned.Count == 0) output.WriteLine(plan.Kept.Count == 0 ? "No instance has a reason to move." : "Nothing can move now.");
    }
}
