using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.Server.Backups;
using Actors.Server.Backups.Repositories;
using Actors.Server.Variables;
using Actors.State;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes;

/// <summary>What the leader's work on volumes needs of its host.</summary>
/// <param name="RegionBackup">Null in the simulation, which has no files of servers.</param>
internal sealed record VolumeServices(
    IRegion Region, VolumeRecords Records, BackupRepositories Repositories, BackupAudit Audit, RegionBackup? RegionBackup,
    WalArchiver Archiver, Keyring Keyring, TimeProvider Time, ILogger<VolumeServices> Log)
{
    public RunningPrimaries Primaries { get; } = new(Time);
}

/// <summary>
/// Carries out one operation. New data is staged first, then the writers are stopped, and one event switches the generation. Whatever fails before
/// that event leaves the volume as it was. <see cref="Controllers.VolumeUpkeep"/> tells the nodes the result in both cases.
/// </summary>
internal sealed partial class OperationRun(VolumeServices services, string id, long term, CancellationToken cancellationToken)
{
    private static readonly TimeSpan StopWithin = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan PullWithin = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CleanWithin = TimeSpan.FromMinutes(1);

    private readonly IRegion _region = services.Region;
    private IReadOnlyList<HostVolume> _volumes = [];

    /// <summary>How long the operation waits for nodes that have not connected to a new leader yet.</summary>
    public TimeSpan ReconnectTime { get; init; }

    private DateTimeOffset Now => services.Time.GetUtcNow();

    private VolumeOperation Operation => _volumes[0].Data!.Operation!;

    private NodeId Source => NodeId.Parse(_volumes[0].NodeId);

    private NodeId Worker => NodeId.Parse(Operation.NodeId!);

    private string Names => string.Join(", ", _volumes.Select(volume => volume.Name));

    /// <summary>
    /// Only a node can fail a promotion, or an upgrade whose job has the new image. After any other error it is run again, because the old node may be
    /// dead, and the new image cannot start on the old files.
    /// </summary>
    private bool MustFinish => OwnVolumes(_region.State)
        .Any(volume => volume.Data!.Operation!.Phase == VolumeOperationPhase.Promoting || UpgradeRules.IsRegistered(_region.State, volume));

    public async Task RunAsync()
    {
        try
        {
            await BeginAsync().ConfigureAwait(false);
            var kind = Operation.Kind;
            var isRehearsal = Operation.Upgrade is { Migration: null };
            await (kind switch
            {
                VolumeOperationKind.Backup => _region.HasBackupTarget ? BackUpAsync() : KeepCopyAsync(),
                VolumeOperationKind.Verify or VolumeOperationKind.Open => RestoreTemporarilyAsync(),
                VolumeOperationKind.Move => MoveAsync(),
                VolumeOperationKind.Upgrade => isRehearsal ? RehearseAsync() : UpgradeAsync(),
                _ => ReplaceAsync(),
            }).ConfigureAwait(false);
            services.Log.LogInformation("The {Operation} of volume {Volumes} is complete", isRehearsal ? "upgrade rehearsal" : kind.Word(), Names);
        }
        catch (Exception e) when (e is ClientCallException or ClientUnreachableException || !MustFinish)
        {
            await FailAsync(e is OperationCanceledException ? "It was interrupted" : e.Message.TrimEnd('.')).ConfigureAwait(false);
        }
    }

    /// <summary>Ends the operation, unless it has ended or has another leader, and deletes what it has staged in vain.</summary>
    public async Task FailAsync(string problem)
    {
        using var deadline = new CancellationTokenSource(CleanWithin, services.Time);
        var ended = await services.Records.ChangeAsync(state => OwnVolumes(state).Select(volume => volume.End(problem, Now)), deadline.Token)
            .ConfigureAwait(false);
        foreach (var volume in ended)
            services.Log.LogWarning("The {Operation} of volume {Volume} failed: {Problem}", volume.Data!.Ended[0].Kind.Word(), volume.Name, problem);

        // The switch may have been stored although its answer was lost. Only a failure in the log shows that the stage is not needed.
        _volumes =
        [
            .. from volume in _region.State.Operator.HostVolumes.Values
               from failed in volume.Data?.Ended ?? []
               where failed.Id == id && failed is { Problem: not null, NodeId: not null, Kind: not VolumeOperationKind.Backup }
               select volume.With(failed),
        ];
        if (_volumes.Count > 0 && _region.State.FindNode(Worker) is { Status: NodeStatus.Ready })
            await _region.AskAsync(Worker, VolumeMethods.Discard, new VolumeWork(_volumes), deadline.Token).ConfigureAwait(false);
    }

