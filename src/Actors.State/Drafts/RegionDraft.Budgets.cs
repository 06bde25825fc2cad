using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.State.Drafts;

/// <content>
/// Disruption budgets. Each node and each evaluation decides alone, on a state that is a moment old, so two of them can take the same turn.
/// Only new events are checked: stored ones were decided by the rules of their release.
/// </content>
internal sealed partial class RegionDraft
{
    /// <summary>Why an event would exceed the budget of a group if it came next, or null. Changes nothing.</summary>
    public string? FindExceededBudget(IRegionEvent happened) => happened switch
    {
        NodeEvaluated { Restarting: { } id } turn => FindExceededBudget(Disruption.Restart, [id], turn.At),

        // A stop with a request ID is a person's, or part of an operation that needs the instance stopped.
        NodeEvaluated { Stopping.Count: > 0, RequestId.Length: 0 } move => FindExceededBudget(Disruption.Move, move.Stopping, move.At),
        NodeDrainChanged { Migrating.Count: > 0 } drain when !IsForced(drain) => FindExceededBudget(Disruption.Move, drain.Migrating, drain.At),
        PlanCommitted { Stops.Count: > 0 } plan when IsOutdated(plan) => FindExceededBudget(Disruption.Update, FindDisrupted(plan), plan.At),
        _ => null,
    };

    private static bool IsForced(NodeDrainChanged changed) => changed.Drain is { } drain && DrainRules.Deadline(drain) <= changed.At;

    // Planning again on the same allocations would give the same plan.
    private bool IsOutdated(PlanCommitted plan)
    {
        var job = Open(plan.JobId);
        return job.AllocationsIndex > plan.SnapshotIndex && job.State?.Job is { Type: JobTypes.Service, Stop: not true };
    }

    // The surplus of a lower count or a promotion stops whatever the health of the rest. It counts only if the plan has missed that another instance took a turn.
    private IEnumerable<AllocationId> FindDisrupted(PlanCommitted plan)
    {
        var stopped = plan.Stops.Where(stop => stop.DesiredStatus == AllocationDesiredStatus.Stop).Select(stop => stop.Id);
        var hasMissedTurn = AllocationsOf(Open(plan.JobId)).Any(allocation => allocation.ModifyIndex > plan.SnapshotIndex && HasTurn(allocation));
        return hasMissedTurn ? stopped : stopped.Intersect(plan.Placements.Select(placement => placement.Previous).OfType<AllocationId>());
    }

    private static bool HasTurn(Allocation allocation)
    {
        // After a restart, the checks must pass again.
        var isRestarting = allocation.RestartTurnAt is not null || (allocation.Health is { Healthy: true } && !allocation.Serves());
        return !allocation.Terminal && (allocation.Migrate || isRestarting);
    }

    private string? FindExceededBudget(Disruption cause, IEnumerable<AllocationId> ids, DateTimeOffset now)
    {
        var instances = ids.Select(FindAllocation).OfType<Allocation>();
        foreach (var same in instances.GroupBy(instance => (instance.JobId, instance.TaskGroup)))
        {
            var job = Open(same.Key.JobId);
            if (job.State is not { Purged: false } state) continue;
            if (DisruptionBudget.FindProtectedGroup(state.Job, same.Key.TaskGroup) is not { } group) continue;
            var lacksRoom = cause == Disruption.Restart && job.QueuedOf(group.Name) > 0;
            var budget = new DisruptionBudget(cause, state.Job, group, AllocationsOf(job), FindNode, now, lacksRoom);
            if (budget.Take(same).Count < same.Count()) return DisruptionBudget.DescribeExhausted(same.First());
        }

        return null;
    }

    private IEnumerable<Allocation> AllocationsOf(JobDraft job)
    {
        foreach (var (id, _) in job.Allocations.ToTable()) yield return FindAllocation(id)!;
    }

    private Allocation? FindAllocation(AllocationId id) => allocations.TryGet(id, out var allocation) ? allocation : null;

    private Node? FindNode(NodeId id) => nodes.TryGetValue(id, out var draft) ? draft.State?.Node : before.FindNode(id);
}
