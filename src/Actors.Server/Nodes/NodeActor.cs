using Actors.Contracts;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Server.Entities;
using Actors.State;
using Actors.State.Nodes;
using Akka.Actor;

namespace Actors.Server.Nodes;

/// <summary>One node: what its agent registered, whether it lives, whether it is emptied, and what its client reports of its allocations.</summary>
internal sealed class NodeActor(NodeId id, EntityContext entity) : EntityActor<INodeCommand>(PersistenceIds.Of(id), entity)
{
    /// <summary>A node's props from its shard's name for it.</summary>
    public static Props Props(string entityId, EntityContext entity)
    {
        var id = NodeId.Parse(entityId);
        return ActorFactory.PropsOf(() => new NodeActor(id, entity));
    }

    // Internal commands need no confirmation, so that clients can connect while there is no leader.
    protected override bool NeedsCurrentState(INodeCommand command) => command is not (RegisterNode or UpdateNodeStatus or ReportAllocations or ContinueDrain or CollectNode);

    protected override void Handle(RegionState state, INodeCommand command, IActorRef sender)
    {
        var decision = NodeDecisions.Decide(state.FindNodeRecord(id), state, command, DecidingOn(command));
        Carry(state, command, sender, decision);
    }
}
