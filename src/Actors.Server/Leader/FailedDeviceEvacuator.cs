using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Operations.Health;
using Actors.Scheduling.Devices;
using Actors.Server.Leader.Controllers;

namespace Actors.Server.Leader;

/// <summary>Has the allocations replaced whose device has failed, as soon as another one fits.</summary>
internal sealed class FailedDeviceEvacuator(IRegion region, LeaderCommands commands, TimeProvider time) : IController<NodeId>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    public ControllerOptions Options { get; } = new() { Debounce = TimeSpan.FromSeconds(1) };

    public string Describe(NodeId node) => $"move the tasks of the failed devices of node {node}";

    public IEnumerable<NodeId> FindKeys(ReplicaUpdate update)
    {
        var ids = update.Changes?.Nodes ?? update.State.Nodes.Select(node => node.Id);
        return ids.Where(id => update.State.FindNode(id) is { } node && UnhealthyDevices.HasAny(node));
    }

    public async Task<TimeSpan?> ReconcileAsync(NodeId id, CancellationToken cancellationToken)
    {
        var state = region.State;
        if (state.FindNode(id) is not { Status: NodeStatus.Ready } node || !UnhealthyDevices.HasAny(node)) return null;
        foreach (var allocation in FailedDevices.FindMovable(state, node, time.GetUtcNow()))
        {
            await commands.SendAsync(
                $"device-{allocation.Id}-{state.Index}",
                context => new MigrateAllocation(context, id, allocation.Id, IsCancelled: false),
                cancellationToken).ConfigureAwait(false);
        }

        return Interval;
    }
}
