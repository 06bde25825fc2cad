using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes;

/// <summary>Keeps the standby of one volume: gives both nodes the stored orders, lets <see cref="StandbyRules"/> decide, and stores the result.</summary>
internal sealed class StandbyRun(VolumeServices services, string volumeId, long term, CancellationToken cancellationToken)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan DetachWithin = TimeSpan.FromSeconds(20);

    /// <summary>The choice of a node builds a table of all nodes.</summary>
    private static readonly TimeSpan ChooseEvery = TimeSpan.FromSeconds(10);

    private readonly IRegion _region = services.Region;
    private readonly TimeProvider _time = services.Time;
    private long _primaryHeard = services.Time.GetTimestamp();
    private long _followerHeard = services.Time.GetTimestamp();
    private DateTimeOffset _chooseAt;
    private DatabaseLayout? _layout;
    private string? _output;

    private DateTimeOffset Now => _time.GetUtcNow();

    /// <summary>Ends when the volume needs no standby any more, or has other data.</summary>
    public async Task RunAsync()
    {
        await services.Keyring.CheckMasterAsync(_region, cancellationToken).ConfigureAwait(false);
        for (var generation = Find(_region.State)?.Generation; ; await Task.Delay(Interval, _time, cancellationToken).ConfigureAwait(false))
        {
            var state = _region.State;
            if (Find(state) is not { } volume || volume.Generation != generation) return;
            if (volume.Data?.Standby is { } standby) await StepAsync(state, volume, standby).ConfigureAwait(false);
            else if (state.WantsStandby(volume)) await StoreAsync(volume, StandbyRules.Begin(Now)).ConfigureAwait(false);
            else return;
        }
    }

    // An operation that has stopped the database may be about to use the standby as it is.
    private static bool IsHeld(HostVolume volume) =>
        volume.Data is { Operation.IsExclusive: true, Standby.Phase: not StandbyPhase.TakingOver } || volume.IsDisputed();

    private HostVolume? Find(RegionState state) => state.Term == term ? state.Operator.HostVolumes.GetValueOrDefault(volumeId) : null;

    private async Task StepAsync(RegionState state, HostVolume volume, Standby standby)
    {
        if (IsHeld(volume))
        {
            _primaryHeard = _followerHeard = _time.GetTimestamp();
            return;
        }

        if (standby.Phase == StandbyPhase.TakingOver && await TryTakeOverAsync(volume, standby.Place!).ConfigureAwait(false)) return;
        var facts = await AskAsync(state, volume, standby).ConfigureAwait(false);
        var next = StandbyRules.Next(standby, facts, Now);
        if (next is { Place: { } place }) next = next with { Place = VolumeDestination.WithRoom(state, volume, place) };
        else if (next == standby && facts is { IsWanted: true, IsIdle: false, Obstacle: null, Primary.Layout: not null }) next = Place(state, volume, standby);
        if (next == standby || !await StoreAsync(volume, next).ConfigureAwait(false)) return;
        if (next is { Phase: StandbyPhase.TakingOver }) await TryTakeOverAsync(volume.WithStandby(next), next.Place!).ConfigureAwait(false);
    }

    private Standby Place(RegionState state, HostVolume volume, Standby standby)
    {
        if (Now < _chooseAt) return standby;
        _chooseAt = Now + ChooseEvery;
        if (!_region.HasServersForStandbys()) return standby with { Problem = $"A standby needs a region with {Standbys.FewestServers} servers" };
        var (place, why) = VolumeDestination.ChooseForStandby(state, volume, Now);
        return place is null ? standby with { Problem = why } : StandbyRules.At(standby, place);
    }

    private async Task<StandbyFacts> AskAsync(RegionState state, HostVolume volume, Standby standby)
    {
        var password = Convert.ToHexStringLower(services.Keyring.Derive($"standby {volume.Id} {standby.Place?.Generation}"));
        var order = new StandbyOrder(standby, password) { IsIdle = state.IsIdle(volume) };
        var leading = TryAskAsync(volume.NodeId, VolumeMethods.LeadStandby, volume, order with { Output = _output }, StreamJson.Default.PrimaryReport);
        var (follower, failure) = standby is { Place: { } place, Phase: not StandbyPhase.TakingOver }
            ? await TryAskAsync(
                place.NodeId, VolumeMethods.FollowPrimary, volume, order with { Source = SourceOf(state, volume) }, StreamJson.Default.FollowerReport)
                .ConfigureAwait(false)
            : default;
        var (primary, refusal) = await leading.ConfigureAwait(false);

        // A node of an earlier release has no commits that wait. One that refuses for another reason lacks the files, and counts as lost.
        if (refusal is { Status: 400 }) primary = new PrimaryReport(standby.Epoch);
        if (failure is not null) follower = new FollowerReport(standby.Epoch) { Problem = failure.Message.TrimEnd('.') };
        if (primary is not null) _primaryHeard = _time.GetTimestamp();
        if (follower is not null || standby.Place is null) _followerHeard = _time.GetTimestamp();
        _output = follower?.Output;
        _layout = primary?.Layout ?? _layout;
        return new StandbyFacts
        {
            IsWanted = state.WantsStandby(volume),
            IsIdle = order.IsIdle,
            Obstacle = Standbys.Obstacle(state, volume),
            Primary = primary,
            PrimarySilence = _time.GetElapsedTime(_primaryHeard),
            IsPrimaryDown = state.NodeOf(volume) is null or { Status: NodeStatus.Down or NodeStatus.Disconnected },
            Follower = follower,
            FollowerSilence = _time.GetElapsedTime(_followerHeard),
            IsFollowerLeaving = state.StandbyNodeOf(volume) is null or { Status: NodeStatus.Ready, AcceptsAllocations: false },
        };
    }

    // The standby runs the image of the allocation, which is not the job's while a deployment waits.
    private StandbySource? SourceOf(RegionState state, HostVolume volume) => _layout is null ? null : (
        from claim in state.ClaimsOf(volume)
        where claim is { ServerTerminal: false, ClientStatus: AllocationClientStatus.Running }
        let job = state.FindJobVersion(claim.JobId, claim.JobVersion)!
        from write in PostgresTasks.WritesOf(job.GroupNamed(claim.TaskGroup)!)
        where write.Request.Source == volume.Name
        from port in claim.Resources.Ports
        where PostgresTasks.ListensOn(write.Task, _layout.Port, port.Value, port.To)
        select new StandbySource(_region.DescribeTask(job, claim.TaskGroup, write.Task), port.HostIp, port.Value, _layout)).FirstOrDefault();

    /// <returns>The report, or why the node refused; neither if it did not answer.</returns>
    private async Task<(T? Report, ClientCallException? Refusal)> TryAskAsync<T>(
        string node, string method, HostVolume volume, StandbyOrder order, JsonTypeInfo<T> type)
    {
        using var deadline = Limit(AnswerWithin);
        try
        {
            var answer = await _region.AskAsync(NodeId.Parse(node), method, new VolumeWork([volume]) { Order = order }, deadline.Token).ConfigureAwait(false);
            return (JsonSerializer.Deserialize(answer, type), null);
        }
        catch (ClientCallException e) when (e.Status <= 500)
        {
            return (default, e);
        }
        catch (Exception e) when (IsSilence(e))
        {
            return default;
        }
    }

    // Once the standby has stopped, the old primary cannot acknowledge anything, wherever it is.
    private async Task<bool> TryTakeOverAsync(HostVolume volume, StandbyPlace place)
    {
        using var deadline = Limit(DetachWithin);
        var (lost, follower) = (NodeId.Parse(volume.NodeId), NodeId.Parse(place.NodeId));
        try
        {
            await _region.DetachStandbyAsync(volume, place, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (IsSilence(e))
        {
            services.Log.LogWarning("The standby of volume {Volume} cannot take over yet: {Problem}", volume.Name, e.Message);
            return false;
        }

        // A new leader waits minutes for nodes that it has not heard from, and so would the replacements of their allocations.
        if (_region.State.FindNode(lost) is { Status: NodeStatus.Ready or NodeStatus.Initializing })
        {
            var reason = $"neither the servers nor the standby of volume {volume.Name} reach it";
            await services.Records.SendAsync(context => new UpdateNodeStatus(context, lost, NodeStatus.Down, reason), cancellationToken).ConfigureAwait(false);
        }

        var moved = await ChangeAsync(volume, (state, known) =>
            state.FindNode(follower) is { } node ? _region.ContinueArchive(known, Standbys.TakeOver(known, node, Guid.NewGuid(), Now), Now) : null)
            .ConfigureAwait(false);
        if (moved) services.Log.LogWarning("The standby of volume {Volume} has taken over from node {Node}", volume.Name, _region.State.NodeNameOf(volume));
        return moved;
    }

    private async Task<bool> StoreAsync(HostVolume volume, Standby? next)
    {
        var isStored = await ChangeAsync(volume, (_, known) => known.WithStandby(next)).ConfigureAwait(false);
        if (isStored && next is not null && next.Phase != volume.Data?.Standby?.Phase)
            services.Log.LogInformation("The standby of volume {Volume} is now {Phase}", volume.Name, next.Phase);
        return isStored;
    }

    /// <summary>Changes the volume, unless what the decision was based on has changed.</summary>
    private async Task<bool> ChangeAsync(HostVolume seen, Func<RegionState, HostVolume, HostVolume?> change)
    {
        return (await services.Records.ChangeAsync(Changed, cancellationToken).ConfigureAwait(false)).Count > 0;

        IEnumerable<HostVolume> Changed(RegionState state)
        {
            if (Find(state) is not { } known || IsHeld(known)) return [];
            if (known.Generation != seen.Generation || known.Data?.Standby != seen.Data?.Standby) return [];
            return change(state, known) is { } changed ? [changed] : [];
        }
    }

    private bool IsSilence(Exception e) =>
        e is ClientCallException or ClientUnreachableException or OperationCanceledException && !cancellationToken.IsCancellationRequested;

    private CancellationTokenSource Limit(TimeSpan within)
    {
        var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(within);
        return deadline;
    }
}
