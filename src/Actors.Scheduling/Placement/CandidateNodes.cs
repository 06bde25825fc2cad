using Actors.Contracts;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>
/// Keeps for each node whether it can take the next allocation of a group, and why not. All nodes are evaluated once. After that a placement
/// changes the score of its own node only (and, with spreads, that of whole spread classes), so that <see cref="Ranking"/> has the result of
/// a scan of all nodes for every allocation, without the scan.
/// </summary>
internal sealed class CandidateNodes
{
    private readonly NodeTable _table;
    private readonly NodeColumns _nodes;
    private readonly GroupRequirements _wanted;
    private readonly NodeRoom _room;
    private readonly JobDistribution _distribution;
    private readonly NodeScores _scores;
    private readonly Standing[] _standing;
    private readonly int[] _reason;
    private readonly int[] _failedCheck;
    private readonly bool _isNamed;

    // Volumes that all allocations of the group share, and that allow only one writer.
    private readonly bool _sharesSoleVolumes;

    /// <param name="seed">Breaks ties.</param>
    /// <param name="isNamed">Every allocation names its node, so that none has to be found.</param>
    public CandidateNodes(NodeTable table, GroupRequirements wanted, NodeFilter filter, NodeRoom room, JobDistribution distribution, NodeScores scores, PlacementScratch scratch, ulong seed, bool isNamed)
    {
        (_table, _nodes, _room, _distribution, _scores, _isNamed) = (table, table.Columns, room, distribution, scores, isNamed);
        (_standing, _reason, _failedCheck) = (scratch.Standing, scratch.Reason, scratch.FailedCheck);
        _wanted = wanted;
        _sharesSoleVolumes = wanted.SoleVolumes && wanted.VolumesPerAllocation.Count == 0;
        Ranking = new CandidateRanking(_nodes, scores, distribution, scratch, seed, distribution.HasDistinctProperties ? IsUsedUp : null);
        Counters = new GroupCounters(_nodes.Datacenters.Count, _nodes.OperatorClasses.Count, wanted.Checks.Count);

        var isSimple = room.IsNumbersOnly && !distribution.IsLimited && !wanted.SoleVolumes && table.Kept is null;
        for (var row = 0; row < _nodes.Count; row++)
        {
            if (filter.IsInPool(row) && _nodes.Node[row] is not null) Counters.InPool++;
            if (!filter.IsInScope(row)) continue;
            Counters.Available[_nodes.Datacenter[row]]++;
            _failedCheck[row] = filter.FindFailedCheck(row);
            var reason = isSimple && _failedCheck[row] == Reasons.None && room.HasNumbers(row) ? Reasons.None : Evaluate(row);
            if (reason != Reasons.None) continue;
            (_standing[row], _reason[row]) = (Standing.Candidate, Reasons.None);
            scores.Initialize(row);
            if (!isNamed) Ranking.AddUnordered(row);
        }

        Ranking.Order();
    }

    public CandidateRanking Ranking { get; }

    public GroupCounters Counters { get; }

    public Standing StandingOf(int row) => _standing[row];

    /// <summary>Returns why the node is not a candidate: the index of a static check, or one of <see cref="Reasons"/>.</summary>
    public int ReasonOf(int row) => _reason[row];

    /// <summary>Returns whether the node can take the next allocation, apart from its dynamic ports.</summary>
    public bool IsAvailable(int row) => _standing[row] == Standing.Candidate && !(_distribution.HasDistinctProperties && IsUsedUp(row));

    /// <summary>Returns the waiting job for which the node's room is kept, or null.</summary>
    public QueueTicket? FindClaimant(int row) => _table.Kept?.FindClaimant(row, _wanted, _room.SizeOn(row));

    /// <summary>Returns the best node, or −1.</summary>
    /// <param name="penalized">The nodes that <see cref="TakeOut"/> returned.</param>
    public int FindBest(List<int>? penalized)
    {
        var (best, bestScore) = Ranking.FindBest();
        if (penalized is null) return best;
        foreach (var row in penalized)
        {
            if (!IsAvailable(row)) continue;
            var score = _scores.FinalWithPenalty(row);
            if (Ranking.IsBefore(score, row, bestScore, best)) (best, bestScore) = (row, score);
        }

        return best;
    }

