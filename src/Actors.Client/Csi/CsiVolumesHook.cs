using Actors.AkkaSupport;
using Actors.Client.Allocations.Hooks;

namespace Actors.Client.Csi;

/// <summary>Mounts the group's CSI volumes before its first task, keeps their lease, and releases them after its last task.</summary>
internal sealed class CsiVolumesHook : IAllocationHook
{
    private static readonly TimeSpan LeaseInterval = TimeSpan.FromSeconds(1);

    /// <summary>An agent that removes everything stops the plugins next.</summary>
    private static readonly TimeSpan ReleaseWait = TimeSpan.FromSeconds(5);

    private CancellationTokenSource? _renewing;

    public string Name => "CSI volumes";

    public async Task PrerunAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        var wanted = AllocationMounts.WantedBy(scope);
        if (wanted.Count == 0) return;
        var lease = scope.Facts.CsiLease = wanted.Exists(CsiLease.Covers) ? new CsiLease(scope) : null;

        // Tasks that may be running are found without any wait. Each start of one looks at the mounts again.
        if (!scope.Facts.HasTasks)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, scope.Unwanted);
            either.Token.ThrowIfCancellationRequested();
            await new AllocationMounts(scope).MountAllAsync(scope.Waits, either.Token).ConfigureAwait(false);
            if (lease is not null) await lease.RenewIfDueAsync(either.Token).ConfigureAwait(false);
        }

        if (lease is null) return;
        _renewing = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var purpose = $"renew the CSI volumes of allocation {scope.Allocation.Id}";
        _ = BackgroundLoop.Repeat(lease.RenewIfDueAsync, purpose, LeaseInterval, scope.Client.Time, scope.Client.Log, _renewing.Token);
    }

    // A plugin that hangs must not keep the allocation's ports and cores.
    public Task PostrunAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        _renewing?.Cancel();
        _ = scope.Client.Csi.Mounter.ReleaseAsync(scope.Allocation.Id);
        return scope.Client.Csi.Plugins.ForgetAsync(scope.Allocation.Id);
    }

    public async Task DestroyAsync(AllocationScope scope, CancellationToken cancellationToken)
    {
        var released = scope.Client.Csi.Mounter.ReleaseAsync(scope.Allocation.Id);
        await released.WaitAsync(ReleaseWait, scope.Client.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
