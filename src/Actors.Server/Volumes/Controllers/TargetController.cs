using Actors.Server.Leader.Controllers;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Server.Volumes.Controllers;

internal enum TargetWork
{
    Audit,
    RegionBackup,
}

/// <summary>Backs up the region, and compares the backups of volumes with the backup target.</summary>
internal sealed class TargetController(VolumeServices services, long term) : VolumeController<TargetWork>(services, term)
{
    private static readonly TimeSpan AuditInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    public override ControllerOptions Options { get; } = UsualOptions with { RetryDelay = RetryDelay, RunTimeout = OperationTimeout };

    public override string Describe(TargetWork work) => work == TargetWork.Audit ? "compare the backups with the target" : "back up the region";

    protected override IEnumerable<TargetWork> ListKeys(ReplicaUpdate update)
    {
        if (!Services.Region.HasBackupTarget) yield break;
        if (update.Changes is null) yield return TargetWork.Audit;
        if (Services.RegionBackup is not null) yield return TargetWork.RegionBackup;
    }

    protected override async Task<TimeSpan?> ReconcileAsync(RegionState state, TargetWork work, CancellationToken cancellationToken)
    {
        if (work == TargetWork.Audit) return await AuditAsync(state, cancellationToken).ConfigureAwait(false);
        if (Services.RegionBackup!.IsDue(state, Now)) await Services.RegionBackup.RunAsync(Term, cancellationToken).ConfigureAwait(false);
        return PollInterval;
    }

    private async Task<TimeSpan> AuditAsync(RegionState state, CancellationToken cancellationToken)
    {
        using var deadline = new CallDeadline(TransferTimeout, Services.Time, cancellationToken);
        await Services.Audit.RunAsync(state.Operator.HostVolumes.Values, deadline.Token).ConfigureAwait(false);
        var lacksBackups = Services.Region.State.Operator.HostVolumes.Values.Any(volume => BackupInventory.CountMissing(volume) > 0);
        return lacksBackups ? RetryDelay : AuditInterval;
    }
}
