using Actors.Contracts.Jobs;
using Actors.Operations.Balance;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Support;

/// <summary>Does what the leader's controllers do for rebalancing.</summary>
internal static class BalancedRegion
{
    public static readonly BalanceScope Requested = new() { IsRequested = true, TrustsNewNodes = true };

    /// <summary>A service that starts a replacement before it stops the original.</summary>
    public static Job Overlapping(this Job job) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => group with { Update = new UpdateStrategy { MaxParallel = 1, Canary = 1, AutoPromote = true } }),
    };

    public static BalancePlan Plan(this Region region, BalanceScope scope) => BalanceRules.Plan(region.State, scope, region.Now);

    /// <returns>How many moves have begun.</returns>
    public static int StartMoves(this Region region, BalanceScope scope)
    {
        var moves = MoveProgress.FindStartable(region.State, region.Plan(scope), region.Now);
        foreach (var move in moves) region.SendToNode(MoveProgress.Start(region.Context, move, region.Now));
        return moves.Count;
    }

    public static void WithdrawFailedMoves(this Region region)
    {
        var moving = region.State.Allocations.Where(allocation => allocation.CurrentMove() is not null);
        foreach (var progress in MoveProgress.List(region.State, moving, region.Now).Where(found => found.Status == MoveStatus.Failed))
            region.SendToNode(progress.Withdraw(region.Context, region.Now));
    }

    /// <summary>Evaluates the jobs with a move, as the node's decision does when a replacement has become healthy.</summary>
    public static void EvaluateMoves(this Region region)
    {
        foreach (var moving in region.State.Allocations.Where(allocation => allocation.CurrentMove() is not null).ToList())
            region.Evaluate(region.State.FindJob(moving.JobId)!.Job);
    }

    public static void FinishMoves(this Region region)
    {
        region.Settle();
        region.EvaluateMoves();
        region.Settle();
    }

    /// <returns>How many moves it has taken.</returns>
    public static int Rebalance(this Region region, BalanceScope scope)
    {
        var total = 0;
        while (total < 1000 && region.StartMoves(scope) is > 0 and var started)
        {
            total += started;
            region.FinishMoves();
        }

        return total;
    }

    /// <summary>The node of each instance, in the order of the names.</summary>
    public static string Layout(this Region region, Job job) => string.Join(' ', region.Live(job).Select(instance => instance.NodeName).Order(StringComparer.Ordinal));
}
