using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State.Jobs;
using Actors.State.Nodes;

namespace Actors.State.Volumes;

/// <summary>The operations that a region begins and cancels by itself. It never restores a volume unless a person has asked for that.</summary>
public static class VolumeDuties
{
    /// <summary>The nodes of a recovered region join one after the other.</summary>
    private static readonly TimeSpan RecoveryRetry = TimeSpan.FromSeconds(5);

    /// <summary>The volume and its companions with the operation that is due; empty: none is.</summary>
    public static IReadOnlyList<HostVolume> Begin(RegionState region, HostVolume volume, bool hasTarget, DateTimeOffset now, Func<Guid> newId)
    {
        if (DueKind(region, volume, hasTarget, now) is not { } kind) return [];
        var volumes = Affected(region, volume, kind);

        // A move that fails again and again must not keep a long backup from ever ending.
        var keepsFailing = volume.Last(kind)?.Failures > 1;
        var isAdmitted = volumes.All(member => keepsFailing ? member.Data?.Operation is null : member.Admits(kind, Requester.Region));
        return isAdmitted ? Automatic(volumes, kind, now, newId()) : [];
    }

    /// <summary>The volumes to which an operation on one of them applies.</summary>
    public static IReadOnlyList<HostVolume> Affected(RegionState region, HostVolume volume, VolumeOperationKind kind) => kind switch
    {
        VolumeOperationKind.Move => region.WithCompanions(volume),
        VolumeOperationKind.Backup => [.. region.WithCompanions(volume).Where(other => other.Id == volume.Id || other.WantsBackups())],
        VolumeOperationKind.Restore => [.. region.WithCompanions(volume).Where(other => other.Id == volume.Id || IsRestorable(other))],
        _ => [volume],
    };

    public static bool IsRestorable(HostVolume volume) => volume.HostPath.Length == 0 && volume.LastBackup() is { IsDump: false };

    /// <summary>Begins an operation that is repeated if it fails. Such a restore belongs to the recovery of a region whose machines are gone.</summary>
    public static IReadOnlyList<HostVolume> Automatic(IReadOnlyList<HostVolume> volumes, VolumeOperationKind kind, DateTimeOffset now, Guid id)
    {
        var operation = VolumeOperations.New(id, kind, volumes, now) with { IsAutomatic = true, IsMachineOff = kind == VolumeOperationKind.Restore };
        var readsBackup = kind is VolumeOperationKind.Restore or VolumeOperationKind.Verify;
        return
        [
            .. from volume in volumes
               let backup = readsBackup ? volume.LastBackup() : null
               select volume.With(operation with { Backup = backup, Replay = volume.ReplayOfAll(backup) }),
        ];
    }

    /// <summary>Why a running operation must end; null: it continues.</summary>
    public static string? Interruption(RegionState region, HostVolume volume, VolumeOperation operation)
    {
        if (NodeId.TryParse(operation.NodeId, out var id) && region.FindNode(id) is var worker and not { Status: NodeStatus.Ready or NodeStatus.Initializing })
            return $"Node {worker?.Name ?? id.Short} was lost meanwhile";

        // Restored state may have an operation that has ended long ago.
        if (region.Nodes.FirstOrDefault(node => HostVolumes.ShownBy(node, volume)?.Generation > volume.LatestGeneration()) is { } holder)
            return $"Node {holder.Name} has later data than the region knew, which was kept";

        // The standby has all data, so the old node is not needed any more.
        if (operation.Phase == VolumeOperationPhase.Promoting) return null;

        // A new leader waits minutes for a node that it has not heard from, and so would the failover.
        var blocksFailover = operation.CurrentPhase() == VolumeOperationPhase.Stopping && !operation.IsMachineOff && volume.SyncedStandby() is not null;
        if (blocksFailover && region.NodeOf(volume) is { Status: NodeStatus.Initializing } silent) return $"Node {silent.Name} was lost meanwhile";
        if (blocksFailover && region.HasFailedFor(region.NodeOf(volume), volume)) return $"Node {region.NodeNameOf(volume)} failed meanwhile";
        return (operation, region.NodeOf(volume)) switch
        {
            ({ Kind: VolumeOperationKind.Move }, null or { Status: NodeStatus.Down or NodeStatus.Disconnected }) =>
                $"Node {region.NodeNameOf(volume)} was lost meanwhile",
            ({ Kind: VolumeOperationKind.Move, IsAutomatic: true }, { AcceptsAllocations: true }) when !operation.ExcludesWriters() =>
                "The drain was cancelled",
            ({ IsMachineOff: true }, { Status: NodeStatus.Ready } node) => $"Node {node.Name} came back with newer data, which was kept",
            _ => null,
        };
    }

