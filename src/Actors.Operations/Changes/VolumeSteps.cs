using System.Text.Json.Serialization;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Operations.Releases;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Changes;

/// <summary>A volume that a change gives the files of a backup.</summary>
/// <param name="Generation">That of the volume before.</param>
/// <param name="BackupId">Null for the backup that the change makes itself.</param>
/// <param name="SourceId">The volume that has the backup; null for the same one.</param>
public sealed record PlannedRestore(string VolumeId, string Name, long Generation, string? BackupId, string? SourceId = null)
{
    /// <inheritdoc cref="VolumeOrder.Point"/>
    public RestorePoint? Point { get; init; }

    /// <inheritdoc cref="VolumeOrder.CopyGeneration"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? CopyGeneration { get; init; }
}

/// <summary>The backups and restores of changes. A method that returns a step returns null when its work is complete.</summary>
public static class VolumeSteps
{
    internal const int BackupAttempts = 3;

    /// <summary>How long an operation that cannot be done is tried again. A node needs minutes to return after a reboot.</summary>
    private static readonly TimeSpan RetryFor = TimeSpan.FromMinutes(5);

    internal static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    /// <summary>The volumes on which a change has an operation, with that one ended.</summary>
    public static IReadOnlyList<HostVolume> EndOperations(RegionState state, string changeId, DateTimeOffset now) =>
    [
        .. state.Operator.HostVolumes.Values.Where(volume => volume.Data?.Operation?.ChangeId == changeId).Select(volume => Withdraw(volume, now)),
    ];

    internal static VolumeBackup? BackupFor(this HostVolume volume, AppChange change) =>
        volume.Data?.Backups.FirstOrDefault(backup => backup.ChangeId == change.Id);

    internal static VolumeOperation? OperationFor(this HostVolume volume, AppChange change) =>
        volume.Data?.Operation?.ChangeId == change.Id ? volume.Data.Operation : null;

    /// <summary>Plans an operation as if running backups and verifications had ended, because a change waits for those.</summary>
    internal static (IReadOnlyList<HostVolume> Volumes, string Problem) Rehearse(VolumeOrder order, RegionState state, HostVolume volume, DateTimeOffset now)
    {
        var awaited = state.WithCompanions(volume)
            .Where(member => VolumePrecedence.Decide(member.Data?.Operation, order.Kind, Requester.Change) == Precedence.Wait);
        var free = state.Assuming(awaited.Select(member => member.WithoutOperation()), now);
        return order.Plan(free, free.FindVolume(volume.Id)!, Guid.Empty, now);
    }

    internal static string? WhyNoBackup(RegionState state, IEnumerable<HostVolume> volumes, DateTimeOffset now) => (
        from volume in volumes
        let trial = Rehearse(new VolumeOrder(VolumeOperationKind.Backup), state, volume, now)
        where trial.Volumes.Count == 0
        select $"Cannot back up volume {volume.Name}. {trial.Problem}").FirstOrDefault();

    /// <summary>Backs up one volume after the other. A backup that is running may have begun long ago, so it does not count.</summary>
    internal static NextStep? BackUp(ChangeFacts facts, IEnumerable<string> volumeIds)
    {
        foreach (var id in volumeIds)
        {
            if (facts.State.FindVolume(id) is not { } volume) return facts.Abort("A volume was deleted before its backup");
            if (volume.OperationFor(facts.Change) is not null) return facts.Wait();
            if (DataMark.Find(volume, facts.Change.Id) is null) return BeginBackup(facts, volume);
        }

        return null;
    }

    /// <summary>Lets the nodes fetch the backups. The volumes keep their files.</summary>
    internal static NextStep? Stage(ChangeFacts facts, IReadOnlyList<PlannedRestore> restores)
    {
        var isStaged = restores.All(restore => OperationOf(facts, restore)?.CurrentPhase() == VolumeOperationPhase.Staged);
        return isStaged ? null : BeginRestores(facts, restores, mayAbort: true);
    }

    /// <summary>Gives the volumes their staged files. Once one of them has changed, there is no way but forward.</summary>
    internal static NextStep? Switch(ChangeFacts facts, IReadOnlyList<PlannedRestore> restores)
    {
        if (restores.All(restore => IsRestored(facts, restore))) return null;
        var released = (
            from restore in restores
            let operation = OperationOf(facts, restore)
            where operation.AwaitsRelease()
            select facts.State.FindVolume(restore.VolumeId)!.With(operation!.Release())).ToList();
        if (released.Count > 0) return Store(facts, released);
        return BeginRestores(facts, restores, mayAbort: restores.All(restore => IsUntouched(facts, restore)));
    }

    /// <summary>The names of the volumes that have their new files; "" if none has.</summary>
    internal static string NameRestored(ChangeFacts facts, IEnumerable<PlannedRestore> restores) =>
        string.Join(" and ", restores.Where(restore => IsRestored(facts, restore)).Select(restore => restore.Name));

