using Actors.Contracts.Operators;

namespace Actors.State.Operators;

public enum HistoryVerdict
{
    /// <summary>The region has everything that the node knows.</summary>
    Shared,

    /// <summary>The node knows lost changes, and a person has accepted their loss.</summary>
    Accepted,

    /// <summary>The node knows lost changes. It must get no orders.</summary>
    Lost,
}

/// <summary>
/// Servers with older state would tell their nodes to stop everything that was started since. So the region records such nodes, and refuses them until
/// a person accepts the loss or restores a snapshot.
/// </summary>
public static class HistoryRules
{
    private const int MostNamedNodes = 5;

    /// <param name="region">Must be current for any verdict but <see cref="HistoryVerdict.Shared"/>.</param>
    /// <param name="point">The latest change of the node's allocations.</param>
    public static HistoryVerdict Judge(RegionState region, NodeId node, LogPoint point)
    {
        // A point without a term seems to be in the past as soon as the log has grown.
        if (region.Operator.NewerNodes.ContainsKey(node.ToString())) return HistoryVerdict.Lost;
        if (region.HasPassed(point)) return HistoryVerdict.Shared;
        return IsAccepted(region, point) ? HistoryVerdict.Accepted : HistoryVerdict.Lost;
    }

    /// <summary>The recorded loss and what can be done about it, or null if there is none.</summary>
    public static string? DescribeLoss(RegionState region) => region.Operator.NewerNodes.IsEmpty ? null : Describe([.. region.Operator.NewerNodes.Values]);

    public static string Describe(IReadOnlyList<NewerNode> nodes)
    {
        var names = nodes.Select(node => node.Name).Order(StringComparer.Ordinal).Take(MostNamedNodes);
        var more = nodes.Count > MostNamedNodes ? $" and {nodes.Count - MostNamedNodes} more" : "";
        return $"These nodes know changes that the servers have lost: {string.Join(", ", names)}{more}. Their tasks keep running, but they get no orders. "
            + "Restore the servers' latest data, or start a server once with -accept-data-loss, which stops the allocations that the servers do not know.";
    }

    internal static Decision Report(RegionState region, ReportLostHistory command, DateTimeOffset now)
    {
        var node = command.Node;
        var isRecorded = region.Operator.NewerNodes.ContainsKey(node.Id.ToString());
        if (isRecorded || Judge(region, node.Id, node.Point) != HistoryVerdict.Lost) return Decision.Nothing(_ => new CommandAccepted(region.Index));
        return OperatorDecisions.Done(new LostHistoryReported(node, command.Context.RequestId, now));
    }

    /// <summary>The current term is not included, so that a later loss of its end is noticed.</summary>
    internal static Decision Accept(RegionState region, AcceptLostHistory command, DateTimeOffset now)
    {
        var before = region.PointAt(region.Index).TermStartedAt ?? now;
        return OperatorDecisions.Done(new LostHistoryAccepted(before, command.Context.RequestId, now));
    }

    private static bool IsAccepted(RegionState region, LogPoint point)
    {
        if (region.Operator.LossAcceptedBefore is not { } before) return false;
        if (point.TermStartedAt is { } started) return started < before;

        // Each loss is followed by a new term. So there was none since the acceptance while its term lasts, or the one that a restore begins.
        if (region.Terms is not [.., var current]) return true;
        var followsRestore = current.FirstIndex == region.RestoredIndex + 1;
        return current.At <= before || (region.RestoredIndex > 0 && followsRestore);
    }
}
