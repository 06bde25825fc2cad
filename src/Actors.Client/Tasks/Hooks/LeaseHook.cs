using Actors.Client.Volumes;
using Actors.Client.Volumes.Mirrors;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Lets a task run on volumes with a standby of files only while their <see cref="WriterLease"/> lasts.</summary>
internal sealed class LeaseHook : RunningHook, ITaskHook
{
    private const string Reason = "Its volume may have failed over, so the task waits until the standby or the servers confirm that this node is the primary";
    private const string StopReason = "The lease of its volume has ended, so the node stopped the task to prevent a second writer";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    public override string Name => "lease";

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        var leases = LeasesOf(start);
        var killed = leases.FindAll(lease => lease.TakeKillMark());
        if (killed.Count > 0) start.Control.Tell(TaskEventTypes.LeaseExpired, StopReason);
        if (leases.Exists(lease => lease.HasLapsed)) start.Control.Tell(TaskEventTypes.WaitingForVolume, Reason);
        while (leases.Exists(lease => lease.HasLapsed)) await Task.Delay(Interval, start.Client.Time, cancellationToken).ConfigureAwait(false);
    }

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task) =>
        WorkOnEach(start, LeasesOf(start), (lease, stop) => GuardAsync(start, task, lease, stop));

    private static List<WriterLease> LeasesOf(TaskStart start) =>
    [
        .. from name in start.Origin.Group.VolumesWrittenBy(start.Origin.Allocation.NameIndex)
           let volume = start.Client.Volumes.Shown.GetValueOrDefault(name)
           where volume is { Id: not null }
           select start.Client.Volumes.Directories.LeaseOf(volume.Id!, volume.Generation),
    ];

    private static async Task GuardAsync(TaskStart start, IDriverTask task, WriterLease lease, CancellationToken stop)
    {
        await lease.Bound.WaitAsync(stop).ConfigureAwait(false);
        var endedWithMachine = start.Origin.Scope.Facts.Rebooted && lease.HasLapsed;
        TaskFence? fence = null;
        try
        {
            for (; !lease.HasLapsed; await Task.Delay(Interval, start.Client.Time, stop).ConfigureAwait(false))
                fence ??= await StartGuardAsync().ConfigureAwait(false);
            if (!endedWithMachine) start.Control.Tell(TaskEventTypes.LeaseExpired, StopReason);
            start.Control.Restart(Reason);
            (fence ?? await StartGuardAsync().ConfigureAwait(false))?.Kill();
        }
        finally
        {
            lease.Guarded.TryRemove(task, out _);
        }

        async Task<TaskFence?> StartGuardAsync()
        {
            if (await TaskFence.FindAsync(task, start.Origin.Allocation.Id, stop).ConfigureAwait(false) is not { } found) return null;
            found.Guard(lease.FilePath);
            lease.Guarded[task] = found;
            lease.RecordUsers();
            return found;
        }
    }
}
