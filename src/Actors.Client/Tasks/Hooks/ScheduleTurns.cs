using Actors.Contracts.Jobs;
using Actors.Contracts.Link;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Asks the leader whether this instance runs a scheduled command. Without an answer, the first instance does.</summary>
internal sealed class ScheduleTurns(TaskStart start, string name)
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time = start.Client.Time;

    // Each allocation of a system job is the first of its node.
    private bool HasTurns => start.Origin.Job.Type == JobTypes.Service;

    // During an update, two allocations have the first index.
    private bool IsFirst => (start.Scope.Facts.Updated ?? start.Origin.Allocation) is { NameIndex: 0, Canary: false, ServerTerminal: false };

    /// <param name="isOverdue">The task has started after the time.</param>
    /// <param name="following">The next time, which replaces this one; null: there is none.</param>
    /// <returns>Whether this instance runs the command.</returns>
    public async Task<bool> TakeAsync(DateTimeOffset due, bool isOverdue, DateTimeOffset? following, CancellationToken stop)
    {
        if (!HasTurns) return IsFirst && !isOverdue;
        while (true)
        {
            var verdict = await SendAsync(isOverdue ? SchedulePhase.Overdue : SchedulePhase.Due, due, stop).ConfigureAwait(false);
            if (verdict == ScheduleVerdict.Run || (verdict == ScheduleVerdict.Unknown && IsFirst && !isOverdue)) return true;
            var retry = _time.GetUtcNow() + AskAgain;
            if (verdict == ScheduleVerdict.Skip || retry >= following || retry - due > ScheduledCommand.LongestDelay) return false;

            // Another instance may have got the turn by the time at which the servers stop answering.
            isOverdue |= verdict == ScheduleVerdict.Wait;
            await Task.Delay(AskAgain, _time, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Keeps the turn, and the service awake, until a run has ended.</summary>
    public async Task<string> HoldAsync(DateTimeOffset due, Task<string> run, CancellationToken stop)
    {
        if (HasTurns) start.StartLoop(() => ReportAsync(due, run, stop), $"report schedule {name}", stop);
        return await run.ConfigureAwait(false);
    }

    private async Task ReportAsync(DateTimeOffset due, Task run, CancellationToken stop)
    {
        while (await Task.WhenAny(run, Task.Delay(ScheduledCommand.HeartbeatInterval, _time, stop)).ConfigureAwait(false) != run)
            await SendAsync(SchedulePhase.Running, due, stop).ConfigureAwait(false);
        await SendAsync(SchedulePhase.Ended, due, stop).ConfigureAwait(false);
    }

    private async Task<ScheduleVerdict> SendAsync(SchedulePhase phase, DateTimeOffset due, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        var query = new ScheduleQuery
        {
            AllocId = start.Origin.Allocation.Id.ToString(),
            Task = start.Origin.Task.Name,
            Name = name,
            Phase = (int)phase,
            DueUnixMs = due.ToUnixTimeMilliseconds(),
            NowUnixMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        var (answer, _) = await start.Client.Variables
            .AskAsync((link, node, secret, call) => link.TakeScheduleTurnAsync(new ScheduleQuery(query) { NodeId = node, SecretId = secret }, call), stop)
            .ConfigureAwait(false);
        return answer is null ? ScheduleVerdict.Unknown : (ScheduleVerdict)answer.Verdict;
    }
}
