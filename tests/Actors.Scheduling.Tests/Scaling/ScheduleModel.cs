using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Link;
using Actors.Operations.Schedules;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Scaling;

/// <summary>The leader and the instances of one scheduled command. Each time must get one run, fall into a run, or be reported.</summary>
internal sealed class ScheduleModel(Region region, ScheduleWatch watch)
{
    private static readonly TimeSpan ShortestHang = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Slack = TimeSpan.FromMinutes(1);

    private readonly HashSet<DateTimeOffset> _begun = [];
    private readonly HashSet<DateTimeOffset> _explained = [];
    private ScheduleWatch _watch = watch;
    private (AllocationId Allocation, DateTimeOffset Due, DateTimeOffset Ends)? _run;
    private DateTimeOffset? _availableSince;

    public TimeSpan NextRunLasts { get; set; }

    public bool IsNeeded => ScheduleRules.IsNeeded(_watch, region.Now);

    public void Play(List<Allocation> running)
    {
        var now = region.Now;
        _availableSince = running.Exists(allocation => !allocation.Canary) ? _availableSince ?? now : null;
        ContinueRun(running);
        if (_watch.Schedule.LatestDue(now - ScheduledCommand.LongestDelay, now) is { } due)
        {
            foreach (var allocation in running.Where(allocation => allocation.Id != _run?.Allocation)) Ask(allocation, due);
        }

        _watch = ScheduleRules.Advance(region.State, _watch, now);
        if (_watch.Missed is { } missed && _explained.Add(missed))
        {
            Assert.False(now - _availableSince > Slack, "A time was missed although an instance ran");
            Assert.NotEqual(0, region.Count());
        }

        if (_watch.Schedule.LatestDue(_watch.Since, now - ScheduledCommand.LongestDelay - Slack) is { } old) Assert.Contains(old, _explained);
    }

    private void ContinueRun(List<Allocation> running)
    {
        if (_run is not var (allocation, due, ends)) return;
        if (!running.Exists(other => other.Id == allocation))
        {
            // Its node says nothing more.
            Assert.NotEqual(0, region.Count());
            _run = null;
            return;
        }

        var isOver = region.Now >= ends;
        Send(allocation, isOver ? SchedulePhase.Ended : SchedulePhase.Running, due);
        if (_watch.Schedule.LatestDue(due, region.Now) is { } skipped) _explained.Add(skipped);
        if (isOver) _run = null;
        else Assert.Equal(region.Now - due >= ShortestHang, ScheduleRules.Hangs(_watch, ShortestHang, region.Now));
    }

    private void Ask(Allocation allocation, DateTimeOffset due)
    {
        var phase = allocation.TaskStates["main"].StartedAt < due ? SchedulePhase.Due : SchedulePhase.Overdue;
        if (Send(allocation.Id, phase, due) != ScheduleVerdict.Run) return;
        Assert.Null(_run);
        Assert.True(_begun.Add(due), "A time got two runs");
        _explained.Add(due);
        _run = (allocation.Id, due, region.Now + NextRunLasts);
        NextRunLasts = TimeSpan.Zero;
    }

    private ScheduleVerdict Send(AllocationId allocation, SchedulePhase phase, DateTimeOffset due)
    {
        (_watch, var verdict) = ScheduleRules.Answer(region.State, _watch, new ScheduleReport(allocation, phase, due, region.Now), region.Now);
        return verdict;
    }
}
