using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Counts the allocations of a job by node and by attribute value, as <c>distinct_hosts</c>, <c>distinct_property</c> and <c>spread</c> need them.</summary>
internal sealed class JobDistribution
{
    private readonly GroupRequirements _wanted;
    private readonly int[] _ofGroup;
    private readonly int[] _ofJob;
    private readonly int[] _spreadClass;
    private readonly double[] _spreadScores;
    private readonly SpreadTracker? _spreads;
    private readonly PropertyColumn[] _distinct;

    /// <param name="group">The group's number in the table.</param>
    /// <param name="replacesAll">The group's present allocations will stop, so only hard limits count them.</param>
    public JobDistribution(NodeTable table, GroupRequirements wanted, JobSlots slots, int group, PlacementScratch scratch, bool replacesAll)
    {
        var nodes = table.Columns;
        _wanted = wanted;
        (_ofGroup, _ofJob, _spreadClass) = (scratch.OfGroup, scratch.OfJob, scratch.SpreadClass);
        _distinct = [.. wanted.DistinctProperties.Select(d => new PropertyColumn(nodes, nodes.Classes.Count, d.Target))];
        _spreads = wanted.Spreads.Count == 0 ? null : new SpreadTracker(wanted.Spreads, wanted.Count, nodes, nodes.Classes.Count, _spreadClass);
        _spreadScores = _spreads?.Scores ?? [0.0];
        IsLimited = wanted.DistinctHosts != DistinctHostsScope.None || _distinct.Length > 0;

        if (wanted.DistinctHosts == DistinctHostsScope.Job || wanted.DistinctProperties.Any(d => d.WholeJob))
        {
            for (var slot = table.JobAt(slots.Job).Head; slot >= 0; slot = table.AllocationAt(slot).NextOfJob) Count(slot);
        }
        else if (IsLimited || !replacesAll)
        {
            foreach (var slot in slots.Of(group)) Count(slot);
        }

        void Count(int slot)
        {
            ref readonly var allocation = ref table.AllocationAt(slot);
            if (allocation is { Row: >= 0, Suspended: false, Stopping: false }) Add(allocation.Row, allocation.Group == group, 1);
        }
    }

    /// <summary>The job limits how many of its allocations may share a node or an attribute value.</summary>
    public bool IsLimited { get; }

    public bool HasDistinctProperties => _distinct.Length > 0;

    public bool HasSpreads => _spreads is not null;

    /// <summary>The number of spread classes. Nodes of one class have the same values for all spreads, and so the same spread score.</summary>
    public int SpreadClassCount => _spreads?.ClassCount ?? 1;

    public int SpreadClassOf(int row) => _spreadClass[row];

    public double SpreadScoreOf(int row) => _spreadScores[_spreadClass[row]];

    /// <summary>Returns how many allocations of the group are on a node.</summary>
    public int CountOfGroup(int row) => _ofGroup[row];

    /// <summary>Returns how many allocations of the job are on a node. Only known where <c>distinct_hosts</c> applies to the whole job.</summary>
    public int CountOfJob(int row) => _ofJob[row];

    /// <summary>Counts allocations that came to a node, or left it if <paramref name="change"/> is negative.</summary>
    public void Add(int row, bool isSameGroup, int change)
    {
        _ofJob[row] += change;
        if (isSameGroup)
        {
            _ofGroup[row] += change;
            _spreads?.Add(row, change);
        }

        for (var i = 0; i < _distinct.Length; i++)
        {
            if (isSameGroup || _wanted.DistinctProperties[i].WholeJob) _distinct[i].Add(row, change);
        }
    }

    /// <summary>Updates the spread scores after <see cref="Add"/>.</summary>
    /// <param name="known">By spread class: set to false if its score changed.</param>
    public void UpdateSpreadScores(bool[] known) => _spreads?.Rescore(known);

    /// <summary>Returns which limit prevents another allocation on the node, one of <see cref="Reasons"/>.</summary>
    public int FindConflict(int row)
    {
        if (_wanted.DistinctHosts == DistinctHostsScope.Job && _ofJob[row] > 0) return Reasons.DistinctHosts;
        if (_wanted.DistinctHosts == DistinctHostsScope.Group && _ofGroup[row] > 0) return Reasons.DistinctHosts;
        return FindUsedUpProperty(row) is null ? Reasons.None : Reasons.DistinctProperty;
    }

    /// <summary>Returns the first <c>distinct_property</c> that the node lacks (then <c>Value</c> is null) or whose value has as many allocations as allowed.</summary>
    public (DistinctPropertyAsk Ask, string? Value, int Count)? FindUsedUpProperty(int row)
    {
        for (var i = 0; i < _distinct.Length; i++)
        {
            var (ask, value) = (_wanted.DistinctProperties[i], _distinct[i][row]);
            if (value == PropertyColumn.Missing) return (ask, null, 0);
            if (_distinct[i].Count(value) >= ask.Limit) return (ask, _distinct[i].Name(value), _distinct[i].Count(value));
        }

        return null;
    }
}
