using System.Globalization;
using Actors.Commands.Http;
using Actors.Commands.Terminal;
using Actors.Contracts.Evaluations;
using Actors.Deploy.Verifying;

namespace Actors.Commands;

/// <summary>Follows an evaluation, and then the deployment that it started.</summary>
internal sealed class EvaluationMonitor(ApiClient api, CliContext cli, bool wholeIds)
{
    /// <summary>The exit code when allocations could not be placed, as in Nomad.</summary>
    public const int PlacementFailed = 2;

    private const int ShownAllocations = 10;
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);
    private readonly HashSet<string> _known = [];

    /// <inheritdoc cref="DeploymentMonitor.FirstStart"/>
    public FirstStart? FirstStart { get; init; }

    /// <summary>Follows an evaluation and its deployment.</summary>
    /// <param name="done">Told at the end when no deployment follows.</param>
    /// <param name="cancellation">Ends the watching, not the evaluation.</param>
    /// <returns>0; 1 when one of them failed, or the deployment was cancelled; 2 when allocations could not be placed.</returns>
    public async Task<int> FollowAsync(string evaluationId, string done, CancellationToken cancellation)
    {
        var evaluation = await WatchAsync(evaluationId, cancellation).ConfigureAwait(false);
        var status = evaluation.Status;
        if (status != "complete")
        {
            Output.Say(
                cli, $"Evaluation \"{Output.Id(evaluationId, wholeIds)}\" {status}{(evaluation.StatusDescription is { Length: > 0 } why ? ": " + why : "")}");
            return status is "cancelled" or "canceled" ? 0 : 1;
        }

        if (evaluation.FailedGroups.Count > 0)
        {
            var explanations = await PlacementFailures.ExplainAsync(api, evaluation, cancellation).ConfigureAwait(false);
            foreach (var line in PlacementFailures.Describe(evaluation.FailedGroups, explanations))
                cli.Out.WriteLine(line);
            var next = evaluation.Type == "batch" ? "The job is queued, and starts in its turn" : "They start as soon as resources are available";
            if (evaluation.BlockedEval.Length > 0)
                cli.Out.WriteLine($"{next}. Follow the job: pbm status {Output.JobArgument(evaluation.Namespace, evaluation.JobId)}");
            return PlacementFailed;
        }

        if (await DeploymentAsync(evaluation, cancellation).ConfigureAwait(false) is { } deployment)
        {
            // Whoever stops a job wants its deployment to be cancelled.
            var end = await new DeploymentMonitor(api, cli, wholeIds) { FirstStart = FirstStart }.FollowAsync(deployment, cancellation).ConfigureAwait(false);
            var deploys = evaluation.TriggeredBy is EvaluationTriggers.JobRegister or EvaluationTriggers.Scaling;
            return end == "failed" || (end == "cancelled" && deploys) ? 1 : 0;
        }

        Output.Say(cli, done);
        return 0;
    }

    // Not every evaluation names its deployment: then it is the active one of its job.
    private async Task<string?> DeploymentAsync(ApiEvaluation evaluation, CancellationToken cancellation)
    {
        if (evaluation.DeploymentId is { Length: > 0 } named)
            return await IsNewsAsync(named, evaluation, cancellation).ConfigureAwait(false) ? named : null;
        if (evaluation.Type != "service" || evaluation.JobId is not { Length: > 0 } job)
            return null;
        var latest = await api.Jobs.FindLatestDeploymentAsync(job, evaluation.Namespace, cancellation).ConfigureAwait(false);
        return latest?.Status is "running" or "pending" or "initializing" ? latest.Id : null;
    }

    // A stopped allocation belongs to the deployment that started it. If that ended long ago, its outcome says nothing about the replacement.
    private async Task<bool> IsNewsAsync(string deploymentId, ApiEvaluation evaluation, CancellationToken cancellation)
    {
        var deployment = await api.Deployments.GetAsync(deploymentId, cancellation).ConfigureAwait(false);

        // A version that failed is still a failure when it is registered again. An old success says nothing about now.
        if (evaluation.TriggeredBy == EvaluationTriggers.JobRegister && deployment.Status == "failed")
            return true;
        return deployment.Status is not ("successful" or "failed" or "cancelled") || deployment.ModifyIndex >= evaluation.CreateIndex;
    }

    private async Task<ApiEvaluation> WatchAsync(string evaluationId, CancellationToken cancellation)
    {
        ulong index = 0;
        var missing = 0;
        string? before = null;
        while (true)
        {
            ApiEvaluation evaluation;
            try
            {
                evaluation = await api.Evaluations.GetAsync(evaluationId, cancellation, new BlockingQuery(index, Wait)).ConfigureAwait(false);
            }
            catch (ApiException e) when (e.IsNotFound && missing++ < 50)
            {
                // Another server than the one that took the job may be a moment behind.
                await Task.Delay(TimeSpan.FromMilliseconds(100), cli.Time, cancellation).ConfigureAwait(false);
                continue;
            }

            index = Math.Max(evaluation.StateIndex, 1);
            await TellAllocationsAsync(evaluationId, cancellation).ConfigureAwait(false);
            var status = evaluation.Status;
            if (status is "complete" or "failed" or "canceled" or "cancelled")
                return evaluation;
            // Most are complete at once; one that is not deserves a word, once.
            if (status == before && _known.Add(status))
                Output.Say(cli, $"Evaluation \"{Output.Id(evaluationId, wholeIds)}\" is still {status}. To see why: pbm why {Output.Id(evaluationId, false)}");
            before = status;
        }
    }

    private async Task TellAllocationsAsync(string evaluationId, CancellationToken cancellation)
    {
        var allocations = await api.Evaluations.ListAllocationsAsync(evaluationId, cancellation).ConfigureAwait(false);
        var changed = allocations
            .Where(allocation => _known.Add(allocation.Id))
            .OrderBy(allocation => allocation.Name, StringComparer.Ordinal).ToList();
        foreach (var allocation in changed.Take(ShownAllocations))
        {
            var replaces = allocation.PreviousAllocation is { Length: > 0 } previous ? $", replaces \"{Output.Id(previous, wholeIds)}\"" : "";
            var what = allocation.DesiredStatus == "run"
                ? $"placed on node \"{allocation.NodeName}\"{replaces}"
                : $"is being stopped on node \"{allocation.NodeName}\"";
            Output.Say(cli, $"Allocation \"{Output.Id(allocation.Id, wholeIds)}\" of group \"{allocation.TaskGroup}\" {what}");
        }

        if (changed.Count > ShownAllocations)
            Output.Say(cli, string.Create(CultureInfo.InvariantCulture, $"and {changed.Count - ShownAllocations} more allocations"));
    }
}