    private async Task BeginAsync()
    {
        var now = Now;
        await ChangeAsync((state, volume, operation) =>
        {
            var own = VolumeOperations.TakeOver(operation, term, now) ?? throw new VolumeException("The leader changed meanwhile");
            return VolumeOperations.Obstacle(state, volume, own) is { } obstacle ? throw new VolumeException(obstacle) : volume.With(own);
        }).ConfigureAwait(false);
        if (Operation.Phase == VolumeOperationPhase.Promoting) return;
        var (node, why) = VolumeDestination.Choose(_region.State, _volumes, Operation, Now);
        if (node is null) throw new VolumeException(why);
        await ChangeAsync((_, volume, operation) => volume.With(operation with { NodeId = node.Id.ToString() })).ConfigureAwait(false);
        await WaitForNodesAsync().ConfigureAwait(false);
    }

    private async Task WaitForNodesAsync()
    {
        var began = services.Time.GetTimestamp();
        var needsSource = !Operation.IsMachineOff && Operation.Kind != VolumeOperationKind.Verify;
        foreach (var node in needsSource ? new[] { Source, Worker }.Distinct() : [Worker])
        {
            while (services.Time.GetElapsedTime(began) < ReconnectTime && !await IsConnectedAsync(node).ConfigureAwait(false))
                await Task.Delay(LookInterval, services.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    // The question changes nothing, and a refusal is an answer too.
    private async Task<bool> IsConnectedAsync(NodeId node)
    {
        using var deadline = new CallDeadline(ProbeTimeout, services.Time, cancellationToken);
        try
        {
            await _region.AskAsync(node, VolumeMethods.DescribeSetup, new VolumeWork([_volumes[0]]), deadline.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (VolumeCalls.IsSilence(e) && !cancellationToken.IsCancellationRequested)
        {
            return e is ClientCallException { Status: <= 500 };
        }
    }

    // A verification that has given way to another operation leaves no failure in the log.
    private async Task RestoreTemporarilyAsync()
    {
        try
        {
            await StageBackupsAsync().ConfigureAwait(false);
            if (Operation.Kind == VolumeOperationKind.Open) await AskWithServerAsync(VolumeMethods.OpenPast).ConfigureAwait(false);
        }
        finally
        {
            using var deadline = new CancellationTokenSource(CleanWithin, services.Time);
            Task discarding = _region.AskAsync(Worker, VolumeMethods.Discard, new VolumeWork(_volumes), deadline.Token);
            await discarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await ChangeAsync((_, volume, _) => volume.End(null, Now)).ConfigureAwait(false);
    }

    // The files of an import were staged while they were uploaded.
    private async Task ReplaceAsync()
    {
        if (Operation.Backup is not null) await StageBackupsAsync().ConfigureAwait(false);
        if (ReplacesOtherDatabase(_region.State)) await AskWithServerAsync(VolumeMethods.ReplaceLogins).ConfigureAwait(false);
        foreach (var volume in _volumes)
        {
            if (volume.Data!.Operation!.CopyGeneration is not { } copy) continue;
            await _region.AskAboutCopyAsync(Worker, StreamMethods.ReserveVolumeCopy, volume, copy, cancellationToken).ConfigureAwait(false);
        }

        if (Operation.AwaitsRelease()) await WaitWhileHeldAsync().ConfigureAwait(false);
        await StopWritersAsync().ConfigureAwait(false);
        await SwitchAsync().ConfigureAwait(false);
    }

    private bool ReplacesOtherDatabase(RegionState state) => Operation.SourceId is not null && Worker == Source
        && state.StatusOf(_volumes[0]) == HostVolumes.Ready && state.ServerOf(_volumes[0]) is not null;

    private Task<byte[]> AskWithServerAsync(string method)
    {
        var server = _region.State.ServerOf(_volumes[0]) ?? throw new VolumeException($"No job runs PostgreSQL on volume {Names}");
        return _region.AskAsync(Worker, method, new VolumeWork(_volumes) { Server = _region.DescribeTask(server) }, cancellationToken);
    }

    private async Task StageBackupsAsync()
    {
        // A gap is found before anything is fetched.
        var replays = new List<(HostVolume Volume, HostVolume Source, IReadOnlyList<WalFile> Files)>();
        foreach (var volume in _volumes.Where(volume => volume.Data!.Operation!.Replay is not null))
        {
            var source = _region.State.Operator.HostVolumes.GetValueOrDefault(volume.Data!.Operation!.SourceId ?? volume.Id)
                ?? throw new VolumeException("The volume with the WAL archive was deleted");
            replays.Add((volume, source, await services.Archiver.SelectAsync(source, volume.Data.Operation, cancellationToken).ConfigureAwait(false)));
        }

        var work = WorkWithRepositories() with { MayOnlyRead = Operation.Kind == VolumeOperationKind.Verify };
        var answer = await DownloadAsync(work).ConfigureAwait(false);
        if (work.MayOnlyRead && answer.Length > 0)
        {
            foreach (var (_, source, files) in replays) await services.Archiver.CheckAsync(source, files, cancellationToken).ConfigureAwait(false);
            await ChangeAsync((_, volume, operation) => volume.With(operation with { HasOnlyRead = true })).ConfigureAwait(false);
            return;
        }

        foreach (var (volume, source, files) in replays.Where(replay => replay.Files.Count > 0))
            await services.Archiver.ReplayAsync(Worker, volume, source, files, cancellationToken).ConfigureAwait(false);
    }

    private async Task WaitWhileHeldAsync()
    {
        await EnterAsync(VolumeOperationPhase.Staged).ConfigureAwait(false);
        while (OwnVolumes(_region.State).Any(volume => volume.Data!.Operation.AwaitsRelease()))
            await Task.Delay(LookInterval, services.Time, cancellationToken).ConfigureAwait(false);
    }

    private async Task StopWritersAsync()
    {
        // As owners, the stopped instances wait for this volume instead of starting on another of its name.
        await ChangeAsync((state, volume, operation) => volume.With(operation.Enter(VolumeOperationPhase.Stopping)).WithOwners(
            state.ClaimsOf(volume).Select(claim => claim.Name).Intersect(state.UsersOf(volume).Select(user => user.Name)))).ConfigureAwait(false);

        // A new leader waits minutes for nodes that it has not heard from, and so would the replacements of their allocations.
        if (Operation.IsMachineOff && _region.State.FindNode(Source) is { Status: NodeStatus.Initializing })
        {
            const string Reason = "an operator confirmed that its machine is off";
            await services.Records.SendAsync(context => new UpdateNodeStatus(context, Source, NodeStatus.Down, Reason), cancellationToken)
                .ConfigureAwait(false);
        }

        for (var began = services.Time.GetTimestamp(); services.Time.GetElapsedTime(began) < StopWithin;)
        {
            var state = _region.State;
            var claims = _volumes.SelectMany(state.ClaimsOf).DistinctBy(claim => claim.Id).ToList();
            foreach (var claim in claims.Where(claim => claim is { ServerTerminal: false, StopRequested: false }))
                await services.Records.StopAsync(claim, cancellationToken).ConfigureAwait(false);

            // Only the node knows that nothing runs: a plan from before may be on its way to it.
            if (Operation.IsMachineOff || (claims.Count == 0 && await TryAskSourceAsync(VolumeMethods.Seal).ConfigureAwait(false))) return;
            await _region.Replica.WaitForChangeAsync(WatchTarget.Allocations, state.Index, LookInterval, cancellationToken).ConfigureAwait(false);
        }

        throw new VolumeException($"The allocations that use volume {Names} did not stop within {StopWithin.TotalMinutes} minutes");
    }

    /// <returns>False: the node has answered with a conflict.</returns>
    private async Task<bool> TryAskSourceAsync(string method)
    {
        try
        {
            await _region.AskAsync(Source, method, new VolumeWork(_volumes), cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (ClientCallException e) when (e.Status == 409)
        {
            return false;
        }
    }

    // With the last segments of the earlier data, a restore to a time can also undo this operation.
    private async Task SwitchAsync()
    {
        var earlier = Operation.IsMachineOff ? [] : _volumes.Where(volume => volume.CurrentSpan() is not null).ToList();
        await RecordSwitchAsync().ConfigureAwait(false);
        using var deadline = new CancellationTokenSource(CleanWithin, services.Time);
        foreach (var volume in earlier)
            await ((Task)services.Archiver.TryCollectAsync(volume, flushes: false, deadline.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task RecordSwitchAsync() => ChangeAsync((state, volume, operation) =>
    {
        if (VolumeDuties.Interruption(state, volume, operation) is { } problem) throw new VolumeException(problem);
        var switched = volume.Complete(state.FindNode(Worker)!, Now);
        return operation.Kind == VolumeOperationKind.Move ? ArchiveRules.Link(volume, switched, Now) : switched;
    });

    private VolumeWork WorkWithRepositories() => new(_volumes, [.. _volumes.Select(services.Repositories.AccessFor)]);

    // A replaced leader can still write through its successor, which may have started the operation again.
    private IEnumerable<HostVolume> OwnVolumes(RegionState state) => state.Term == term ? VolumeRecords.Of(state, id) : [];

    private Task EnterAsync(VolumeOperationPhase phase) => ChangeAsync((_, volume, operation) => volume.With(operation.Enter(phase)));

    private async Task ChangeAsync(Func<RegionState, HostVolume, VolumeOperation, HostVolume> step)
    {
        var changed = await services.Records.ChangeAsync(
            state => OwnVolumes(state).Select(volume => step(state, volume, volume.Data!.Operation!)), cancellationToken).ConfigureAwait(false);
        _volumes = changed.Count > 0 ? changed : throw new OperationCanceledException();
    }
}
