using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Server.Leader.Controllers;
using Actors.State.Nodes;

namespace Actors.Server.Leader;

/// <summary>Continues the drain of a node when its allocations or their replacements have changed, and at its deadline.</summary>
internal sealed class DrainWatcher(IRegion region, LeaderCommands commands, TimeProvider time) : IController<NodeId>
{
    /// <summary>A drain stops waiting for an unhealthy instance after some time, without any change of the state.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly HashSet<NodeId> _draining = [];

    public ControllerOptions Options { get; } = new() { Debounce = TimeSpan.FromMilliseconds(200), RetriesOnChange = true };

    public string Describe(NodeId node) => $"continue the drain of node {node}";

    public IEnumerable<NodeId> FindKeys(ReplicaUpdate update)
    {
        var state = update.State;
        foreach (var id in update.Changes?.Nodes ?? state.Nodes.Select(node => node.Id))
        {
            if (state.FindNode(id)?.Drain is null) _draining.Remove(id);
            else _draining.Add(id);
        }

        if (_draining.Count == 0 || update.Changes is not { HasChangedCsiVolumes: false } changes) return _draining;

        // A replacement that became healthy anywhere lets the next one of its group go.
        var jobs = changes.Allocations.Select(change => change.JobId).ToHashSet();
        return _draining.Where(node => changes.Nodes.Contains(node) || state.AllocationsOfNode(node).Any(allocation => jobs.Contains(allocation.JobId)));
    }

    public async Task<TimeSpan?> ReconcileAsync(NodeId node, CancellationToken cancellationToken)
    {
        var state = region.State;
        if (state.FindNode(node)?.Drain is not { } drain) return null;
        var now = time.GetUtcNow();
        var step = DrainRules.Next(state, node, drain, now);
        if (step.Complete || step.Migrating.Count > 0)
            await commands.SendAsync($"drain-{node}-{state.Index}", context => new ContinueDrain(context, node), cancellationToken).ConfigureAwait(false);

        // An evaluation under way at the deadline may have looked at the clock before it, or at that of another server.
        var deadline = DrainRules.Deadline(drain);
        if (deadline <= now) return Options.RetryDelay;
        var left = deadline - time.GetUtcNow();
        return left < Interval ? left : Interval;
    }
}
