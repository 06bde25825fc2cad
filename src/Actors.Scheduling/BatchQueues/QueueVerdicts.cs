using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;

namespace Actors.Scheduling.BatchQueues;

/// <summary>The verdicts of batch jobs that wait for their turn, and not for a suitable node.</summary>
public static class QueueVerdicts
{
    /// <summary>The verdict's <see cref="NodeVerdict.Needed"/> names the job for which room is kept.</summary>
    public const string Kept = "queue";

    /// <summary>The verdict's <see cref="NodeVerdict.Needed"/> describes the limit. It concerns no node.</summary>
    public const string RunLimit = "run_limit";

    public static bool IsAtRunLimit(this AllocationMetric metric) => metric.Verdicts is [{ Check: RunLimit }];

    public static bool WaitsForTurn(this AllocationMetric metric) => metric.Verdicts.Any(verdict => verdict.Check is Kept or RunLimit);

    internal static AllocationMetric OfRunLimit(Job run, int limit, int allocations) => new()
    {
        DimensionExhausted = new Dictionary<string, int> { [JobMeta.MaxActiveRuns] = 1 },
        CoalescedFailures = allocations - 1,
        Verdicts = [new NodeVerdict(RunLimit, $"{run.ParentId} allows {limit} active {(limit == 1 ? "run" : "runs")}", 0, [])],
    };
}
