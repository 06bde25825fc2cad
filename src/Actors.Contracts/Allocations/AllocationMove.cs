namespace Actors.Contracts.Allocations;

/// <summary>An attempt to move an allocation to another node in order to rebalance its group.</summary>
public sealed record AllocationMove
{
    /// <summary>The only node that may take the replacement.</summary>
    public required NodeId Target { get; init; }

    /// <summary>The name of the target node, kept so that it can be shown after the node is purged.</summary>
    public required string TargetName { get; init; }

    /// <summary>Why it moves, such as <c>both instances run on a</c>.</summary>
    public required string Reason { get; init; }

    /// <summary>The start of the move, from which the replacement's healthy deadline counts.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Why the move was withdrawn, or null.</summary>
    public string? Failure { get; init; }

    /// <summary>When the target failed to take the replacement, or null. The group avoids the target from then on.</summary>
    public DateTimeOffset? FailedAt { get; init; }
}
