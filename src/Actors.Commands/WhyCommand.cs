using System.Globalization;
using Actors.Commands.Allocations;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Terminal;

namespace Actors.Commands;

/// <summary><c>pbm why</c>: why a job, an allocation, an evaluation or a deployment is as it is.</summary>
internal static class WhyCommand
{
    public static Command Make() => new(
        "why",
        "[id]",
        "Explain the state of a job, allocation, evaluation or deployment: why a node was chosen, why an allocation could not be placed "
            + "and how to fix it, what a deployment is waiting for, and with -verbose what the last update changed. An ID prefix is enough. "
            + "In the folder of an application, the default is its job.",
        [
            Flag.Switch("nodes", "Also show all nodes with their current score, or the first check that they fail."),
            Flag.Switch("if-lost", "Check high availability: show the downtime and data loss if the node with this ID fails."),
            Output.Verbose,
            Output.Json,
            Output.Template,
        ],
        0,
        1,
        RunAsync)
    {
        JobArgument = JobArgument.AnyId,
        DefaultsToFolderJob = true,
        TakesService = true,
        WorksWithoutLeader = true,
    };

    private static async Task<int> RunAsync(Invocation invocation)
    {
        using var api = new ApiClient(invocation);
        var prefix = invocation.Arguments[0];
        var job = invocation.Flags.IsOn("if-lost") ? null : await Lookup.FindJobAsync(api, prefix, invocation.Cancellation);
        var isBrief = !invocation.Flags.IsOn("verbose") && !Output.IsRaw(invocation);
        var explanation = job is var (id, home)
            ? await api.Jobs.ExplainAsync(id, home, invocation.Cancellation, invocation.Flags.IsOn("nodes"), isBrief)
            : await FindOtherAsync(invocation, api, prefix);
        if (Output.TryRaw(invocation, explanation))
            return 0;
        foreach (var line in explanation.Text)
            await invocation.Cli.Out.WriteLineAsync(invocation.Cli.QualifyHints(line)).ConfigureAwait(false);
        if (job is var (jobId, jobNamespace) && !invocation.AcceptsStale)
            await FrequentException.ShowAsync(invocation, api, jobId, jobNamespace);
        var exitCode = await NodesAsync(invocation, explanation).ConfigureAwait(false);
        if (isBrief && job is var (updatedId, updatedNamespace))
            MentionUpdate(invocation, explanation, Output.JobArgument(updatedNamespace, updatedId));
        return exitCode;
    }

    private static void MentionUpdate(Invocation invocation, ApiExplanation explanation, string jobArgument)
    {
        var groups = string.Join(", ", explanation.DestructiveUpdates.Select(update => update.Name).Order(StringComparer.Ordinal));
        if (groups.Length == 0) return;
        var hint = $"The last update required a restart of {groups}. To see what it changed: pbm why -verbose {jobArgument}";
        invocation.Cli.Out.WriteLine(invocation.Cli.QualifyHints(hint));
    }

    private static async Task<ApiExplanation> FindOtherAsync(Invocation invocation, ApiClient api, string prefix)
    {
        var cancellation = invocation.Cancellation;
        if (invocation.Flags.IsOn("if-lost"))
        {
            var node = await Lookup.IdAsync(api, ThingKind.Node, prefix, cancellation).ConfigureAwait(false);
            return await api.Nodes.ExplainLossAsync(node, cancellation).ConfigureAwait(false);
        }

        var withNodes = invocation.Flags.IsOn("nodes");
        foreach (var kind in (ThingKind[])[ThingKind.Allocation, ThingKind.Evaluation, ThingKind.Deployment])
        {
            if ((await Lookup.MatchesAsync(api, kind, prefix, cancellation).ConfigureAwait(false)).Count == 0)
                continue;
            var id = await Lookup.IdAsync(api, kind, prefix, cancellation).ConfigureAwait(false);
            var explanation = kind switch
            {
                ThingKind.Allocation => api.Allocations.ExplainAsync(id, cancellation, withNodes),
                ThingKind.Evaluation => api.Evaluations.ExplainAsync(id, cancellation, withNodes),
                _ => api.Deployments.ExplainAsync(id, cancellation, withNodes),
            };
            return await explanation.ConfigureAwait(false);
        }

        var elsewhere = await OtherNamespaces.SuggestAsync(api, prefix, cancellation).ConfigureAwait(false);
        throw new CommandFailedException($"no job, allocation, evaluation or deployment has the ID or prefix \"{prefix}\"{elsewhere}");
    }

    private static async Task<int> NodesAsync(Invocation invocation, ApiExplanation explanation)
    {
        foreach (var group in explanation.Nodes)
        {
            var rows = group.Value.Select(node => Row(node, invocation.Flags.IsOn("verbose"))).ToList();
            await invocation.Cli.Out.WriteLineAsync($"\n{Output.Heading(invocation, $"Nodes for another allocation of group {group.Name}, now")}").ConfigureAwait(false);
            await invocation.Cli.Out.WriteLineAsync(rows.Count == 0 ? "There are none." : Columns.Table([["ID", "Node", "Score", "Why"], .. rows])).ConfigureAwait(false);
        }

        return 0;
    }

    private static IReadOnlyList<string> Row(ApiNodeScore node, bool whole)
    {
        var passes = node.Check.Length == 0;
        var parts = node.Scores.Where(part => part.Value != 0).Select(part => $"{part.Name} {Number(part.Value)}");
        return Output.Row(
            Output.Id(node.NodeId, whole),
            node.NodeName,
            passes && node.NormScore is { } score ? Number(score) : "-",
            passes ? string.Join(", ", parts) : $"{node.Check}: needs {node.Needed}, has {(node.Had is { Length: > 0 } had ? had : "none")}");
    }

    private static string Number(double number) => number.ToString("0.###", CultureInfo.InvariantCulture);
}
