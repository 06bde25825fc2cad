using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Placement;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Explaining;

/// <summary>Finds what of a job waits for room, and why.</summary>
public static class BlockedPlacements
{
    private static readonly IReadOnlyDictionary<string, AllocationMetric> None = new Dictionary<string, AllocationMetric>();

    /// <summary>Returns by group what found no room; empty if nothing waits.</summary>
    public static IReadOnlyDictionary<string, AllocationMetric> Of(RegionState state, JobId id)
    {
        ArgumentNullException.ThrowIfNull(state);
        // A blocked evaluation may not say why. The one that created it does.
        for (var evaluation = state.EvaluationsOfJob(id).Where(e => e.Status == EvaluationStatus.Blocked).MaxBy(e => e.CreateIndex); evaluation is not null;)
        {
            if (evaluation.FailedGroups.Count > 0) return Update(state, evaluation);
            evaluation = evaluation.PreviousEvaluation is { } previous ? state.FindEvaluation(previous) : null;
        }

        return None;
    }

    /// <summary>Returns by group what an evaluation could not place. If that still waits, the reasons name the current state of the nodes.</summary>
    public static IReadOnlyDictionary<string, AllocationMetric> Of(RegionState state, Evaluation evaluation)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(evaluation);
        var isWaiting = evaluation.Status == EvaluationStatus.Blocked
            || (evaluation.BlockedEvaluation is { } blocked && state.FindEvaluation(blocked) is { Status: EvaluationStatus.Blocked });
        return isWaiting ? Update(state, evaluation) : evaluation.FailedGroups;
    }

    private static Dictionary<string, AllocationMetric> Update(RegionState state, Evaluation evaluation) => evaluation.FailedGroups.ToDictionary(
        group => group.Key,
        group => group.Value with { Verdicts = FindQueued(state, evaluation, group.Key) ?? Update(state, group.Value.Verdicts) },
        StringComparer.Ordinal);

    // A batch job is evaluated again only in its turn. Until then its verdicts may name an obstacle that is gone.
    private static List<NodeVerdict>? FindQueued(RegionState state, Evaluation evaluation, string groupName)
    {
        if (evaluation.Type != JobTypes.Batch || state.TableIndex(StateTable.Nodes) <= evaluation.SnapshotIndex) return null;
        var metric = evaluation.FailedGroups[groupName];
        if (metric.QuotaExhausted is not null || metric.WaitsForTurn() || metric.Verdicts.Any(LacksFreeRoom)) return null;
        if (state.FindJob(evaluation.JobId)?.Job is not { } job || job.GroupNamed(groupName) is not { } group) return null;

        var wanted = new GroupRequirements(job, group) { Csi = CsiAsk.Of(state, job, group) };
        var changed = state.Nodes.Where(node => node.ModifyIndex > evaluation.SnapshotIndex && node.AcceptsAllocations);
        if (changed.FirstOrDefault(wanted.FitsOnEmpty) is not { } suitable) return null;
        return [new NodeVerdict(QueueVerdicts.Kept, "earlier jobs", 1, [new NodeShortfall(suitable.Id, suitable.Name, "")])];
    }

    private static bool LacksFreeRoom(NodeVerdict verdict) =>
        verdict.Check is "cpu" or "cores" or "memory" or "disk" or "port" or "devices" && verdict.Nearest is not [{ Never: not null }, ..];

    // A node whose drain has ended gives no new room, so nothing is evaluated again and its verdict would stay.
    private static List<NodeVerdict> Update(RegionState state, IReadOnlyList<NodeVerdict> verdicts) =>
    [
        .. verdicts.SelectMany(verdict => Update(state, verdict))
            .GroupBy(verdict => (verdict.Check, verdict.Needed))
            .Select(same => same.First() with { Count = same.Sum(v => v.Count), Nearest = [.. same.SelectMany(v => v.Nearest)] })
            .OrderByDescending(verdict => verdict.Count),
    ];

    private static IEnumerable<NodeVerdict> Update(RegionState state, NodeVerdict verdict)
    {
        if (!NodeVerdicts.IsOfState(verdict)) return [verdict];
        var updated = verdict.Nearest
            .Select(shortfall => (Shortfall: shortfall, Now: state.FindNode(shortfall.NodeId) is { } node ? NodeVerdicts.OfState(node) : null))
            .GroupBy(n => n.Now is { } now ? (now.Check, now.Needed) : (verdict.Check, verdict.Needed))
            .Select(same => new NodeVerdict(same.Key.Check, same.Key.Needed, same.Count(), [.. same.Select(n => n.Now is { } now ? n.Shortfall with { Had = now.Had } : n.Shortfall)]))
            .OrderByDescending(v => v.Count)
            .ToList();
        if (updated.Count == 0) return [verdict];
        // Only the nearest nodes are known by name. The others most likely have the state of most of these.
        updated[0] = updated[0] with { Count = updated[0].Count + verdict.Count - verdict.Nearest.Count };
        return updated;
    }
}
