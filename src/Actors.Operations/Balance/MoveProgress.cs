using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Balance;

public enum MoveStatus
{
    Running,
    Complete,
    Failed,
}

/// <summary>How far the last move of an allocation has come.</summary>
/// <param name="Failure">Completes "because". Null unless the move has failed.</param>
public sealed record MoveProgress(Allocation Instance, AllocationMove Move, MoveStatus Status, string? Failure = null)
{
    /// <summary>More would send a burst of image pulls to a new node.</summary>
    private const int MaxInRegion = 3;

    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromMinutes(5);

    /// <summary>The node judges the replacement first, and knows the better reason.</summary>
    private static readonly TimeSpan VerdictDelay = TimeSpan.FromMinutes(1);

    /// <summary>False if the move has failed for a reason that says nothing about the target, such as a drain or a lower count.</summary>
    private bool BlamesTarget { get; init; }

    public string Text => Status switch
    {
        MoveStatus.Running => $"{Instance.Name} is moving from {Instance.NodeName} to {Move.TargetName}, because {Move.Reason}.",
        MoveStatus.Complete => $"{Instance.Name} has moved from {Instance.NodeName} to {Move.TargetName}, because {Move.Reason}.",
        _ => $"{Instance.Name} could not move from {Instance.NodeName} to {Move.TargetName}, because {Failure}.",
    };

    /// <summary>The moves of those allocations that have one, the oldest first.</summary>
    public static IReadOnlyList<MoveProgress> List(RegionState state, IEnumerable<Allocation> allocations, DateTimeOffset now) =>
        [.. allocations.Where(allocation => allocation.Moves is not null).Select(moved => Of(state, moved, now)).OrderBy(progress => progress.Move.StartedAt)];

    /// <param name="instance">It must have a move.</param>
    public static MoveProgress Of(RegionState state, Allocation instance, DateTimeOffset now)
    {
        var move = instance.Moves![^1];
        var successor = instance.NextAllocation is { } next ? state.FindAllocation(next) : null;
        var hasArrived = successor is { Health.Healthy: true } && successor.NodeId == move.Target;
        if (move.Failure is null && hasArrived && instance.Terminal) return new MoveProgress(instance, move, MoveStatus.Complete);
        if ((move.Failure ?? FindInterruption(state, instance, successor, move)) is { } interruption)
            return new MoveProgress(instance, move, MoveStatus.Failed, interruption);
        return FindFailure(state, instance, successor, move, now) is { } failure
            ? new MoveProgress(instance, move, MoveStatus.Failed, failure) { BlamesTarget = true }
            : new MoveProgress(instance, move, MoveStatus.Running);
    }

    /// <summary>The moves of a plan that may begin: one for each group and each target at a time.</summary>
    public static IReadOnlyList<PlannedMove> FindStartable(RegionState state, BalancePlan plan, DateTimeOffset now)
    {
        if (plan.Moves.Count == 0) return [];
        var running = List(state, state.Allocations, now).Where(progress => progress.Status == MoveStatus.Running).ToList();
        var targets = running.Select(progress => progress.Move.Target).ToHashSet();
        var firstOfGroups = plan.Moves.DistinctBy(move => (move.Instance.JobId, move.Instance.TaskGroup));
        var free = firstOfGroups.Where(move => !targets.Contains(move.Target.Id)).DistinctBy(move => move.Target.Id);
        return [.. free.Take(Math.Max(MaxInRegion - running.Count, 0))];
    }

    public static MigrateAllocation Start(CommandContext context, PlannedMove move, DateTimeOffset now) =>
        new(context, move.Instance.NodeId, move.Instance.Id, IsCancelled: false)
        {
            Move = new AllocationMove { Target = move.Target.Id, TargetName = move.Target.Name, Reason = move.Reason, StartedAt = now },
        };

    /// <summary>The command that stops the replacement of a failed move, and lets the original stay.</summary>
    public MigrateAllocation Withdraw(CommandContext context, DateTimeOffset now) =>
        new(context, Instance.NodeId, Instance.Id, IsCancelled: true) { Move = Move with { Failure = Failure, FailedAt = BlamesTarget ? now : null } };

    private static string? FindInterruption(RegionState state, Allocation instance, Allocation? successor, AllocationMove move)
    {
        if (successor is null && instance.Terminal) return "it ended before it was replaced";
        if (successor is not null && successor.NodeId != move.Target) return $"it was replaced on {successor.NodeName}";
        if (state.FindNode(move.Target) is not { Status: NodeStatus.Ready, Drain: null }) return $"{move.TargetName} is no longer available";
        var wasStopped = successor is { ServerTerminal: true, ClientStatus: not AllocationClientStatus.Failed };
        return wasStopped ? $"the replacement was stopped ({successor!.DesiredDescription})" : null;
    }

    private static string? FindFailure(RegionState state, Allocation instance, Allocation? successor, AllocationMove move, DateTimeOffset now)
    {
        if (successor is null && !IsBeingPlaced(state, instance.JobId)) return $"the replacement found no room on {move.TargetName}";
        if (successor is { Terminal: true } or { Health.Healthy: false })
            return RootCause.Of(successor) is { } cause ? $"allocation {successor.Id.Short} has failed: {cause.TrimEnd('.')}" : "the replacement did not become healthy";

        var deadline = state.FindJob(instance.JobId)?.Job.GroupNamed(instance.TaskGroup)?.Migrate?.HealthyDeadline ?? DefaultDeadline;
        return now > move.StartedAt + deadline + VerdictDelay ? $"the replacement was not healthy within {GoDuration.Format(deadline)}" : null;
    }

    private static bool IsBeingPlaced(RegionState state, JobId job) =>
        state.EvaluationsOfJob(job).Any(evaluation => evaluation is { Status: EvaluationStatus.Pending, WaitUntil: null });
}
