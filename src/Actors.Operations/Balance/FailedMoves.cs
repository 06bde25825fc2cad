using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;

namespace Actors.Operations.Balance;

/// <summary>The nodes that a group avoids, because a move there was withdrawn or an instance has failed there.</summary>
/// <param name="allocations">All of the group, ended ones included.</param>
/// <param name="maxPause">See <see cref="BalanceScope.MaxPause"/>.</param>
internal sealed class FailedMoves(IReadOnlyList<Allocation> allocations, DateTimeOffset now, TimeSpan? maxPause = null)
{
    private static readonly Backoff Pause = new(TimeSpan.FromHours(1), TimeSpan.FromDays(7));

    private readonly ILookup<NodeId, Failure> _byNode = allocations.SelectMany(FailuresOf).Distinct().ToLookup(failure => failure.Node);

    /// <summary>Why a node is avoided and until when, or null.</summary>
    public string? DescribePause(Node node)
    {
        var failures = _byNode[node.Id].ToList();
        if (failures.MaxBy(failure => failure.At) is not { } last) return null;
        if (now - last.At >= maxPause) return null;
        var until = last.At + Pause.Delay(failures.Count - 1);
        return until > now ? $"{node.Name} is avoided until {until.UtcDateTime:yyyy-MM-dd HH:mm} UTC. {last.Text}" : null;
    }

    // An instance that stopped for its move is gone. Only the reschedules of its successors tell that the target has failed.
    private static IEnumerable<Failure> FailuresOf(Allocation allocation)
    {
        foreach (var move in allocation.Moves ?? [])
        {
            if (move.FailedAt is { } at) yield return new Failure(move.Target, at, $"A move there was withdrawn, because {move.Failure}");
        }

        foreach (var reschedule in allocation.Reschedules) yield return new Failure(reschedule.PreviousNode, reschedule.At, "An instance has failed there");
    }

    private sealed record Failure(NodeId Node, DateTimeOffset At, string Text);
}
