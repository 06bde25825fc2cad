using Actors.Operations.Balance;
using Actors.Server.Leader.Controllers;

namespace Actors.Server.Balance;

/// <summary>Starts the moves of groups that rebalance by themselves. <see cref="MoveWatcher"/> withdraws those that fail.</summary>
internal sealed class Rebalancer(IRegion region, BalanceFacts facts, LeaderCommands commands, TimeProvider time) : IController<string>
{
    private const string Purpose = "rebalance the services";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public ControllerOptions Options { get; } = new() { Debounce = TimeSpan.FromSeconds(2), Cooldown = TimeSpan.FromSeconds(10), RetryDelay = Interval };

    public string Describe(string key) => key;

    public IEnumerable<string> FindKeys(ReplicaUpdate update)
    {
        if (update.Changes is not { } changes) return [Purpose];
        var hasMoveChanged = changes.Allocations.Any(change => change.Allocation.Moves is not null);
        return hasMoveChanged || changes.Nodes.Count > 0 ? [Purpose] : [];
    }

    public async Task<TimeSpan?> ReconcileAsync(string key, CancellationToken cancellationToken)
    {
        var state = region.State;
        if (state.Nodes.Count < 2) return Interval;
        var now = time.GetUtcNow();
        var plan = BalanceRules.Plan(state, facts.ScopeOf(state), now);
        foreach (var move in MoveProgress.FindStartable(state, plan, now))
        {
            var requestId = $"rebalance-{move.Instance.Id}-{state.Index}";
            await commands.SendAsync(requestId, context => MoveProgress.Start(context, move, now), cancellationToken).ConfigureAwait(false);
        }

        return Interval;
    }
}
