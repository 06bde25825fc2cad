using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;

namespace Actors.Client.Tasks;

/// <summary>How a task's state changes with what happens to it.</summary>
internal static class TaskStates
{
    /// <summary>Why an allocation that used up its <c>max_run_duration</c> is complete.</summary>
    public const string OutOfTime = Contracts.Jobs.StepOrder.OutOfTime;

    /// <summary>The state with one more event; the oldest events go.</summary>
    public static TaskState With(this TaskState state, TaskEvent happened) => state with
    {
        Events = Trim(Append(state.Events, happened)),
        Failed = state.Failed || happened.FailsTask,
    };

    /// <summary>It runs.</summary>
    public static TaskState Started(this TaskState state, TaskEvent happened) => state.With(happened) with
    {
        State = TaskRunState.Running,
        StartedAt = happened.At,
    };

    /// <summary>It will be started again.</summary>
    public static TaskState Restarting(this TaskState state, TaskEvent happened) => state.With(happened) with
    {
        State = TaskRunState.Pending,
        Restarts = state.Restarts + 1,
        LastRestart = happened.At,
    };

    /// <summary>It ended, and begins anew.</summary>
    public static TaskState Revived(this TaskState state, TaskEvent happened) => state.With(happened) with
    {
        State = TaskRunState.Pending,
        Failed = false,
        Restarts = state.Restarts + 1,
        LastRestart = happened.At,
        StartedAt = null,
        FinishedAt = null,
    };

    /// <summary>It ended for good.</summary>
    public static TaskState Ended(this TaskState state, bool failed, DateTimeOffset at) => state with
    {
        State = TaskRunState.Dead,
        Failed = state.Failed || failed,
        FinishedAt = at,
    };

    /// <summary>What an allocation is when its tasks are in these states: Nomad's rule (one that failed decides, then one that runs, then one that waits).</summary>
    public static AllocationClientStatus ClientStatus(IReadOnlyCollection<TaskState> states)
    {
        if (states.Any(s => s is { State: TaskRunState.Dead, Failed: true })) return AllocationClientStatus.Failed;
        if (states.Any(s => s.State == TaskRunState.Running)) return AllocationClientStatus.Running;
        return states.Count == 0 || states.Any(s => s.State == TaskRunState.Pending) ? AllocationClientStatus.Pending : AllocationClientStatus.Complete;
    }

    /// <summary>Why an allocation is what it is, for people.</summary>
    public static string Describe(AllocationClientStatus status) => status switch
    {
        AllocationClientStatus.Failed => "Failed tasks",
        AllocationClientStatus.Running => "Tasks are running",
        AllocationClientStatus.Pending => "No tasks have started",
        _ => "All tasks have completed",
    };

    private static bool DescribesRun(TaskEvent report) => report.Type is UnsavedFiles.EventType or TaskEvent.VariablesRolledBack;

    // A report of unsaved files holds until the next report or the next container. An empty one only withdraws the last.
    private static List<TaskEvent> Append(IReadOnlyList<TaskEvent> events, TaskEvent happened)
    {
        if (happened.Type == TaskEventTypes.Started) return [.. events.Where(earlier => !DescribesRun(earlier)), happened];
        if (happened.Type != UnsavedFiles.EventType) return [.. events, happened];
        var others = events.Where(earlier => earlier.Type != UnsavedFiles.EventType);
        return happened.Details?.Count == 0 ? [.. others] : [.. others, happened];
    }

    // The region knows the last result of a scheduled command only from its event, so the events of a few restarts must not displace that.
    private static List<TaskEvent> Trim(List<TaskEvent> events)
    {
        if (events.Count <= TaskEvent.MaxPerTask) return events;
        var results = Enumerable.Reverse(events).Where(report => report.Type == ScheduledCommand.EventType)
            .DistinctBy(report => report.Details?.GetValueOrDefault(ScheduledCommand.NameDetail))
            .OrderByDescending(report => report.Details?.GetValueOrDefault(ScheduledCommand.FailedDetail) == "true")
            .Take(TaskEvent.MaxPerTask / 2).ToList();
        while (events.Count > TaskEvent.MaxPerTask)
            events.RemoveAt(events.FindIndex(other => !results.Contains(other) && !DescribesRun(other)));
        return events;
    }
}
