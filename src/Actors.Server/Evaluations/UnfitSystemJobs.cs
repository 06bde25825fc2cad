using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Reconciliation;

namespace Actors.Server.Evaluations;

/// <summary>
/// A system job asks only for nodes that meet its constraints. If there is none, nothing is placed and nothing fails, so a mistyped
/// constraint would look like a success. A dry run finds the reasons, which are reported as failed placements.
/// </summary>
public static class UnfitSystemJobs
{
    /// <summary>Returns the dry run for a system job that was just registered and would run nowhere; otherwise null.</summary>
    public static PlaceRequest? FindDryRun(Evaluation evaluation, ReconcileResult reconciled, DateTimeOffset deadline)
    {
        if (evaluation.TriggeredBy != EvaluationTriggers.JobRegister
            || reconciled is not { Groups.Count: 0, Job: { Type: JobTypes.System or JobTypes.SysBatch, Stop: not true } job }
            || reconciled.Desired.Values.Any(desired => desired.Ignore + desired.InPlaceUpdate > 0))
        {
            return null;
        }

        var probe = reconciled with { Groups = [.. job.TaskGroups.Where(group => group.Count != 0).Select(group => new GroupPlacement(group.Name, [new PlacementSlot(0)]))] };
        return probe.ToPlaceRequest(EvaluationId.From(Guid.NewGuid()), deadline, dryRun: true);
    }

    /// <summary>Returns the groups whose constraints excluded every node. As in Nomad, a job without any ready node in its datacenters and pool has not failed.</summary>
    public static IReadOnlyDictionary<string, AllocationMetric> FailedGroups(PlaceResult dryRun) =>
        dryRun.Failed.Where(group => group.Value is { NodesEvaluated: > 0 } metric && metric.NodesFiltered >= metric.NodesEvaluated).ToDictionary();
}
