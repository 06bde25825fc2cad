using System.Collections.Concurrent;
using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Server.Leader.Controllers;
using Actors.State.Nodes;

namespace Actors.Server.Leader;

/// <summary>Has the stateless services of a node that cannot write replaced on other nodes. Those that have found no room stay when the node recovers.</summary>
internal sealed class FailedNodeEvacuator(IRegion region, LeaderCommands commands, TimeProvider time) : IController<NodeId>
{
    /// <summary>Nodes that share their storage fail within a few seconds of each other, and then nothing should move.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<AllocationId, NodeId> _leaving = [];

    public ControllerOptions Options { get; } = new() { Debounce = Interval };

    public string Describe(NodeId node) => $"move the services of node {node}, which cannot write";

    public IEnumerable<NodeId> FindKeys(ReplicaUpdate update)
    {
        var ids = update.Changes?.Nodes ?? update.State.Nodes.Select(node => node.Id);
        return ids.Where(id => update.State.FindNode(id)?.CannotWrite() == true);
    }

    public async Task<TimeSpan?> ReconcileAsync(NodeId id, CancellationToken cancellationToken)
    {
        var state = region.State;
        if (state.FindNode(id) is { Status: NodeStatus.Ready } node && node.CannotWrite())
        {
            foreach (var allocation in FailedNodes.FindLeaving(state, node, time.GetUtcNow()))
            {
                _leaving[allocation.Id] = id;
                await MigrateAsync(allocation.Id, isCancelled: false).ConfigureAwait(false);
            }

            return Interval;
        }

        foreach (var (allocation, _) in _leaving.Where(leaving => leaving.Value == id))
        {
            var hasFoundNoRoom = state.FindAllocation(allocation) is { Terminal: false, NextAllocation: null };
            if (hasFoundNoRoom && state.FindNode(id)?.Drain is null) await MigrateAsync(allocation, isCancelled: true).ConfigureAwait(false);
            _leaving.TryRemove(allocation, out _);
        }

        return null;

        Task MigrateAsync(AllocationId allocation, bool isCancelled) => commands.SendAsync(
            $"evacuate-{allocation}-{state.Index}", context => new MigrateAllocation(context, id, allocation, isCancelled), cancellationToken);
    }
}
