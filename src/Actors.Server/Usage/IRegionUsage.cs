using Actors.Contracts;
using Actors.Operations.Scaling;
using Actors.State;

namespace Actors.Server.Usage;

/// <summary>What jobs and nodes use. Every server has it, and none of it is in the log.</summary>
public interface IRegionUsage
{
    /// <summary>Null until the first round.</summary>
    UsageRound? Latest { get; }

    /// <summary>The steps that any server has recorded, the oldest first.</summary>
    Task<IReadOnlyList<HistoryPoint>> ReadHistoryAsync(UsageSeries series, HistoryRange range);

    IEnumerable<ScalingNote> ScalingNotesOf(JobId job);

    /// <summary>The scaling checks whose sources give no data.</summary>
    IReadOnlyList<GroupProblem> ScalingProblems { get; }

    /// <summary>The scheduled commands that were missed, or that hang.</summary>
    IReadOnlyList<GroupProblem> ScheduleProblems { get; }

    /// <summary>The instances that run a scheduled command.</summary>
    IReadOnlyList<AllocationId> RunningCommands => [];

    /// <summary>Starts a group that has scaled to zero, and keeps it awake for half a minute.</summary>
    void KeepAwake(GroupNeed need);
}

public interface IUsageObserver
{
    /// <summary>Called for one round after the other, outside of actors.</summary>
    void Observe(UsageRound round, RegionState state);
}
