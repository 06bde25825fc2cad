using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Server.Leader;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Volumes;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Volumes;

/// <summary>Begins and runs the operations on volumes, keeps their records and the nodes in agreement, and backs up the region.</summary>
internal sealed class VolumeKeeper(LeaderTerm term, VolumeServices services) : LeaderWorker(term)
{
    /// <summary>Scheduled backups and verifications at a time. What people and drains ask for does not wait for them.</summary>
    private const int MostScheduled = 2;

    private const string RegionKey = "region";
    private const string AuditKey = "audit";
    private const string ArchiveKey = "archive ";
    private const string SetupKey = "setup ";

    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StepWithin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AuditInterval = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan OperationWithin = TimeSpan.FromHours(24);

    /// <summary>By the ID of an operation or a volume.</summary>
    private readonly Dictionary<string, Work> _running = [];

    private readonly Dictionary<string, DateTimeOffset> _resting = [];

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer("regularly", Look.Instance, LookInterval);
    }

    protected override void PostStop()
    {
        base.PostStop();
        foreach (var work in _running.Values) _ = work.Cancellation.CancelAsync();
    }

    protected override void Follow(ReplicaUpdate update)
    {
        if (Timers.IsTimerActive("soon")) return;
        var hasVolumes = !State.Operator.HostVolumes.IsEmpty;
        var matters = update.Changes is not { } changes
            || changes.Nodes.Any(node => hasVolumes || ShowsVolumes(node))
            || (hasVolumes && changes.Allocations.Any(change => ShowsVolumes(change.NodeId)));
        if (matters) Timers.StartSingleTimer("soon", Look.Instance, Gather);
    }

    protected override void Handle(object message)
    {
        if (message is Finished finished && _running.Remove(finished.Key, out var work))
        {
            work.Cancellation.Dispose();
            if (finished.Problem is not null) Log.Warning("Cannot {Work}: {Problem}. Retrying", work.Description, finished.Problem);
            _resting[finished.Key] = Now + RestAfter(finished);
            Timers.StartSingleTimer("rested", Look.Instance, 2 * Gather);
        }
        else if (IsCurrent && services.Region.Supports(VolumeData.Feature))
        {
            foreach (var (key, _) in _resting.Where(rest => rest.Value <= Now).ToList()) _resting.Remove(key);
            var state = Term.Replica.State;
            if (!state.Operator.HostVolumes.IsEmpty) LookAtVolumes(state);
            if (services.Region.Supports(VolumeCopy.Feature)) Adopt(state);
            LookAtRegion(state);
            if (services.Region.HasBackupTarget && services.Region.Supports(WalArchive.Feature)) LookAtArchives(state);
            if (services.Region.Supports(Standby.Feature)) LookAtStandbys(state);
            if (services.Region.Supports(DatabaseSetup.Feature)) LookAtSetups(state);
        }
    }

    private bool ShowsVolumes(NodeId node) => State.FindNode(node) is { HostVolumes.Count: > 0 };

    private TimeSpan RestAfter(Finished finished) => finished switch
    {
        { Key: AuditKey, Problem: null } when !State.Operator.HostVolumes.Values.Any(volume => BackupInventory.CountMissing(volume) > 0) => AuditInterval,
        { Key: AuditKey } or { Key: RegionKey, Problem: not null } => StepWithin,
        { Problem: not null } => LookInterval,
        _ when finished.Key.StartsWith(ArchiveKey, StringComparison.Ordinal) => LookInterval / 2,
        _ when finished.Key.StartsWith(SetupKey, StringComparison.Ordinal) => LookInterval,
        _ => Gather,
    };

    private void LookAtVolumes(RegionState state)
    {
        CancelEndedOperations(state);
        var holders = VolumeRepairs.HoldersOf(state);
        var volumes = state.Operator.HostVolumes.Values;
        var scheduled = volumes.Select(volume => volume.Data?.Operation).Where(IsScheduled).DistinctBy(operation => operation!.Id).Count();
        foreach (var volume in volumes)
        {
            if (TryRecordOwners(state, volume)) continue;
            if (TryContinueOperation(state, volume)) continue;
            if (IsBusy(volume.Id)) continue;
            if (TryRepair(volume, VolumeRepairs.Next(state, volume, holders[volume.Id]))) continue;
            if (Due(state, volume) is not [var due, ..]) continue;

            var isScheduled = IsScheduled(due.Data!.Operation);
            if (isScheduled && scheduled >= MostScheduled) continue;
            if (isScheduled) scheduled++;
            Change(volume, "begin an operation", Due);
        }
    }

    private void CancelEndedOperations(RegionState state)
    {
        foreach (var (id, work) in _running.Where(entry => entry.Value.Volumes.Count > 0))
        {
            if (!VolumeRecords.Of(state, id).Any()) _ = work.Cancellation.CancelAsync();
        }
    }

    private bool TryRecordOwners(RegionState state, HostVolume volume)
    {
        if (!state.NewOwnersOf(volume).Any()) return false;
        Change(volume, "record the owners", (current, known) => [known.WithOwners(current.NewOwnersOf(known))]);
        return true;
    }

    private static bool IsScheduled(VolumeOperation? operation) =>
        operation is { IsAutomatic: true, Kind: VolumeOperationKind.Backup or VolumeOperationKind.Verify };

    private IReadOnlyList<HostVolume> Due(RegionState state, HostVolume volume) =>
        VolumeDuties.Begin(state, volume, services.Region.HasBackupTarget, Now, Guid.NewGuid);

    private bool TryContinueOperation(RegionState state, HostVolume volume)
    {
        if (volume.Data?.Operation is not { } operation) return false;
        var name = $"the {operation.Kind.Word()} of volume {volume.Name}";
        List<string> ids = [.. VolumeRecords.Of(state, operation.Id).Select(member => member.Id)];
        if (VolumeDuties.Interruption(state, volume, operation) is { } problem)
            Start(volume.Id, $"end {name}", StepWithin, token => new OperationRun(services, operation.Id, Term.Number, token).FailAsync(problem));
        else if (!ids.Exists(IsBusy))
            Start(operation.Id, $"finish {name}", OperationWithin, token => new OperationRun(services, operation.Id, Term.Number, token).RunAsync(), ids);
        return true;
    }

    /// <returns>Whether a step was begun.</returns>
    private bool TryRepair(HostVolume volume, VolumeRepair? repair) => repair switch
    {
        VolumeRepair.Store store => Change(volume, store.Purpose, Repaired),
        VolumeRepair.Call call => Tell(call.Node, call.Method, call.Volume),
        VolumeRepair.Stop stop => Start(
            volume.Id, $"stop {stop.Allocation.Name} on outdated data", StepWithin, token => services.Records.StopAsync(stop.Allocation, token)),
        _ => false,
    };

    private static IEnumerable<HostVolume> Repaired(RegionState state, HostVolume volume)
    {
        if (volume.Data?.Operation is not null) return [];
        return VolumeRepairs.Next(state, volume, VolumeRepairs.HoldersOf(state)[volume.Id]) is VolumeRepair.Store store ? [store.Volume] : [];
    }

    private void Adopt(RegionState state)
    {
        foreach (var volume in VolumeAdoption.Unrecorded(state))
        {
            var description = $"adopt volume {volume.Name} of node {state.NodeNameOf(volume)}";
            if (Start(volume.Id, description, StepWithin, token => services.Records.AddAsync(volume, token)))
                Log.Warning("Node {Node} has volume {Volume}, which the region does not know. Adopting it", state.NodeNameOf(volume), volume.Name);
        }
    }

    private void LookAtRegion(RegionState state)
    {
        if (!services.Region.HasBackupTarget) return;
        Start(AuditKey, "compare the backups with the target", AuditInterval, token => services.Audit.RunAsync(state.Operator.HostVolumes.Values, token));
        try
        {
            if (services.RegionBackup.IsDue(state, Now))
                Start(RegionKey, "back up the region", OperationWithin, token => services.RegionBackup.RunAsync(Term.Number, token));
        }
        catch (KeyringException e)
        {
            Start(RegionKey, "back up the region", StepWithin, _ => Task.FromException(e));
        }
    }

    // One piece of work for each volume, so that a comparison with the target never hides a segment that is just being stored.
    private void LookAtArchives(RegionState state)
    {
        foreach (var volume in state.Operator.HostVolumes.Values)
        {
            var (key, tidied) = (ArchiveKey + volume.Id, $"tidied {volume.Id}");
            var isCollected = state.IsCollected(volume);
            if (volume.Data?.Archive is not null && !_resting.ContainsKey(tidied))
            {
                if (Start(key, $"tidy the archive of volume {volume.Name}", AuditInterval, token => services.Archiver.TidyAsync(volume, isCollected, token)))
                    _resting[tidied] = Now + AuditInterval;
            }
            else if (isCollected && state.NodeOf(volume) is { Status: NodeStatus.Ready })
            {
                Start(key, $"archive the log of volume {volume.Name}", AuditInterval, token => services.Archiver.CollectAsync(volume, token));
            }
        }
    }

    private void LookAtSetups(RegionState state)
    {
        foreach (var volume in state.Operator.HostVolumes.Values.Where(volume => !_resting.ContainsKey(SetupKey + volume.Id)))
        {
            if (!state.NodeOf(volume).AsksDatabases() || state.StatusOf(volume) != HostVolumes.Ready || state.IsIdle(volume)) continue;
            Start(SetupKey + volume.Id, $"ask the database of volume {volume.Name}", StepWithin, token => DatabaseCheck.RecordAsync(services, volume, token));
        }
    }

    private void LookAtStandbys(RegionState state)
    {
        foreach (var volume in state.Operator.HostVolumes.Values.Where(volume => volume.Data?.Standby is not null || state.WantsStandby(volume)))
        {
            var description = $"keep the standby of volume {volume.Name}";
            Start($"standby {volume.Id}", description, Timeout.InfiniteTimeSpan, token => new StandbyRun(services, volume.Id, Term.Number, token).RunAsync());
        }

        foreach (var (node, files, mayMatter) in Standbys.Strays(state))
        {
            var (key, method) = ($"stray {files.Id} {files.Generation}", mayMatter ? VolumeMethods.DetachStandby : VolumeMethods.DeleteStandby);
            var description = $"end a standby of volume {files.Name} on node {node.Name}";
            Start(key, description, AuditInterval, token => services.Region.AskAsync(node.Id, method, new VolumeWork([files]), token));
        }
    }

    private bool IsBusy(string volumeId) => _running.ContainsKey(volumeId) || _running.Values.Any(work => work.Volumes.Contains(volumeId));

    private bool Tell(Node node, string method, HostVolume volume)
    {
        // A node needs a moment to report the result. One that lacks a directory has nothing new to report.
        var key = $"{method} {node.Id} {volume.Id} {volume.ModifyIndex}";
        if (_resting.ContainsKey(key)) return false;
        var description = $"update volume {volume.Name} on node {node.Name}";
        if (!Start(volume.Id, description, StepWithin, token => services.Region.AskAsync(node.Id, method, new VolumeWork([volume]), token))) return false;
        _resting[key] = Now + (3 * LookInterval);
        return true;
    }

    private bool Change(HostVolume volume, string what, Func<RegionState, HostVolume, IEnumerable<HostVolume>> change) => Start(
        volume.Id,
        $"{what} of volume {volume.Name}",
        StepWithin,
        token => services.Records.ChangeAsync(state => state.Operator.HostVolumes.TryGetValue(volume.Id, out var known) ? change(state, known) : [], token));

    private bool Start(string key, string description, TimeSpan within, Func<CancellationToken, Task> run, IReadOnlyList<string>? volumes = null)
    {
        if (_running.ContainsKey(key) || _resting.ContainsKey(key)) return false;
        var work = _running[key] = new Work(description, new CancellationTokenSource(within, Term.Time), volumes ?? []);
        var token = work.Cancellation.Token;
        Task.Run(() => run(token)).PipeTo(Self, success: () => new Finished(key, null), failure: e => new Finished(key, e.Message));
        return true;
    }

    /// <param name="Volumes">The IDs of an operation's volumes; none for other work.</param>
    private sealed record Work(string Description, CancellationTokenSource Cancellation, IReadOnlyList<string> Volumes);

    private sealed record Finished(string Key, string? Problem) : INoSerializationVerificationNeeded;

    private sealed record Look : INoSerializationVerificationNeeded
    {
        public static Look Instance { get; } = new();
    }
}