    internal static NextStep Store(ChangeFacts facts, IReadOnlyList<HostVolume> volumes) =>
        facts.Do(facts.Send(context => new ChangeVolumeData(context, [.. volumes])));

    internal static VolumeOrder OrderOf(RegionState state, PlannedRestore restore) => new(VolumeOperationKind.Restore)
    {
        At = restore.BackupId ?? "",
        Source = restore.SourceId is null ? null : state.FindVolume(restore.SourceId),
        Point = restore.Point,
        CopyGeneration = restore.CopyGeneration,
        IsAlone = true,
    };

    // A backup that nobody needs any more has not failed, and must raise no alert.
    private static HostVolume Withdraw(HostVolume volume, DateTimeOffset now) => volume.Data!.Operation!.Kind == VolumeOperationKind.Backup
        ? volume.WithoutOperation()
        : volume.EndAsCancelled(now);

    private static NextStep BeginBackup(ChangeFacts facts, HostVolume volume)
    {
        var failure = $"Cannot back up volume {volume.Name}";
        if (FindFailure(facts, volume, VolumeOperationKind.Backup) is { } failed)
        {
            if (failed.Failures >= BackupAttempts) return facts.Abort($"{failure}. {failed.Problem}");
            if (facts.Now - failed.EndedAt < RetryAfter) return facts.Wait($"{failure}. {failed.Problem}");
        }

        if (facts.State.WithCompanions(volume).Any(member => !member.Admits(VolumeOperationKind.Backup, Requester.Change))) return facts.Wait();
        var order = new VolumeOrder(VolumeOperationKind.Backup) { ChangeId = facts.Change.Id };
        var (planned, problem) = order.Plan(facts.State, volume, facts.NewId(), facts.Now);
        if (planned.Count > 0) return Store(facts, planned);
        return IsRetryOver(facts) ? facts.Abort($"{failure}. {problem}") : facts.Wait($"{failure}. {problem}");
    }

    private static NextStep BeginRestores(ChangeFacts facts, IReadOnlyList<PlannedRestore> restores, bool mayAbort)
    {
        if (restores.FirstOrDefault(restore => IsUntouched(facts, restore)) is not { } next) return facts.Wait();
        if (facts.State.FindVolume(next.VolumeId) is not { } volume) return Stall($"Volume {next.Name} was deleted", isFinal: true);
        if (facts.State.FindVolume(next.SourceId ?? next.VolumeId) is not { } source) return Stall($"The source of {next.Name} was deleted", isFinal: true);

        // Its standby has taken over, or the region's state was restored from the time of this change.
        if (volume.Generation != next.Generation) return Stall($"Volume {volume.Name} has moved or got other data meanwhile", isFinal: true);
        if (!volume.Admits(VolumeOperationKind.Restore, Requester.Change)) return facts.Wait();
        var isOver = mayAbort && IsRetryOver(facts);
        if (FindFailure(facts, volume, VolumeOperationKind.Restore) is { } failed && (isOver || facts.Now - failed.EndedAt < RetryAfter))
            return Stall($"Cannot restore volume {volume.Name}. {failed.Problem}", isOver);
        if ((next.BackupId ?? source.BackupFor(facts.Change)?.Id) is not { } backup) return Stall($"The backup of {source.Name} is gone", isFinal: true);

        var order = OrderOf(facts.State, next) with { At = backup, ChangeId = facts.Change.Id };
        var (planned, problem) = order.Plan(facts.State, volume, facts.NewId(), facts.Now);
        return planned.Count == 0 ? Stall(problem, isOver) : Store(facts, [planned[0].With(planned[0].Data!.Operation!.Hold())]);

        NextStep Stall(string reason, bool isFinal) => isFinal && mayAbort ? facts.Abort(reason) : facts.Wait(reason);
    }

    private static bool IsRetryOver(ChangeFacts facts) => facts.Now - facts.Change.PhaseAt > RetryFor;

    private static VolumeOperation? FindFailure(ChangeFacts facts, HostVolume volume, VolumeOperationKind kind) =>
        volume.Last(kind) is { Problem: not null } failed && failed.ChangeId == facts.Change.Id ? failed : null;

    private static VolumeOperation? OperationOf(ChangeFacts facts, PlannedRestore restore) =>
        facts.State.FindVolume(restore.VolumeId)?.OperationFor(facts.Change);

    private static bool IsUntouched(ChangeFacts facts, PlannedRestore restore) => !IsRestored(facts, restore) && OperationOf(facts, restore) is null;

    // The restores of an undo that an earlier release has begun name no change.
    private static bool IsRestored(ChangeFacts facts, PlannedRestore restore)
    {
        if (facts.State.FindVolume(restore.VolumeId)?.LastReplacement() is not { } ended) return false;
        if (ended.ChangeId == facts.Change.Id) return true;
        return ended.Backup is { } backup && restore.Point is null && backup.Id == restore.BackupId && ended.Generation > restore.Generation;
    }
}
