using Actors.Contracts;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Chooses the nodes for the allocations of one group, and what they get there.</summary>
internal sealed class GroupPlacer
{
    private readonly NodeTable _table;
    private readonly GroupRequirements _wanted;
    private readonly NodeFilter _filter;
    private readonly NodeRoom _room;
    private readonly NodeScores _scores;
    private readonly CandidateNodes _candidates;
    private readonly ResourceAssigner _assigner;
    private readonly Preemption? _preemption;

    /// <param name="evaluation">Breaks ties.</param>
    /// <param name="group">The group's number in the table.</param>
    /// <param name="isNamed">Every allocation names its node, so that none has to be found.</param>
    /// <param name="canPreempt">Allocations with a lower priority may be stopped to make room.</param>
    /// <param name="replacesAll">The new allocations are canaries that take the place of all present ones.</param>
    public GroupPlacer(
        NodeTable table, PlacementScratch scratch, GroupRequirements wanted, EvaluationId evaluation, JobSlots slots, int group,
        bool isNamed, bool canPreempt, bool replacesAll)
    {
        var (nodes, seed) = (table.Columns, Hash.Of(evaluation.Value));
        scratch.Reset(nodes.Count);
        (_table, _wanted) = (table, wanted);
        _filter = new NodeFilter(nodes, wanted);
        _room = new NodeRoom(nodes, wanted, scratch);
        var distribution = new JobDistribution(table, wanted, slots, group, scratch, replacesAll);
        _scores = new NodeScores(nodes, wanted, table.Configuration.Algorithm, _room, distribution, scratch);
        _candidates = new CandidateNodes(table, wanted, _filter, _room, distribution, _scores, scratch, seed, isNamed);
        _assigner = new ResourceAssigner(table, wanted, _candidates, _room, group, seed);
        if (canPreempt || table.MayPreemptPreviews(slots.Job))
            _preemption = new Preemption(table, _candidates, _assigner, new VictimSearch(table, wanted, _room, slots.Job, canPreempt));
        Explanation = new PlacementExplanation(table, wanted, _candidates, _scores, new NodeVerdicts(table, wanted, _filter, _candidates, _room, distribution));
    }

    public PlacementExplanation Explanation { get; }

    /// <summary>Chooses the best node for an allocation, or returns null if no node can take it. The caller counts the placement with <see cref="CountChange"/>.</summary>
    public Choice? Choose(PlacementSlot slot) => ChooseWithRoom(slot) ?? (slot.IsMove ? null : _preemption?.MakeRoom(slot));

    /// <summary>Counts allocations of the job that came to a node, or left it if <paramref name="change"/> is negative.</summary>
    public void CountChange(int row, bool isSameGroup, int change) => _candidates.CountChange(row, isSameGroup, change);

    /// <summary>Lists whether the computed class of each node can take the group, which a blocked evaluation remembers.</summary>
    public IEnumerable<(string Class, bool IsFeasible)> Classes() => _filter.Classes();

    private Choice? ChooseWithRoom(PlacementSlot slot)
    {
        if (slot.RequiredNode is { } required)
        {
            var only = _table.FindRow(required);
            if (only < 0) return null;
            _candidates.RefreshNamed(only);
            return _assigner.Assign(only, slot) is { } there ? new Choice(only, there, []) : null;
        }

        if (slot.PreferredNode is { } preferred && _table.FindRow(preferred) is >= 0 and var first && _assigner.Assign(first, slot) is { } assigned)
        {
            return new Choice(first, assigned, []);
        }

        return _wanted.DependsOnVolumes ? ChooseByVolume(slot) : ChooseBest(slot);
    }

    private Choice? ChooseBest(PlacementSlot slot)
    {
        var penalized = _candidates.TakeOut(slot.PenaltyNodes);
        while (_candidates.FindBest(penalized) is >= 0 and var row)
        {
            if (_assigner.Assign(row, slot) is not { } assigned) continue;
            _candidates.PutBack(penalized, row);
            return new Choice(row, assigned, []);
        }

        _candidates.PutBack(penalized, -1);
        return null;
    }

    // Each allocation has its own volume, so that each has other nodes to choose from.
    private Choice? ChooseByVolume(PlacementSlot slot)
    {
        Choice? best = null;
        var bestScore = double.NegativeInfinity;
        for (var row = 0; row < _table.Columns.Count; row++)
        {
            if (_candidates.StandingOf(row) != Standing.Candidate || !_room.HasVolumesFor(row, slot.NameIndex)) continue;
            var isPenalized = slot.PenaltyNodes?.Contains(_table.Columns.Node[row]!.Id) == true;
            var score = isPenalized ? _scores.FinalWithPenalty(row) : _scores.Final(row);
            if (!_candidates.Ranking.IsBefore(score, row, bestScore, best?.Row ?? -1)) continue;
            if (_assigner.Assign(row, slot) is { } assigned) (best, bestScore) = (new Choice(row, assigned, []), score);
        }

        return best;
    }
}
