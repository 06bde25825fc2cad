using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;

namespace Actors.Operations.Balance;

/// <summary>
/// How far a group is from one <c>spread</c> block. The measure is the sum of the squared surpluses of all values, so a move lowers it
/// exactly when the surplus at the source exceeds that at the target by more than one instance.
/// </summary>
internal sealed class SpreadBalance
{
    private const string AnyOther = "*";
    private const double Tolerance = 1e-9;

    private readonly Spread _spread;
    private readonly Target _attribute;
    private readonly Dictionary<string, double> _desired;
    private readonly Dictionary<string, int> _counts;
    private double? _lowestSurplus;

    /// <param name="nodes">The node of each instance.</param>
    public SpreadBalance(Spread spread, int total, IEnumerable<Node> nodes)
    {
        _spread = spread;
        _attribute = Target.Parse(spread.Attribute);
        _desired = spread.SpreadTargets.DistinctBy(target => target.Value).ToDictionary(target => target.Value, target => target.Percent / 100.0 * total);
        if (HasTargets) _desired.TryAdd(AnyOther, Math.Max(total - _desired.Values.Sum(), 0));
        _counts = nodes.Select(ValueOf).OfType<string>().CountBy(value => value).ToDictionary();
    }

    private bool HasTargets => _spread.SpreadTargets.Count > 0;

    /// <summary>A quick test that spares a large, even group the comparison of each instance with each node.</summary>
    public bool MayImproveFrom(Node source, List<Node> targets)
    {
        _lowestSurplus ??= targets.Select(SurplusAt).DefaultIfEmpty(double.MaxValue).Min();
        return SurplusAt(source) - _lowestSurplus > 1;
    }

    public bool IsImprovedBy(Node source, Node target)
    {
        var isMissedByWholeInstance = !HasTargets || SurplusAt(source) >= 1 - Tolerance || SurplusAt(target) <= Tolerance - 1;
        return isMissedByWholeInstance && SurplusAt(source) - SurplusAt(target) > 1 + Tolerance;
    }

    public bool IsWorsenedBy(Node source, Node target) => ValueOf(source) != ValueOf(target) && SurplusAt(source) - SurplusAt(target) < 1 - Tolerance;

    public string Describe(Node source) => ValueOf(source) is { } value
        ? $"the spread over {_spread.Attribute} has too many instances {(value == AnyOther ? "outside its targets" : $"in {value}")}"
        : $"the spread needs {_spread.Attribute}, which {source.Name} lacks";

    public void Move(Node source, Node target)
    {
        if (ValueOf(source) is { } left) _counts[left]--;
        if (ValueOf(target) is { } entered) _counts[entered] = _counts.GetValueOrDefault(entered) + 1;
        _lowestSurplus = null;
    }

    // The scheduler gives a node without the attribute the worst score.
    private double SurplusAt(Node node) =>
        ValueOf(node) is { } value ? _counts.GetValueOrDefault(value) - _desired.GetValueOrDefault(value) : int.MaxValue;

    private string? ValueOf(Node node)
    {
        var value = _attribute.Resolve(node);
        return value is not null && HasTargets && !_desired.ContainsKey(value) ? AnyOther : value;
    }
}
