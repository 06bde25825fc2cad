using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands.Evaluations;

/// <summary><c>pbm eval status</c>.</summary>
internal static class EvalStatusCommand
{
    public static Command Make() => new(
        "eval status",
        "<evaluation>",
        "Show an evaluation, and why allocations could not be placed.",
        [Output.Verbose, Output.Json, Output.Template, Flag.Switch("monitor", "Monitor the evaluation until it ends.")],
        1,
        1,
        RunAsync);

    public static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var id = await Lookup.IdAsync(api, ThingKind.Evaluation, invocation.Arguments[0], invocation.Cancellation).ConfigureAwait(false);
        var whole = invocation.Flags.IsOn("verbose");
        if (invocation.Flags.IsOn("monitor"))
            return await new EvaluationMonitor(api, invocation.Cli, whole).FollowAsync(id, $"Evaluation \"{Output.Id(id, whole)}\" complete", invocation.Cancellation).ConfigureAwait(false);
        var evaluation = await api.Evaluations.GetAsync(id, invocation.Cancellation).ConfigureAwait(false);
        if (Output.TryRaw(invocation, evaluation))
            return 0;
        await invocation.Cli.Out.WriteLineAsync(Facts(evaluation, whole, invocation.Cli.Time)).ConfigureAwait(false);
        var explanations = await PlacementFailures.ExplainAsync(api, evaluation, invocation.Cancellation).ConfigureAwait(false);
        var failures = PlacementFailures.Describe(evaluation.FailedGroups, explanations).ToList();
        if (failures.Count == 0)
            return 0;
        await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, "Failed Placements")}\n{string.Join('\n', failures)}").ConfigureAwait(false);
        if (evaluation.BlockedEval is { Length: > 0 } blocked)
            await invocation.Cli.Out.WriteLineAsync($"\nEvaluation \"{Output.Id(blocked, whole)}\" waiting for additional capacity to place remainder").ConfigureAwait(false);
        return 0;
    }

    /// <summary>The evaluation's own facts.</summary>
    public static string Facts(ApiEvaluation evaluation, bool whole, TimeProvider clock)
    {
        List<(string, string)> pairs =
        [
            ("ID", Output.Id(evaluation.Id, whole)),
            ("Create Time", whole ? Times.Show(evaluation.CreateTime, clock) : Times.Ago(evaluation.CreateTime, clock)),
            ("Modify Time", whole ? Times.Show(evaluation.ModifyTime, clock) : Times.Ago(evaluation.ModifyTime, clock)),
            ("Status", evaluation.Status),
            ("Status Description", evaluation.StatusDescription is { Length: > 0 } why ? why : evaluation.Status),
            ("Type", evaluation.Type),
            ("TriggeredBy", evaluation.TriggeredBy),
            ("Job ID", evaluation.JobId),
        ];
        if (evaluation.NodeId is { Length: > 0 } node)
            pairs.Add(("Node ID", Output.Id(node, whole)));
        if (evaluation.DeploymentId is { Length: > 0 } deployment)
            pairs.Add(("Deployment ID", Output.Id(deployment, whole)));
        if (evaluation.WaitUntil is { } until)
            pairs.Add(("Wait Until", Times.Show(until, clock)));
        pairs.Add(("Namespace", evaluation.Namespace));
        pairs.Add(("Priority", $"{evaluation.Priority}"));
        pairs.Add(("Placement Failures", evaluation.Status == "blocked" ? "N/A - In Progress" : evaluation.FailedGroups.Count > 0 ? "true" : "false"));
        if (!whole)
            return Columns.Pairs(pairs);
        pairs.Add(("Previous Eval", evaluation.PreviousEval));
        pairs.Add(("Next Eval", evaluation.NextEval));
        pairs.Add(("Blocked Eval", evaluation.BlockedEval));
        return Columns.Pairs(pairs);
    }
}

/// <summary><c>pbm eval list</c>.</summary>
internal static class EvalListCommand
{
    public static Command Make() => new(
        "eval list",
        "",
        "List evaluations, newest first.",
        [
            Output.Verbose,
            Output.Json,
            Output.Template,
            Flag.Text("job", "job", "Filter by job."),
            Flag.Text("filter", "expression", "Filter expression, such as 'TriggeredBy == \"job-register\"'."),
            Flag.Text("status", "status", "Filter by status: pending, complete, blocked, failed or canceled."),
            Flag.Number("per-page", "count", "Number of results per page."),
            Flag.Text("page-token", "token", "Page to show. Each page ends with the token of the next one."),
        ],
        0,
        0,
        RunAsync);

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var flags = invocation.Flags;
        var page = Output.PageOf(flags) with { IsNewestFirst = true };
        var evaluations = await api.Evaluations.ListAsync(page, null, invocation.Cancellation, flags.Text("job"), flags.Text("status")).ConfigureAwait(false);
        if (Output.TryRaw(invocation, evaluations))
            return 0;
        var whole = invocation.Flags.IsOn("verbose");
        await invocation.Cli.Out.WriteLineAsync(evaluations.Count == 0 ? "No evals found" : Columns.Table([
            ["ID", "Priority", "Triggered By", "Job ID", "Namespace", "Node ID", "Status", "Placement Failures"],
            .. evaluations.Select(evaluation => Output.Row(
                Output.Id(evaluation.Id, whole),
                $"{evaluation.Priority}",
                evaluation.TriggeredBy,
                evaluation.JobId,
                evaluation.Namespace,
                Output.Id(evaluation.NodeId, whole),
                evaluation.Status,
                evaluation.Status == "blocked" ? "N/A - In Progress" : evaluation.FailedGroups.Count > 0 ? "true" : "false"))])).ConfigureAwait(false);
        Output.ShowNextPage(invocation, "pbm eval list", evaluations.NextPage);
        return 0;
    }
}
