using Actors.Contracts.Serialization;

namespace Actors.Contracts.Operators;

/// <summary>A place in one history of a region. Servers that go back to older state use its indexes again, but in a new term.</summary>
/// <param name="Index">The index of an event.</param>
/// <param name="TermStartedAt">The start of the term in which the event was stored, or null if it is not known.</param>
public sealed record LogPoint(ulong Index, DateTimeOffset? TermStartedAt)
{
    internal const string Feature = "history-identity";
}

/// <summary>A node whose allocations come from changes that the region does not have.</summary>
/// <param name="Id">The node's ID. The region may not know it.</param>
/// <param name="Name">The node's name.</param>
/// <param name="Point">The latest change of its allocations.</param>
public sealed record NewerNode(NodeId Id, string Name, LogPoint Point);

/// <summary>Record that a node has followed another history, unless that loss was accepted.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
/// <param name="Node">The node.</param>
[Feature(LogPoint.Feature)]
public sealed record ReportLostHistory(CommandContext Context, NewerNode Node) : IOperatorCommand;

/// <summary>Continue with the present state, whatever was lost before the current term.</summary>
/// <param name="Context">Request id, deadline, trace.</param>
[Feature(LogPoint.Feature)]
public sealed record AcceptLostHistory(CommandContext Context) : IOperatorCommand;

/// <summary>A node has shown that the region lost changes. All CSI volumes become unconfirmed.</summary>
/// <param name="Node">The node.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
[Feature(LogPoint.Feature)]
public sealed record LostHistoryReported(NewerNode Node, string RequestId, DateTimeOffset At) : IOperatorEvent;

/// <summary>A person has accepted that changes may be lost. All CSI volumes become unconfirmed.</summary>
/// <param name="Before">The lost changes are those of terms that started before this time.</param>
/// <param name="RequestId">The request that made it.</param>
/// <param name="At">When.</param>
[Feature(LogPoint.Feature)]
public sealed record LostHistoryAccepted(DateTimeOffset Before, string RequestId, DateTimeOffset At) : IOperatorEvent;
