using Actors.Commands.Http;

namespace Actors.Commands;

/// <summary>Says why allocations cannot be placed: the nodes by name and what they lack, or Nomad's counters where the agent does not know more.</summary>
internal static class PlacementFailures
{
    /// <summary>The lines for every group of an evaluation (or a plan) that failed.</summary>
    /// <param name="explanations">Verdicts by group where the API gives them apart, or null.</param>
    public static IEnumerable<string> Describe(IEnumerable<Named<ApiPlacement>> failures, ApiMap<ApiPlacement>? explanations = null)
    {
        foreach (var failure in failures)
        {
            var metric = failure.Value;
            var count = metric.Unplaced;
            yield return $"Group \"{failure.Name}\": {count} allocation{(count == 1 ? "" : "s")} cannot be placed.";
            var verdicts = metric.Verdicts.ToList();
            if (verdicts.Count == 0 && explanations?.Find(failure.Name) is { } explained)
                verdicts = [.. explained.Verdicts];
            foreach (var line in verdicts.Count == 0 ? Counters(metric) : [])
                yield return "  " + line;
            foreach (var verdict in verdicts)
            {
                yield return "  " + verdict.Text;
                if (verdict.Remedy is { Length: > 0 } remedy)
                    yield return $"    To fix it: {remedy}";
            }
        }
    }

    /// <summary>Nomad's counters of one placement.</summary>
    public static IEnumerable<string> Counters(ApiPlacement metric)
    {
        var quotas = metric.QuotaExhausted.ToList();
        if (metric.NodesEvaluated == 0 && quotas.Count == 0)
            yield return "No nodes were eligible for evaluation";
        foreach (var available in metric.NodesAvailable.Where(entry => entry.Value == 0))
            yield return $"No nodes are available in datacenter \"{available.Name}\"";
        foreach (var entry in metric.ClassFiltered)
            yield return $"Class \"{entry.Name}\": {entry.Value} nodes excluded by filter";
        foreach (var entry in metric.ConstraintFiltered)
            yield return $"Constraint \"{entry.Name}\": {entry.Value} nodes excluded by filter";
        if (metric.NodesExhausted is var exhausted and > 0)
            yield return $"Resources exhausted on {exhausted} nodes";
        foreach (var entry in metric.ClassExhausted)
            yield return $"Class \"{entry.Name}\" exhausted on {entry.Value} nodes";
        foreach (var entry in metric.DimensionExhausted)
            yield return $"Dimension \"{entry.Name}\" exhausted on {entry.Value} nodes";
        foreach (var quota in quotas)
            yield return $"Quota limit hit \"{quota}\"";
    }

    /// <summary>The verdicts that the API gives apart from the evaluation, by group; null when it gives none.</summary>
    public static async Task<ApiMap<ApiPlacement>?> ExplainAsync(ApiClient api, ApiEvaluation evaluation, CancellationToken cancellation)
    {
        var failures = evaluation.FailedGroups;
        if (failures.Count == 0 || failures.Any(failure => failure.Value.Verdicts.Any()))
            return null;
        try
        {
            return (await api.Evaluations.ExplainAsync(evaluation.Id, cancellation).ConfigureAwait(false)).Failed;
        }
        catch (ApiException)
        {
            // Nomad's own agents don't explain; their counters are all there is.
            return null;
        }
    }
}
