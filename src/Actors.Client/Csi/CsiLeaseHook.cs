using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes;
using Actors.Contracts.Allocations;
using Actors.Drivers;

namespace Actors.Client.Csi;

/// <summary>Lets the only writer of a CSI volume run only while its <see cref="CsiLease"/> lasts, with or without an agent.</summary>
internal sealed class CsiLeaseHook : RunningHook, ITaskHook
{
    private const string Reason = "The servers have not confirmed within stop_on_client_after that this node may write to its CSI volume";
    private const string Unguarded = "The task has no cgroup of its own, so stop_on_client_after does not free its CSI volume when this node is lost";

    /// <summary>A task that is about to exit has no cgroup either.</summary>
    private const int GuardAttempts = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public override string Name => "csi_lease";

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (LeaseOf(start) is not { } lease) return;
        var mark = lease.FilePath + TaskFence.KillMarkSuffix;
        if (File.Exists(mark)) start.Control.Tell(TaskEventTypes.LeaseExpired, $"{Reason}, so the node killed the task");
        File.Delete(mark);
        if (lease.HasLapsed) start.Control.Tell(TaskEventTypes.WaitingForVolume, Reason);
        while (lease.HasLapsed)
        {
            // Nothing ends a poststop task that waits.
            if (start.Scope.IsGivenUp) throw new TaskHookException(TaskEventTypes.SetupFailure, Reason, recoverable: false);
            await Task.Delay(Interval, start.Client.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task) =>
        LeaseOf(start) is { } lease ? stop => GuardAsync(start, task, lease, stop) : null;

    private static CsiLease? LeaseOf(TaskStart start) =>
        start.Scope.Facts.CsiLease is { } lease && CsiLease.Covers(start.Scope, start.Origin.Task) ? lease : null;

    private static async Task GuardAsync(TaskStart start, IDriverTask task, CsiLease lease, CancellationToken stop)
    {
        TaskFence? fence = null;
        for (var attempts = 0; ; await Task.Delay(Interval, start.Client.Time, stop).ConfigureAwait(false))
        {
            if (!lease.IsBound) continue;
            if (fence is null)
            {
                fence = await TaskFence.FindAsync(task, start.Origin.Allocation.Id, stop).ConfigureAwait(false);
                fence?.GuardAlso(lease.FilePath);
            }

            if (lease.HasLapsed) break;
            if (fence is not null || ++attempts < GuardAttempts) continue;
            lease.Withdraw();
            start.Control.Tell(TaskEventTypes.HookFailed, Unguarded);
            return;
        }

        start.Control.Restart(Reason);
        fence?.Kill();
    }
}
