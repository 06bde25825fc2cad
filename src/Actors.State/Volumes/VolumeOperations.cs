using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;

namespace Actors.State.Volumes;

/// <summary>When an operation on a volume may begin, and what its steps do to the volume's record.</summary>
public static class VolumeOperations
{
    private const int MostRestarts = 5;

    public static string Word(this VolumeOperationKind kind) => kind switch
    {
        VolumeOperationKind.Verify => "verification",
        VolumeOperationKind.Open => "temporary restore",
        _ => kind.ToString().ToLowerInvariant(),
    };

    public static bool OnlyReads(this VolumeOperationKind kind) => kind is VolumeOperationKind.Backup or VolumeOperationKind.Verify or VolumeOperationKind.Open;

    public static VolumeOperation? Last(this HostVolume volume, VolumeOperationKind kind) => volume.Data?.Ended.FirstOrDefault(ended => ended.Kind == kind);

    /// <summary>The generation comes from the clock, so that no attempt finds the directory of an earlier one, even after the log was restored.</summary>
    public static VolumeOperation New(Guid id, VolumeOperationKind kind, IEnumerable<HostVolume> volumes, DateTimeOffset now) =>
        new(id.ToString("D"), kind, now) { Generation = Math.Max(now.ToUnixTimeMilliseconds(), volumes.Max(LatestGeneration) + 1) };

    /// <summary>The latest generation of which the region knows.</summary>
    public static long LatestGeneration(this HostVolume volume) => Math.Max(volume.Generation, volume.Data?.LaterGeneration ?? 0);

    /// <summary>The recovery of the region could not restore the volume yet, and tries again.</summary>
    public static bool AwaitsRecovery(this HostVolume volume) => volume.Last(VolumeOperationKind.Restore) is { IsAutomatic: true, Problem: not null };

    /// <summary>Afterwards, only a person restores the volume.</summary>
    public static HostVolume WithoutRecovery(this HostVolume volume) => volume.AwaitsRecovery()
        ? volume with { Data = volume.Data! with { Ended = volume.Data.Ended.Map(NotRepeated) } }
        : volume;

    /// <summary>The operation as the leader of a term runs it. What an earlier leader began starts again, in a directory of its own.</summary>
    /// <returns>Null: it must fail. Stopped groups would wait for a whole copy, and only the caller has the files of an import.</returns>
    public static VolumeOperation? TakeOver(VolumeOperation operation, long term, DateTimeOffset now)
    {
        var own = operation with { Term = term };
        var phase = operation.CurrentPhase();
        if (phase == VolumeOperationPhase.Queued) return own.Enter(VolumeOperationPhase.Copying);
        var isConverted = phase == VolumeOperationPhase.Staged && operation.Kind == VolumeOperationKind.Upgrade;
        if (isConverted || phase == VolumeOperationPhase.Promoting) return own;
        if (phase == VolumeOperationPhase.Stopping || operation.Kind == VolumeOperationKind.Import || operation.Failures >= MostRestarts) return null;
        return own.Enter(VolumeOperationPhase.Copying) with
        {
            StartedAt = now,
            Generation = Math.Max(now.ToUnixTimeMilliseconds(), operation.Generation + 1),
            ExpectedPause = null,
            CopyGeneration = operation.IsSwitchover() ? null : operation.CopyGeneration,
            Failures = operation.Failures + 1,
        };
    }

    /// <returns>The volumes of the running operation, with that cancelled; or none, and why it cannot be cancelled.</returns>
    public static (IReadOnlyList<HostVolume> Volumes, string Problem) Cancel(RegionState region, HostVolume volume, DateTimeOffset now)
    {
        if (volume.Data?.Operation is not { } operation) return ([], $"Nothing is being done with volume {volume.Name}");
        if (UpgradeRules.IsRegistered(region, volume)) return ([], $"The job of volume {volume.Name} has the new image already");
        if (operation.Phase == VolumeOperationPhase.Promoting) return ([], $"The switchover of volume {volume.Name} is already promoting its standby");
        var members = region.Operator.HostVolumes.Values.Where(member => member.Data?.Operation?.Id == operation.Id);
        return ([.. members.Select(member => member.EndAsCancelled(now).WithoutRecovery())], "");
    }

    /// <summary>Why a node cannot work on the data of volumes, or null if it can.</summary>
    public static string? WhyUnsupported(Node node) => NodeKeys.TransfersVolumes.Read(node.Attributes)
        ? null
        : $"Node {node.Name} cannot back up, restore or move volumes, because that needs Linux";