    /// <summary>Takes the nodes with a penalty for one allocation out of the ranking.</summary>
    public List<int>? TakeOut(IReadOnlyList<NodeId>? penalized)
    {
        if (penalized is not { Count: > 0 }) return null;
        var rows = new List<int>(penalized.Count);
        foreach (var node in penalized)
        {
            var row = _table.FindRow(node);
            if (row < 0 || _standing[row] != Standing.Candidate || rows.Contains(row)) continue;
            Ranking.Remove(row);
            rows.Add(row);
        }

        return rows;
    }

    /// <summary>Puts nodes back that were taken out.</summary>
    /// <param name="chosen">The chosen node, which returns when its placement is counted, or −1.</param>
    public void PutBack(List<int>? penalized, int chosen)
    {
        if (penalized is null) return;
        foreach (var row in penalized)
        {
            if (row != chosen && _standing[row] == Standing.Candidate) Ranking.Add(row);
        }
    }

    /// <summary>Marks a node as exhausted that turned out to lack ports.</summary>
    public void Exclude(int row, int reason)
    {
        SetStanding(row, Standing.Exhausted, reason);
        Ranking.Remove(row);
    }

    /// <summary>Counts allocations of the job that came to a node, or left it if <paramref name="change"/> is negative.</summary>
    public void CountChange(int row, bool isSameGroup, int change)
    {
        _distribution.Add(row, isSameGroup, change);
        if (_isNamed) Ranking.Remove(row);
        else if (_standing[row] != Standing.OutOfScope) Refresh(row);
        if (isSameGroup) Ranking.UpdateSpreadScores();
        if (change < 0 && _distribution.HasDistinctProperties) RefreshUsedUp();
    }

    /// <summary>Evaluates a node again if it changed and each allocation names its node: such nodes are evaluated only when they are needed.</summary>
    public void RefreshNamed(int row)
    {
        if (_isNamed && Ranking.VersionOf(row) > 0 && _standing[row] != Standing.OutOfScope) Refresh(row);
    }

    /// <summary>Evaluates a node again after its allocations changed.</summary>
    public void Refresh(int row)
    {
        var heap = _standing[row] == Standing.Candidate ? Ranking.FindHeapWithTop(row) : null;
        Ranking.Remove(row);
        var reason = Evaluate(row);
        if (reason == Reasons.None)
        {
            SetStanding(row, Standing.Candidate, reason);
            _scores.Update(row);
        }

        Ranking.Replace(row, heap, isCandidate: !_isNamed && reason == Reasons.None);
    }

    // Sets the standing of a node that cannot take an allocation, and returns the reason.
    private int Evaluate(int row)
    {
        var reason = _failedCheck[row];
        if (reason == Reasons.None && _distribution.IsLimited) reason = _distribution.FindConflict(row);
        if (reason == Reasons.None && _sharesSoleVolumes && !_room.AreSoleVolumesFree(row, 0)) reason = Reasons.HostVolume;
        if (reason != Reasons.None)
        {
            SetStanding(row, Standing.Filtered, reason);
            return reason;
        }

        reason = _room.FindLack(row);
        if (reason != Reasons.None)
        {
            SetStanding(row, Standing.Exhausted, reason);
            return reason;
        }

        if (FindClaimant(row) is null) return Reasons.None;
        SetStanding(row, Standing.Filtered, Reasons.Kept);
        return Reasons.Kept;
    }

    private void SetStanding(int row, Standing standing, int reason)
    {
        var (before, reasonBefore) = (_standing[row], _reason[row]);
        if (before == standing && reasonBefore == reason) return;
        if (before is Standing.Filtered or Standing.Exhausted) Counters.Count(before, reasonBefore, _nodes.OperatorClass[row], -1);
        if (standing is Standing.Filtered or Standing.Exhausted) Counters.Count(standing, reason, _nodes.OperatorClass[row], 1);
        (_standing[row], _reason[row]) = (standing, reason);
    }

    // Placements on other nodes can use up a value of a distinct_property after the node became a candidate.
    private bool IsUsedUp(int row)
    {
        if (_distribution.FindConflict(row) == Reasons.None) return false;
        Refresh(row);
        return true;
    }

    // Nodes whose distinct_property value has room again are candidates again.
    private void RefreshUsedUp()
    {
        for (var row = 0; row < _nodes.Count; row++)
        {
            if (_standing[row] == Standing.Filtered && _reason[row] == Reasons.DistinctProperty) Refresh(row);
        }
    }
}
