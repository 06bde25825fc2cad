using Actors.Contracts;
using Actors.Operations.Balance;
using Actors.Server.Leader.Controllers;
using Actors.State.Jobs;

namespace Actors.Server.Balance;

/// <summary>Withdraws a move whose replacement finds no room or fails, so that the original keeps serving.</summary>
internal sealed class MoveWatcher(IRegion region, LeaderCommands commands, TimeProvider time) : IController<AllocationId>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public ControllerOptions Options { get; } = new();

    public string Describe(AllocationId allocation) => $"withdraw the move of allocation {allocation}";

    public IEnumerable<AllocationId> FindKeys(ReplicaUpdate update)
    {
        var allocations = update.Changes?.Allocations.Select(change => change.Allocation) ?? update.State.Allocations;
        return allocations.Where(allocation => allocation.CurrentMove() is not null).Select(allocation => allocation.Id);
    }

    public async Task<TimeSpan?> ReconcileAsync(AllocationId id, CancellationToken cancellationToken)
    {
        var state = region.State;
        if (state.FindAllocation(id) is not { } allocation || allocation.CurrentMove() is null) return null;
        var now = time.GetUtcNow();
        var progress = MoveProgress.Of(state, allocation, now);
        if (progress.Status == MoveStatus.Failed)
            await commands.SendAsync($"withdraw-{id}-{state.Index}", context => progress.Withdraw(context, now), cancellationToken).ConfigureAwait(false);
        return Interval;
    }
}
