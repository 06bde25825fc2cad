using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.Operations.Releases;
using Actors.Operations.Volumes;
using Actors.Server.Ingress;
using Actors.Server.Variables;
using Actors.Server.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Releases;

/// <summary>
/// Takes the next step of an undo. The volumes change only while the job is stopped, and it starts only with the version that belongs to them.
/// Each step looks at what is done already, so a leader that dies leaves nothing that its successor cannot finish.
/// </summary>
internal sealed class UndoRun(
    IRegion region, RegionRecords records, ReleaseRecords releases, VolumeRecords volumes, DateTimeOffset now, CancellationToken cancellationToken)
{
    /// <summary>The stop is a further version, which could push the target out of the job's history. Versions with a tag stay.</summary>
    private const string TargetTag = "undo-target";

    /// <summary>How long restores that fail are begun again. A node needs minutes to return after a reboot.</summary>
    private static readonly TimeSpan RepeatFor = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RepeatAfter = TimeSpan.FromSeconds(5);

    private RegionState _state = null!;
    private JobState _job = null!;

    public async Task<ReleaseRecord> ContinueAsync(ReleaseRecord record)
    {
        // A server that only believes that it leads must not act on what it knew.
        _state = await region.Replica.ReadConsistentAsync(cancellationToken).ConfigureAwait(false);
        var order = record.Undo!;
        if (_state.FindJob(record.Job) is not { } job || records.Find(_state, ReleaseRecords.KeyOf(record.Job))?.Undo?.Step != order.Step) return record;
        _job = job;
        var next = await (order.Step switch
        {
            UndoStep.Staging => StageAsync(order),
            UndoStep.Switching => SwitchAsync(order),
            UndoStep.Registering => RegisterAsync(order),
            _ => FinishAsync(order),
        }).ConfigureAwait(false);
        var isRegistered = order.Step == UndoStep.Registering && next.Step == UndoStep.Starting;
        return record with { Undo = next, Releases = isRegistered ? [.. record.Releases.Select(release => Undone(release, order))] : record.Releases };
    }

    private static JobRelease Undone(JobRelease release, UndoOrder order) => release with
    {
        IsUndone = release.IsUndone || release.Version == order.Release,
        Data = order.Data != DataChoice.None && release.Version >= order.DataRelease && release.Data != DataChoice.Return ? order.Data : release.Data,
    };

    private static UndoOrder Fail(UndoOrder order, string problem) => order with { Step = UndoStep.Failed, Problem = problem, Secrets = [] };

    private UndoOrder Enter(UndoOrder order, UndoStep step) => order with { Step = step, StepAt = now, Problem = null };

    private async Task<UndoOrder> StageAsync(UndoOrder order)
    {
        if (_job.FindVersion(order.From) is not { } from || !JobDecisions.IsSameRelease(from, _job.Job))
            return await GiveUpAsync(order, "Somebody has changed the job meanwhile").ConfigureAwait(false);
        if (_job.FindVersion(order.Target) is not { } target)
            return await GiveUpAsync(order, $"The region does not have version {order.Target} any more").ConfigureAwait(false);
        if (target.VersionTag is null)
            await SendAsync(new TagJobVersion(records.NewCommand(), _job.Id, order.Target, TargetTag, "An undo returns to it")).ConfigureAwait(false);
        if (order.Restores.All(restore => OperationOf(restore) is { IsStaged: true }))
        {
            var hasPage = records.Find(_state, JobMaintenance.KeyOf(_job.Id))?.JobCreateIndex == _job.Job.CreateIndex;
            return Enter(order, UndoStep.Switching) with { OwnsMaintenance = !hasPage };
        }

        return await BeginRestoresAsync(order).ConfigureAwait(false);
    }

    private async Task<UndoOrder> SwitchAsync(UndoOrder order)
    {
        if (_job.Job.Stop != true)
        {
            if (order.OwnsMaintenance)
            {
                var maintenance = new JobMaintenance(_job.Job.CreateIndex, new MaintenancePage("", []));
                await records.ChangeAsync(JobMaintenance.KeyOf(_job.Id), _ => maintenance, cancellationToken).ConfigureAwait(false);
            }

            await SendAsync(new DeregisterJob(records.NewCommand(), _job.Id, Purge: false)).ConfigureAwait(false);
            return order;
        }

        if (order.Restores.All(IsRestored)) return Enter(order, UndoStep.Registering);
        await ChangeOperationsAsync(order, (volume, operation) => operation.IsHeld ? volume.With(operation with { IsHeld = false }) : null)
            .ConfigureAwait(false);
        return await BeginRestoresAsync(order).ConfigureAwait(false);
    }

    private async Task<UndoOrder> RegisterAsync(UndoOrder order)
    {
        if (_job.FindVersion(order.Target) is not { } target)
            return Fail(order, $"The region does not have version {order.Target} any more. Deploy it again");
        foreach (var values in order.Secrets)
            await releases.WriteSecretsAsync(_job.Id, values, cancellationToken).ConfigureAwait(false);

        // Otherwise auto_revert could bring the release back, and with it its migrations.
        foreach (var version in _job.Versions.Where(version => version.Version >= order.Release && version.Stable == true))
        {
            if (!JobDecisions.IsSameRelease(version, target))
                await SendAsync(new SetJobStability(records.NewCommand(), _job.Id, version.Version, Stable: false)).ConfigureAwait(false);
        }

        if (_job.Job.Stop == true || !JobDecisions.IsSameRelease(_job.Job, target))
            await SendAsync(new RevertJob(records.NewCommand(), _job.Id, order.Target, _job.Job.Version)).ConfigureAwait(false);
        return Enter(order, UndoStep.Starting) with { Secrets = [] };
    }

    private async Task<UndoOrder> FinishAsync(UndoOrder order)
    {
        var deployment = _state.LatestDeployment(_job.Id);
        var isScheduling = _state.EvaluationsOfJob(_job.Id).Any(evaluation => evaluation is { Status: EvaluationStatus.Pending, WaitUntil: null });
        if (isScheduling || deployment is { Active: true }) return order;
        await CleanUpAsync(order).ConfigureAwait(false);
        return deployment is { Status: DeploymentStatus.Failed } && deployment.ModifyTime >= order.StepAt
            ? Fail(order, $"Version {order.Target} is back, but did not become healthy. {deployment.StatusDetails}")
            : Enter(order, UndoStep.Done);
    }

    // Once a volume has changed, there is no way but forward.
    private async Task<UndoOrder> BeginRestoresAsync(UndoOrder order)
    {
        string? problem = null;
        foreach (var restore in order.Restores.Where(restore => !IsRestored(restore) && OperationOf(restore) is null))
            problem ??= await BeginRestoreAsync(order, restore).ConfigureAwait(false);
        if (problem is null) return order;
        var isOpen = order.Step == UndoStep.Staging || order.Restores.All(restore => !IsRestored(restore) && OperationOf(restore) is null);
        return isOpen && now - order.StepAt > RepeatFor ? await GiveUpAsync(order, problem).ConfigureAwait(false) : order with { Problem = problem };
    }

    /// <returns>Why it was not begun; null: it was.</returns>
    private async Task<string?> BeginRestoreAsync(UndoOrder order, DataRestore restore)
    {
        if (VolumeOf(restore) is not { } volume) return $"Volume {restore.Mark.Volume} was deleted";

        // Somebody has restored it, or the region's state was restored from the time of this undo.
        if (volume.Generation != restore.Generation) return $"Volume {volume.Name} has got other data meanwhile";
        if (volume.Last(VolumeOperationKind.Restore) is { Problem: { } failure } last && last.EndedAt >= order.At)
        {
            var isOver = now - order.StepAt > RepeatFor && !order.Restores.Any(other => IsRestored(other) || OperationOf(other) is not null);
            if (isOver || now - last.EndedAt < RepeatAfter) return $"Cannot restore volume {volume.Name}. {failure}";
        }

        var wish = new VolumeOrder(VolumeOperationKind.Restore) { At = restore.Mark.BackupId, IsAlone = true };
        var (planned, problem) = wish.Plan(_state, volume, Guid.NewGuid(), now);
        if (planned.Count == 0) return problem;
        var held = planned[0].With(planned[0].Data!.Operation! with { IsHeld = true });
        await volumes.ChangeAsync(_ => [held], cancellationToken).ConfigureAwait(false);
        return null;
    }

    // The data is as it was, so the job runs as it did.
    private async Task<UndoOrder> GiveUpAsync(UndoOrder order, string problem)
    {
        await ChangeOperationsAsync(order, (volume, _) => volume.End("The undo was given up", now)).ConfigureAwait(false);
        if (order.Step == UndoStep.Switching && _job.Job.Stop == true)
        {
            var running = _job.Versions.First(version => version.Stop != true);
            await SendAsync(new RevertJob(records.NewCommand(), _job.Id, running.Version, _job.Job.Version)).ConfigureAwait(false);
        }

        await CleanUpAsync(order).ConfigureAwait(false);
        return Fail(order, $"{problem}. Code and data are as before");
    }

    private async Task CleanUpAsync(UndoOrder order)
    {
        if (order.OwnsMaintenance)
            await records.DeleteAsync(JobMaintenance.KeyOf(_job.Id), cancellationToken).ConfigureAwait(false);
        if (_job.Versions.Any(version => version.VersionTag?.Name == TargetTag))
            await SendAsync(new UntagJobVersion(records.NewCommand(), _job.Id, TargetTag)).ConfigureAwait(false);
    }

    private HostVolume? VolumeOf(DataRestore restore) => _state.Operator.HostVolumes.GetValueOrDefault(restore.Mark.VolumeId);

    private VolumeOperation? OperationOf(DataRestore restore) => OperationOf(VolumeOf(restore), restore);

    private static VolumeOperation? OperationOf(HostVolume? volume, DataRestore restore) =>
        volume?.Data?.Operation is { Kind: VolumeOperationKind.Restore } operation && operation.Backup?.Id == restore.Mark.BackupId ? operation : null;

    private bool IsRestored(DataRestore restore) => VolumeOf(restore)?.Last(VolumeOperationKind.Restore) is { Problem: null } ended
        && ended.Backup?.Id == restore.Mark.BackupId && ended.Generation > restore.Generation;

    /// <param name="change">The changed volume; null: it stays as it is.</param>
    private Task ChangeOperationsAsync(UndoOrder order, Func<HostVolume, VolumeOperation, HostVolume?> change) => volumes.ChangeAsync(
        state =>
            from restore in order.Restores
            let volume = state.Operator.HostVolumes.GetValueOrDefault(restore.Mark.VolumeId)
            let operation = OperationOf(volume, restore)
            let changed = operation is null ? null : change(volume, operation)
            where changed is not null
            select changed,
        cancellationToken);

    private async Task SendAsync(IJobCommand command)
    {
        if (await region.SendAsync(command, cancellationToken).ConfigureAwait(false) is CommandRefused refused)
            throw new RegionUnavailableException($"Job {_job.Id}: {refused.Message}");
    }
}
