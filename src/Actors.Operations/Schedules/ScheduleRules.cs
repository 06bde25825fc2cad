using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Periodic;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Schedules;

/// <summary>A scheduled command of a task.</summary>
public sealed record ScheduleId(JobId Job, string Group, string Task, string Name);

/// <param name="SeenAt">When its node last said that it goes on.</param>
public sealed record ScheduledRun(AllocationId Allocation, DateTimeOffset Due, DateTimeOffset SeenAt);

/// <summary>What an instance says about a time of the schedule.</summary>
/// <param name="SentAt">By the clock of its node.</param>
public sealed record ScheduleReport(AllocationId Allocation, SchedulePhase Phase, DateTimeOffset Due, DateTimeOffset SentAt);

/// <summary>What a leader knows of a scheduled command.</summary>
/// <param name="Since">It knows nothing about earlier times.</param>
public sealed record ScheduleWatch(ScheduleId Id, PeriodicSchedule Schedule, DateTimeOffset Since)
{
    /// <summary>Each time up to here has had a run, fell into one, or was missed.</summary>
    public DateTimeOffset Handled { get; init; } = Since;

    public ScheduledRun? Run { get; init; }

    /// <summary>The last time without a run, until a later one has begun in its turn.</summary>
    public DateTimeOffset? Missed { get; init; }
}

/// <summary>Gives each time of a scheduled command to one instance, and notices the times that none takes.</summary>
public static class ScheduleRules
{
    private static readonly TimeSpan Lease = ScheduledCommand.HeartbeatInterval * 3;

    /// <summary>A sleeping service gets so long to start.</summary>
    private static readonly TimeSpan WakeAhead = TimeSpan.FromSeconds(20);

    /// <summary>The commands that a job expects to run. A group that a person has scaled to zero has none.</summary>
    public static IEnumerable<(ScheduleId Id, ScheduledCommand Command)> Of(JobState job) =>
        from @group in job.Job is { Type: JobTypes.Service, Stop: not true } ? job.Job.TaskGroups : []
        where @group.Count != 0 || ScaledCounts.MaySleep(@group)
        from task in @group.Tasks
        from named in ScheduledCommand.Of(task)
        select (new ScheduleId(job.Id, @group.Name, task.Name, named.Name), named.Command);

    /// <summary>Takes the passing of time into account.</summary>
    public static ScheduleWatch Advance(RegionState state, ScheduleWatch watch, DateTimeOffset now)
    {
        if (watch.Run is { } run)
        {
            if (now - run.SeenAt < Lease) return watch;
            watch = End(watch, run.SeenAt);
        }

        return watch.Schedule.LatestDue(watch.Handled, now - ScheduledCommand.LongestDelay) is { } missed
            ? watch with { Handled = missed, Missed = missed }
            : watch;
    }

    public static (ScheduleWatch Watch, ScheduleVerdict Verdict) Answer(RegionState state, ScheduleWatch watch, ScheduleReport report, DateTimeOffset now)
    {
        var run = new ScheduledRun(report.Allocation, report.Due, now);
        var isOwn = watch.Run?.Allocation == report.Allocation;
        if (report.Phase is SchedulePhase.Running or SchedulePhase.Ended)
        {
            // Reports may overtake each other.
            if (watch.Run is { } other ? !isOwn || other.Due > report.Due : report.Due < watch.Handled && watch.Handled > watch.Since)
                return (watch, ScheduleVerdict.Skip);
            return (report.Phase == SchedulePhase.Ended ? End(watch, report.SentAt) : watch with { Run = run }, ScheduleVerdict.Run);
        }

        var verdict = isOwn && watch.Run!.Due == report.Due ? ScheduleVerdict.Run : Decide(state, watch, report, isOwn);
        if (verdict != ScheduleVerdict.Run || watch.Run?.Due == report.Due) return (watch, verdict);
        var passedOver = isOwn ? null : watch.Schedule.LatestDue(watch.Handled, report.Due.AddTicks(-1));
        return (watch with { Run = run, Handled = Later(watch.Handled, report.Due), Missed = passedOver }, verdict);
    }

    /// <summary>Whether its group must have an instance now.</summary>
    public static bool IsNeeded(ScheduleWatch watch, DateTimeOffset now) => watch.Run is not null || watch.Schedule.Next(watch.Handled) <= now + WakeAhead;

    /// <summary>Whether a run keeps later ones from beginning.</summary>
    /// <param name="shortest">A command that is due every minute may take longer now and then.</param>
    public static bool Hangs(ScheduleWatch watch, TimeSpan shortest, DateTimeOffset now) =>
        watch.Run is { } run && now - run.Due >= shortest && watch.Schedule.Next(run.Due) <= now;

    private static ScheduleVerdict Decide(RegionState state, ScheduleWatch watch, ScheduleReport report, bool endsOwnRun)
    {
        var candidates = CandidatesOf(state, watch.Id).ToList();
        var runner = candidates.OrderBy(candidate => !candidate.Serves())
            .ThenBy(candidate => candidate.NameIndex).ThenByDescending(candidate => candidate.CreateIndex).FirstOrDefault();
        var isRunner = runner?.Id == report.Allocation;
        if (report.Due <= watch.Since)
        {
            // An earlier leader may have given the turn, and without any leader the first instance takes it.
            var isOpen = report.Phase == SchedulePhase.Due && watch is { Run: null } && watch.Handled == watch.Since;
            var mayHaveRun = candidates.Exists(candidate => candidate.NameIndex == 0 && candidate.Id != report.Allocation);
            return isOpen && isRunner && !mayHaveRun ? ScheduleVerdict.Run : ScheduleVerdict.Skip;
        }

        if (report.Due <= watch.Handled) return ScheduleVerdict.Skip;
        return isRunner && (watch.Run is null || endsOwnRun) ? ScheduleVerdict.Run : ScheduleVerdict.Wait;
    }

    private static IEnumerable<Allocation> CandidatesOf(RegionState state, ScheduleId id) => state.AllocationsOfJob(id.Job).Where(allocation =>
        allocation is { Terminal: false, Canary: false } && allocation.TaskGroup == id.Group
        && allocation.TaskStates.GetValueOrDefault(id.Task)?.State == TaskRunState.Running
        && state.FindNode(allocation.NodeId) is { Status: NodeStatus.Ready or NodeStatus.Initializing });

    private static ScheduleWatch End(ScheduleWatch watch, DateTimeOffset at) => watch with { Run = null, Handled = Later(watch.Handled, at) };

    private static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;
}