    private static VolumeOperationKind? DueKind(RegionState region, HostVolume volume, bool hasTarget, DateTimeOffset now)
    {
        var node = region.NodeOf(volume);
        if (node is null) return IsRecoveryDue(region, volume, now) ? VolumeOperationKind.Restore : null;
        if (node.Status != NodeStatus.Ready || volume.IsDisputed() || region.StatusOf(volume) != HostVolumes.Ready) return null;

        // Its agent takes no orders, so a move could not stop the writer.
        if (node.IsRefused()) return null;
        if (MustLeave(region, node, volume, now)) return VolumeOperationKind.Move;
        if (!hasTarget || NodeKeys.IsShuttingDown.Read(node.Attributes)) return null;
        return BackupRules.IsBackupDue(volume, now) ? VolumeOperationKind.Backup
            : BackupRules.IsVerificationDue(volume, now) ? VolumeOperationKind.Verify
            : null;
    }

    private static bool IsRecoveryDue(RegionState region, HostVolume volume, DateTimeOffset now)
    {
        // A machine that has joined under a new ID may still have the present data.
        if (!volume.AwaitsRecovery() || region.CopiesOf(volume).Any(found => found.Copy.Generation >= volume.Generation)) return false;
        var failed = volume.Last(VolumeOperationKind.Restore)!;
        return now >= (failed.NodeId is null ? failed.EndedAt + RecoveryRetry : BackupRules.RetryAt(failed));
    }

    // On another node, the service would get the value with which it has failed. The move must still begin before the node stops the service.
    private static bool AwaitsCorrectedVariable(RegionState region, Node node, HostVolume volume, DateTimeOffset now)
    {
        if (NodeKeys.IsShuttingDown.Read(node.Attributes)) return false;
        if (node.Drain is { } drain && DrainRules.Deadline(drain) <= now.AddMinutes(1)) return false;
        return region.WithCompanions(volume).SelectMany(region.ClaimsOf).Any(Serving.UsesPreviousVariables);
    }

    private static bool MustLeave(RegionState region, Node node, HostVolume volume, DateTimeOffset now)
    {
        if (node.AcceptsAllocations || volume.HostPath.Length > 0 || volume.Data is not { Owners.Count: > 0 }) return false;
        if (AwaitsCorrectedVariable(region, node, volume, now)) return false;
        var failed = volume.Last(VolumeOperationKind.Move) is { Problem: not null } last ? last : null;

        // A node is closed before it reboots. With a standby, that costs only a restart.
        if (region.CanSwitch(volume, now)) return true;

        // A move that fails after it has stopped the group leaves an empty node, and so ends the drain.
        var isDue = node.Drain is { } drain
            ? drain.Deadline != TimeSpan.Zero && (failed is null || failed.EndedAt < drain.StartedAt || BackupRules.RetryAt(failed) <= now)
            : failed is { IsAutomatic: true } && BackupRules.RetryAt(failed) <= now && !region.ClaimsOf(volume).Any();

        // The drain marks only as many allocations of a group as its migrate block allows.
        var claims = region.WithCompanions(volume).SelectMany(region.ClaimsOf).ToList();
        return isDue && (claims.Count == 0 || claims.Exists(claim => claim.Migrate))
            && region.UsersOf(volume).Any(user => user.Job is { Type: JobTypes.Service, Stop: not true })
            && !claims.Exists(claim => region.FindJobVersion(claim.JobId, claim.JobVersion)?.Type == JobTypes.Batch);
    }
}