    /// <summary>Why an operation cannot be carried out; null: it can.</summary>
    public static string? Obstacle(RegionState region, HostVolume volume, VolumeOperation operation)
    {
        var (kind, name, nodeName) = (operation.Kind, volume.Name, region.NodeNameOf(volume));
        if (operation.Phase == VolumeOperationPhase.Promoting) return null;
        if (FindCompetingChange(region, volume, operation) is { } change) return change;
        var isAdmitted = volume.Data?.Operation?.Id == operation.Id || volume.Admits(kind, VolumePrecedence.RequesterOf(operation));
        if (!isAdmitted) return Busy(volume, volume.Data!.Operation!);
        var readsBackup = kind is VolumeOperationKind.Restore or VolumeOperationKind.Verify && operation.CopyGeneration is null;
        if (readsBackup && operation.Backup is null) return $"Volume {name} has no backup";
        if (operation.Backup is { IsMissing: true } lost) return $"The target lacks backup {lost.Id}. {BackupRules.WhenMissing}";
        if (kind == VolumeOperationKind.Verify) return null;
        var readsFiles = kind is VolumeOperationKind.Backup or VolumeOperationKind.Move or VolumeOperationKind.Upgrade
            && operation.CurrentPhase() != VolumeOperationPhase.Staged;
        if (readsFiles && volume.IsDisputed()) return VolumeCopies.DescribeDispute(region, volume);
        if (!kind.OnlyReads() && volume.HostPath.Length > 0)
            return $"Volume {name} is the registered directory {volume.HostPath}, which is never moved or replaced. Restore a backup with -as instead";
        var isInUse = operation.SourceId is null || volume.Data?.Owners.Count > 0;
        if (operation.Backup is { IsDump: true } && isInUse)
            return $"The backup for volume {name} is a dump, on which its program cannot start. Restore it with -as, and load it from there";

        if (region.NodeOf(volume) is not { Status: NodeStatus.Ready } node)
        {
            return kind != VolumeOperationKind.Restore ? $"Node {nodeName}, which has volume {name}, is not ready"
                : operation.IsMachineOff ? null
                : $"Node {nodeName} does not answer, and its tasks may still write to volume {name}. Switch the machine off, and confirm that";
        }

        if (WhyUnsupported(node) is { } unsupported) return unsupported;
        if (kind == VolumeOperationKind.Upgrade && UpgradeRules.Obstacle(region, volume) is { } unfit) return unfit;
        if (kind == VolumeOperationKind.Move && operation.NodeId == volume.NodeId) return $"Volume {name} is on node {nodeName} already";
        return readsFiles && region.StatusOf(volume) != HostVolumes.Ready ? $"Volume {name} is {region.StatusOf(volume)} on node {nodeName}" : null;
    }

    public static string Busy(HostVolume volume, VolumeOperation operation) =>
        $"The {operation.Kind.Word()} of volume {volume.Name} is still running. Wait, or end it: pbm volume cancel {VolumeTexts.Argument(volume)}";

    public static HostVolume With(this HostVolume volume, VolumeOperation operation) =>
        volume with { Data = (volume.Data ?? new VolumeData()) with { Operation = operation } };

    public static HostVolume WithOwners(this HostVolume volume, IEnumerable<string> owners) =>
        volume with { Data = (volume.Data ?? new VolumeData()) with { Owners = [.. (volume.Data?.Owners ?? []).Union(owners)] } };

    /// <summary>Ends the volume's operation.</summary>
    /// <param name="problem">Null: it succeeded.</param>
    public static HostVolume End(this HostVolume volume, string? problem, DateTimeOffset now) =>
        volume.EndAs(problem is null ? VolumeOperationPhase.Succeeded : VolumeOperationPhase.Failed, problem, now);

    public static HostVolume EndAsCancelled(this HostVolume volume, DateTimeOffset now) =>
        volume.EndAs(VolumeOperationPhase.Cancelled, OperationPhases.CancelledText, now);

    /// <summary>The ended operation replaces the last one of its kind, so the results of that one are kept beside it.</summary>
    internal static HostVolume EndAs(this HostVolume volume, VolumeOperationPhase outcome, string? problem, DateTimeOffset now)
    {
        var operation = volume.Data!.Operation!;
        var failures = problem is null ? 0 : (volume.Last(operation.Kind)?.Failures ?? 0) + 1;
        var ended = operation.Enter(outcome) with { EndedAt = now, Problem = problem, Failures = failures };
        var data = volume.Data with
        {
            Operation = null,
            Ended = [ended, .. volume.Data.Ended.Where(old => old.Kind != ended.Kind)],
            Replacement = volume.LastReplacement(),
            Verification = volume.LastVerification(),
        };

        // The standby of a failed promotion may be detached.
        if (operation.Phase == VolumeOperationPhase.Promoting && data.Standby is { } standby)
            data = data with { Standby = StandbyRules.Drop(standby, now) };
        var next = volume with { Data = data };
        return next with { Data = data with { Replacement = next.LastReplacement(), Verification = next.LastVerification() } };
    }

    /// <summary>Makes a directory of a node the volume's data. No other is mounted, backed up or followed by a standby afterwards.</summary>
    public static HostVolume SwitchTo(this HostVolume volume, Node node, long generation) => volume with
    {
        NodeId = node.Id.ToString(),
        NodePool = node.NodePool,
        Generation = generation,
        Data = volume.Data is { } data ? data with { LaterGeneration = 0, Standby = null } : null,
    };

    /// <summary>Gives a volume the files that its operation has prepared on a node, and ends that.</summary>
    public static HostVolume Complete(this HostVolume volume, Node node, DateTimeOffset now)
    {
        var operation = volume.Data!.Operation!;
        var marked = volume with { Data = volume.Data with { UpgradedAt = UpgradeRules.UpgradedAfter(volume, operation) } };
        return marked.SwitchTo(node, operation.Generation).End(null, now);
    }

    // What only reads the files competes with nothing, and neither does the recovery from a lost machine.
    private static string? FindCompetingChange(RegionState region, HostVolume volume, VolumeOperation operation)
    {
        if (operation.Kind.OnlyReads()) return null;
        if (operation.IsAutomatic || operation.IsMachineOff || volume.Data?.Operation?.Id == operation.Id) return null;
        var jobs = region.UsersOf(volume).Select(user => region.FindJob(new JobId(volume.Namespace, user.Job.Id)));
        var busy = jobs.FirstOrDefault(job => job?.RunningChange is { } running && running.Id != operation.ChangeId);
        return busy is null ? null : ChangeTexts.Busy(busy.Id, busy.RunningChange!);
    }

    private static VolumeOperation NotRepeated(VolumeOperation ended) =>
        ended.Kind == VolumeOperationKind.Restore ? ended with { IsAutomatic = false } : ended;
}
