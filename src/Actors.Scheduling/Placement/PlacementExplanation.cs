using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Explains placements with Nomad's counters, the scores of the best nodes, and the checks that the others fail. Must be called before the placement is counted.</summary>
internal sealed class PlacementExplanation(NodeTable table, GroupRequirements wanted, CandidateNodes candidates, NodeScores scores, NodeVerdicts verdicts)
{
    // Nomad keeps five scores.
    private const int TopScores = 5;
    private const int NearestNodes = 10;

    private readonly NodeColumns _nodes = table.Columns;

    /// <summary>Explains why a node was chosen: the counters, and the best nodes with their scores.</summary>
    public AllocationMetric ExplainChoice(int chosen, PlacementSlot slot)
    {
        var penalized = slot.PenaltyNodes ?? [];
        var best = slot.RequiredNode is not null ? [chosen] : FindTop(penalized);
        return Counters() with { ScoreMetaData = [.. best.Select(row => Describe(row, penalized))] };
    }

    /// <summary>Explains why allocations found no node: the counters, and for every check that nodes fail first what was needed and the nearest nodes.</summary>
    /// <param name="slots">One allocation that may be on any node, or several that each name their node.</param>
    public AllocationMetric ExplainFailure(params ReadOnlySpan<PlacementSlot> slots) => Explain(slots, NearestNodes);

    /// <summary>Explains every node by name: the candidates with their scores, the others with the first check that they fail.</summary>
    public AllocationMetric ExplainAllNodes(params ReadOnlySpan<PlacementSlot> slots)
    {
        var penalized = slots[0].PenaltyNodes ?? [];
        var all = Candidates().Select(row => Describe(row, penalized));
        return Explain(slots, int.MaxValue) with { ScoreMetaData = [.. all.OrderByDescending(score => score.NormScore).ThenBy(score => score.NodeName, StringComparer.Ordinal)] };
    }

    private AllocationMetric Explain(ReadOnlySpan<PlacementSlot> slots, int mostNodes)
    {
        HashSet<NodeId>? required = null;
        foreach (var slot in slots)
        {
            if (slot.RequiredNode is { } node) (required ??= []).Add(node);
        }

        var failing = new List<(int Row, Verdict Verdict)>();
        for (var row = 0; row < _nodes.Count; row++)
        {
            if (_nodes.Node[row] is { } node && required?.Contains(node.Id) != false && verdicts.Find(row) is { } verdict) failing.Add((row, verdict));
        }

        for (var row = 0; row < _nodes.Count && wanted.DependsOnVolumes; row++)
        {
            if (_nodes.Node[row] is not { } node || required?.Contains(node.Id) == false) continue;
            if (verdicts.FindMissingVolume(row, slots[0].NameIndex) is { } verdict) failing.Add((row, verdict));
        }

        return CountVolumes(Counters(), failing.Select(found => found.Verdict)) with
        {
            Verdicts =
            [
                .. failing
                    .GroupBy(f => (f.Verdict.Check, f.Verdict.Needed))
                    .OrderByDescending(g => g.Count())
                    .ThenBy(g => g.Key.Check, StringComparer.Ordinal)
                    .ThenBy(g => g.Key.Needed, StringComparer.Ordinal)
                    .Select(g => new NodeVerdict(g.Key.Check, g.Key.Needed, g.Count(), FindNearest(g, mostNodes))),
            ],
        };
    }

    // Nomad's tools show only the counters.
    private static AllocationMetric CountVolumes(AllocationMetric metric, IEnumerable<Verdict> verdicts)
    {
        var reasons = verdicts.Where(verdict => verdict.Check == CsiAsk.Kind).Select(verdict => verdict.Had).ToList();
        if (reasons.Count == 0) return metric;
        var counts = reasons.CountBy(reason => reason).Take(NearestNodes);
        return metric with { NodesFiltered = metric.NodesFiltered + reasons.Count, ConstraintFiltered = metric.ConstraintFiltered.Concat(counts).ToDictionary() };
    }

    private List<NodeShortfall> FindNearest(IEnumerable<(int Row, Verdict Verdict)> failing, int mostNodes) =>
    [
        .. failing
            .Select(f => (f.Row, f.Verdict, Node: _nodes.Node[f.Row]!, Never: verdicts.FindPermanentReason(f.Row)))
            .OrderBy(f => f.Never is not null)
            .ThenBy(f => f.Verdict.Shortfall)
            .ThenBy(f => f.Node.Name, StringComparer.Ordinal)
            .ThenBy(f => f.Node.Id)
            .Take(mostNodes)
            .Select(f => new NodeShortfall(f.Node.Id, f.Node.Name, f.Verdict.Had) { Never = f.Never, HasRoomSoon = verdicts.HasRoomSoon(f.Row) }),
    ];

    // The ranking has the penalized nodes without their penalty.
    private IEnumerable<int> FindTop(IReadOnlyList<NodeId> penalized)
    {
        var top = candidates.Ranking.FindTop(TopScores + penalized.Count);
        if (penalized.Count == 0) return top;
        var rows = penalized.Select(table.FindRow).Where(row => row >= 0 && candidates.StandingOf(row) == Standing.Candidate).ToHashSet();
        return top.Except(rows).Concat(rows)
            .OrderByDescending(row => rows.Contains(row) ? scores.FinalWithPenalty(row) : scores.Final(row))
            .ThenBy(candidates.Ranking.TieOf)
            .Take(TopScores);
    }

    private IEnumerable<int> Candidates() => Enumerable.Range(0, _nodes.Count).Where(row => candidates.StandingOf(row) == Standing.Candidate);

    private bool IsPenalized(int row, IReadOnlyList<NodeId> penalized) => penalized.Count > 0 && penalized.Contains(_nodes.Node[row]!.Id);

    private NodeScore Describe(int row, IReadOnlyList<NodeId> penalized) => scores.Describe(row, IsPenalized(row, penalized));

    private AllocationMetric Counters() => candidates.Counters.ToMetric(_nodes.Datacenters, _nodes.OperatorClasses, wanted);
}
