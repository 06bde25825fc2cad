using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;

namespace Actors.Operations.Balance;

/// <summary>
/// Finds the moves that improve one group. Each lowers one of four measures, and raises none before it: violated constraints, the distance
/// from the spread blocks, the unevenness between nodes, and the load of full nodes. So rebalancing ends. A better score is no reason to move,
/// because bin packing would empty the nodes that spreading has filled.
/// </summary>
internal sealed class GroupBalance
{
    private const int FullPercent = 80;
    private const int RelievedPercent = 60;

    private readonly NodeLoads _loads;
    private readonly GroupRequirements _wanted;
    private readonly List<Allocation> _unmoved;
    private readonly Dictionary<NodeId, int> _counts;
    private readonly List<SpreadBalance> _spreads;
    private readonly Lazy<List<Node>> _feasible;
    private readonly bool _relievesNodes;
    private readonly int _total;

    /// <param name="targets">The nodes that may receive instances.</param>
    public GroupBalance(NodeLoads loads, GroupRequirements wanted, List<Allocation> instances, IEnumerable<Node> targets, bool relievesNodes)
    {
        _loads = loads;
        _wanted = wanted;
        _relievesNodes = relievesNodes;
        _unmoved = instances.FindAll(instance => loads.FindNode(instance.NodeId) is not null);
        _total = _unmoved.Count;
        _counts = _unmoved.CountBy(instance => instance.NodeId).ToDictionary();
        _spreads = [.. wanted.Spreads.Select(spread => new SpreadBalance(spread, _total, _unmoved.Select(NodeOf)))];
        _feasible = new(() => [.. targets.Where(node => HasRoom(node) && wanted.FitsOnEmpty(node))], LazyThreadSafetyMode.None);
    }

    /// <summary>The best move first. They are alternatives: after <see cref="Apply"/>, ask again.</summary>
    public IEnumerable<PlannedMove> FindMoves()
    {
        var sources = _unmoved.OrderByDescending(instance => _counts[instance.NodeId]).ThenByDescending(instance => instance.NameIndex).ToList();
        return FindViolations(sources).Concat(FindUneven(sources)).Concat(FindMissedSpreads(sources)).Concat(FindFullNodes(sources));
    }

    /// <summary>The instances on a node that no longer suits the job, for a group that has no move.</summary>
    public IEnumerable<KeptInstance> FindMisplaced() =>
        from instance in _unmoved
        let violation = DescribeViolation(NodeOf(instance))
        where violation is not null
        select new KeptInstance(instance, $"no other node can take it, although {violation}");

    public void Apply(PlannedMove move)
    {
        var source = NodeOf(move.Instance);
        _unmoved.Remove(move.Instance);
        _counts[source.Id]--;
        _counts[move.Target.Id] = CountOn(move.Target) + 1;
        foreach (var spread in _spreads) spread.Move(source, move.Target);
        _loads.Move(move.Instance, source, move.Target);
    }

    private IEnumerable<PlannedMove> FindViolations(List<Allocation> sources) =>
        from instance in sources
        let violation = DescribeViolation(NodeOf(instance))
        where violation is not null
        from target in ListTargets()
        select new PlannedMove(instance, target, violation);

    private IEnumerable<PlannedMove> FindUneven(List<Allocation> sources)
    {
        List<Node>? targets = null;
        foreach (var instance in sources.TakeWhile(instance => _counts[instance.NodeId] >= 2))
        {
            var source = NodeOf(instance);
            targets ??= ListTargets();
            foreach (var target in targets.TakeWhile(target => CountOn(source) - CountOn(target) >= 2).Where(target => KeepsWishes(source, target)))
                yield return new PlannedMove(instance, target, DescribeCrowd(source));
        }
    }

    private IEnumerable<PlannedMove> FindMissedSpreads(List<Allocation> sources)
    {
        if (_spreads.Count == 0) yield break;
        var targets = ListTargets();
        foreach (var instance in sources)
        {
            var source = NodeOf(instance);
            foreach (var spread in _spreads.Where(spread => spread.MayImproveFrom(source, targets)))
            {
                foreach (var target in targets.Where(target => spread.IsImprovedBy(source, target) && KeepsWishes(source, target)))
                    yield return new PlannedMove(instance, target, spread.Describe(source));
            }
        }
    }

    private IEnumerable<PlannedMove> FindFullNodes(List<Allocation> sources) =>
        from instance in _relievesNodes ? sources : []
        let source = NodeOf(instance)
        where _loads.Of(source).Percent > FullPercent
        from target in ListTargets()
        where _loads.With(target, _wanted).Percent < RelievedPercent && CountOn(target) < CountOn(source) && KeepsWishes(source, target)
        select new PlannedMove(instance, target, $"{_loads.Of(source).Percent:0} % of {source.Name} is reserved");

    private List<Node> ListTargets() =>
    [
        .. _feasible.Value.Where(HasRoom).OrderBy(CountOn).ThenByDescending(AffinityOf).ThenBy(node => _loads.Of(node).Percent)
            .ThenBy(node => node.Name, StringComparer.Ordinal),
    ];

    // A driver that is unhealthy for a moment is no reason to leave.
    private string? DescribeViolation(Node node)
    {
        if (!JobScope.HasDatacenter(_wanted.Job, node.Datacenter)) return $"{node.Name} is no longer in a datacenter of the job";
        if (!JobScope.HasNodePool(_wanted.Job, node.NodePool)) return $"{node.Name} is no longer in node pool {_wanted.Job.NodePool}";
        var failed = _wanted.Checks.FirstOrDefault(check => check.Kind == "constraint" && !check.Passes(node));
        return failed is null ? null : $"{node.Name} no longer meets the constraint {failed.Needed}";
    }

    private string DescribeCrowd(Node node)
    {
        if (CountOn(node) < _total) return $"{CountOn(node)} of {_total} instances run on {node.Name}";
        return _total == 2 ? $"both instances run on {node.Name}" : $"all {_total} instances run on {node.Name}";
    }

    // Affinities and spread blocks may ask for a concentration.
    private bool KeepsWishes(Node source, Node target) =>
        AffinityOf(target) >= AffinityOf(source) && !_spreads.Exists(spread => spread.IsWorsenedBy(source, target));

    private int AffinityOf(Node node) => _wanted.Affinities.Where(affinity => Holds(affinity.Comparison, node)).Sum(affinity => affinity.Weight);

    private static bool Holds(Comparison comparison, Node node) => comparison.Holds(comparison.Left.Resolve(node), comparison.Right.Resolve(node));

    private bool HasRoom(Node node) => _loads.With(node, _wanted).Percent <= 100;

    private int CountOn(Node node) => _counts.GetValueOrDefault(node.Id);

    private Node NodeOf(Allocation instance) => _loads.FindNode(instance.NodeId)!;
}
