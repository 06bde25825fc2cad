using Actors.Contracts.Evaluations;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Counts filtered and exhausted nodes for Nomad's placement metrics.</summary>
internal sealed class GroupCounters(int datacenters, int operatorClasses, int checks)
{
    // Makes the negative reasons indexes.
    private const int Offset = 16;

    private readonly int[] _byReason = new int[checks + Offset];
    private readonly int[] _filteredByClass = new int[operatorClasses];
    private readonly int[] _exhaustedByClass = new int[operatorClasses];
    private int _filtered;
    private int _exhausted;
    private AllocationMetric? _metric;

    /// <summary>The number of nodes in the job's node pool.</summary>
    public int InPool { get; set; }

    /// <summary>The number of nodes in scope, by datacenter.</summary>
    public int[] Available { get; } = new int[datacenters];

    /// <summary>Counts a node that became filtered or exhausted, or stopped being so if <paramref name="change"/> is −1.</summary>
    public void Count(Standing standing, int reason, int operatorClass, int change)
    {
        _metric = null;
        _byReason[reason + Offset] += change;
        if (standing == Standing.Filtered)
        {
            _filtered += change;
            _filteredByClass[operatorClass] += change;
        }
        else
        {
            _exhausted += change;
            _exhaustedByClass[operatorClass] += change;
        }
    }

    /// <summary>Returns the counters. Allocations share one instance until the counters change.</summary>
    public AllocationMetric ToMetric(Names datacenters, Names operatorClasses, GroupRequirements wanted)
    {
        if (_metric is not null) return _metric;

        var constraints = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var dimensions = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < _byReason.Length; i++)
        {
            if (_byReason[i] == 0) continue;
            var (counters, name) = (i - Offset) switch
            {
                >= 0 and var check => (constraints, wanted.Checks[check].Counter),
                Reasons.DistinctHosts => (constraints, "distinct_hosts"),
                Reasons.DistinctProperty => (constraints, "distinct_property"),
                Reasons.HostVolume => (constraints, "missing compatible host volumes"),
                Reasons.Kept => (constraints, "room is kept for an earlier job"),
                Reasons.Devices => (dimensions, "devices: not enough free"),
                Reasons.Cpu => (dimensions, "cpu"),
                Reasons.Cores => (dimensions, "cores"),
                Reasons.Memory => (dimensions, "memory"),
                Reasons.Disk => (dimensions, "disk"),
                Reasons.StaticPort => (dimensions, "network: reserved port collision"),
                _ => (dimensions, "network: dynamic port selection failed"),
            };
            counters[name] = counters.GetValueOrDefault(name) + _byReason[i];
        }

        return _metric = new AllocationMetric
        {
            NodesEvaluated = Available.Sum(),
            NodesFiltered = _filtered,
            NodesExhausted = _exhausted,
            NodesInPool = InPool,
            NodesAvailable = Named(Available, datacenters),
            ClassFiltered = Named(_filteredByClass, operatorClasses),
            ClassExhausted = Named(_exhaustedByClass, operatorClasses),
            ConstraintFiltered = constraints,
            DimensionExhausted = dimensions,
        };
    }

    private static SortedDictionary<string, int> Named(int[] counts, Names names)
    {
        var named = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (var i = 0; i < counts.Length; i++)
        {
            if (counts[i] > 0 && names[i].Length > 0) named[names[i]] = counts[i];
        }

        return named;
    }
}
