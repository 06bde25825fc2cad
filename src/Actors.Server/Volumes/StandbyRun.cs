using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Volumes;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Volumes;

/// <summary>Keeps the standby of one volume and its companions: asks both nodes, lets <see cref="StandbyRules"/> decide, and stores the result.</summary>
internal sealed class StandbyRun(VolumeServices services, string volumeId, long term, CancellationToken cancellationToken)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DetachWithin = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan PullWithin = TimeSpan.FromMinutes(30);

    /// <summary>The choice of a node builds a table of all nodes.</summary>
    private static readonly TimeSpan ChooseEvery = TimeSpan.FromSeconds(10);

    private readonly IRegion _region = services.Region;
    private readonly StandbyPoll _poll = new(services, cancellationToken);
    private readonly HashSet<(string Node, string Name, ulong Version)> _pulled = [];
    private DateTimeOffset _chooseAt;

    private DateTimeOffset Now => services.Time.GetUtcNow();

    /// <summary>Ends when the volume needs no standby any more, or has other data.</summary>
    public async Task RunAsync()
    {
        await services.Keyring.CheckMasterAsync(_region, cancellationToken).ConfigureAwait(false);
        await using var rounds = new MirrorRounds(services, term);
        for (var generation = Find(_region.State)?.Generation; ; await Task.Delay(Interval, services.Time, cancellationToken).ConfigureAwait(false))
        {
            var state = _region.State;
            if (Find(state) is not { } volume || volume.Generation != generation) return;
            if (volume.Data?.Standby is { } standby) await StepAsync(state, state.SharingStandby(volume), standby, rounds).ConfigureAwait(false);
            else if (state.WantsStandby(volume) || state.IsLeased(volume)) await services.Records.ChangeAsync(Begin, cancellationToken).ConfigureAwait(false);
            else return;
        }
    }

    private static bool IsHeld(HostVolume volume)
    {
        var isFailingOver = volume.Data?.Standby?.Phase == StandbyPhase.TakingOver;
        return volume.IsDisputed() || (!isFailingOver && !volume.Admits(VolumeOperationKind.Move, Requester.Failover));
    }

    private HostVolume? Find(RegionState state) => state.Term == term ? state.Operator.HostVolumes.GetValueOrDefault(volumeId) : null;

    private IEnumerable<HostVolume> Begin(RegionState state)
    {
        if (Find(state) is not { } volume) return [];
        var standby = StandbyRules.Begin(Now) with { Files = state.WantedFiles(volume) };
        var volumes = standby.Files is null ? [volume] : state.WithCompanions(volume);

        // No job wants this record, so it ends as soon as its first order has released the lease.
        if (standby.Files is null && state.IsLeased(volume)) standby = standby with { Files = new MirroredFiles(MirroredFiles.LeastLoss, [volume.Id]) };
        return volumes.Any(member => member.Data?.Standby is not null || IsHeld(member)) ? [] : volumes.Select(member => member.WithStandby(standby));
    }

    private async Task StepAsync(RegionState state, IReadOnlyList<HostVolume> volumes, Standby standby, MirrorRounds rounds)
    {
        var volume = volumes[0];
        if (volume.Id != volumeId || volumes.Any(member => member.IsDisputed())) return;
        if (standby.Phase == StandbyPhase.TakingOver && await TryTakeOverAsync(volume).ConfigureAwait(false)) return;

        // Writers that an operation stops need their lease until they have ended.
        var facts = await _poll.AskAsync(state, volumes, standby).ConfigureAwait(false);
        services.Primaries.Record(volume, StandbyRules.IsPrimaryRunning(standby, facts));
        if (volumes.Any(IsHeld)) return;
        if (standby.Files is not null && volume.Data!.Operation?.IsSwitchover() != true)
        {
            await rounds.ContinueAsync(volumes, standby, facts).ConfigureAwait(false);
            if (facts.Follower is { Problem: null } follower) facts = facts with { Follower = follower with { Problem = rounds.Problem } };
            PullImages(state, volumes);
        }

        await ReplaceStrandedAsync(volume).ConfigureAwait(false);
        var next = Decide(state, volume, standby, facts);
        if (next == standby || !await StoreAsync(volume, next).ConfigureAwait(false)) return;
        if (next is { Phase: StandbyPhase.TakingOver }) await TryTakeOverAsync(volume.WithStandby(next)).ConfigureAwait(false);
    }

    private async Task ReplaceStrandedAsync(HostVolume volume)
    {
        var state = _region.State;
        if (Standbys.FindFailedBeforeFailover(state, volume).FirstOrDefault() is { } failed)
            await services.Records.SendAsync(context => new EvaluateJob(context, failed.JobId, ForceReschedule: true), cancellationToken).ConfigureAwait(false);

        foreach (var onNode in Standbys.FindStranded(state, volume, Now).GroupBy(allocation => allocation.NodeId))
        {
            // Instances keep serving while only their agent is away.
            var node = state.FindNode(onNode.Key)!;
            var isUnheard = node.Status == NodeStatus.Initializing && !state.HasFailedFor(node, volume);
            if (isUnheard && await _region.IsMachineUpAsync(node, cancellationToken).ConfigureAwait(false)) continue;
            foreach (var stranded in onNode) await services.Records.StopAsync(stranded, cancellationToken).ConfigureAwait(false);
        }
    }

    private Standby? Decide(RegionState state, HostVolume volume, Standby standby, StandbyFacts facts)
    {
        var next = StandbyRules.Next(standby, facts, Now);
        if (next is { Files: not null } && facts.IsWanted) next = next with { Files = state.WantedFiles(volume) };
        if (next is { Place: { } place }) return next with { Place = VolumeDestination.WithRoom(state, volume, place) };
        var hasSource = facts.Primary is { } primary && (standby.Files is not null || primary.Layout is not null);
        var needsPlace = next == standby && hasSource && facts is { IsWanted: true, IsIdle: false, Obstacle: null };
        return needsPlace && Now >= _chooseAt ? Place(state, volume, standby) : next;
    }

    private Standby Place(RegionState state, HostVolume volume, Standby standby)
    {
        _chooseAt = Now + ChooseEvery;
        if (!_region.HasServersForStandbys()) return standby with { Problem = Standbys.TooFewServers };
        var (place, why) = VolumeDestination.ChooseForStandby(state, volume, Now);
        return place is null ? standby with { Problem = why } : StandbyRules.At(standby, place);
    }

    // A pull that fails is repeated when the task starts there.
    private void PullImages(RegionState state, IReadOnlyList<HostVolume> volumes)
    {
        if (volumes[0].SyncedStandby() is not { } place) return;
        foreach (var claim in volumes.SelectMany(state.ClaimsOf))
        {
            if (!_pulled.Add((place.NodeId, claim.Name, claim.JobVersion))) continue;
            _ = Task.Run(async () =>
            {
                using var deadline = Limit(PullWithin);
                await _region.PullImagesAsync(NodeId.Parse(place.NodeId), claim, next: null, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            });
        }
    }

    // Once the standby has stopped, the old primary can neither acknowledge a commit nor get a lease, wherever it is.
    private async Task<bool> TryTakeOverAsync(HostVolume volume)
    {
        var standby = volume.Data!.Standby!;
        using var deadline = Limit(DetachWithin);
        try
        {
            foreach (var member in _region.State.SharingStandby(volume))
                await _region.DetachStandbyAsync(member, standby.Place!, deadline.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (VolumeCalls.IsSilence(e) && !cancellationToken.IsCancellationRequested)
        {
            services.Log.LogWarning("The standby of volume {Volume} cannot take over yet: {Problem}", volume.Name, e.Message);
            return false;
        }

        await GiveUpNodeAsync(volume).ConfigureAwait(false);
        var moveId = _region.CreateId();
        var moved = await ChangeAsync(volume, TakeOver).ConfigureAwait(false);
        if (moved) services.Log.LogWarning("The standby of volume {Volume} has taken over from node {Node}", volume.Name, _region.State.NodeNameOf(volume));
        return moved;

        // Files lack the end of what a database has archived.
        HostVolume? TakeOver(RegionState state, HostVolume known)
        {
            if (state.StandbyNodeOf(known) is not { } node) return null;
            var next = Standbys.TakeOver(known, node, moveId, Now);
            return standby.Files is null ? ArchiveRules.Link(known, next, Now) : next;
        }
    }

    // A new leader waits minutes for nodes that it has not heard from, and so would the replacements of their allocations.
    private Task GiveUpNodeAsync(HostVolume volume)
    {
        var state = _region.State;
        if (state.NodeOf(volume) is not { Status: NodeStatus.Ready or NodeStatus.Initializing } lost) return Task.CompletedTask;
        if (_poll.HasPrimaryAnswered || state.HasFailedFor(lost, volume)) return Task.CompletedTask;
        var reason = $"neither the servers nor the standby of volume {volume.Name} reach it";
        return services.Records.SendAsync(context => new UpdateNodeStatus(context, lost.Id, NodeStatus.Down, reason), cancellationToken);
    }

    private async Task<bool> StoreAsync(HostVolume volume, Standby? next)
    {
        var isStored = await ChangeAsync(volume, (_, known) => known.WithStandby(next)).ConfigureAwait(false);
        if (isStored && next is not null && next.Phase != volume.Data?.Standby?.Phase)
            services.Log.LogInformation("The standby of volume {Volume} is now {Phase}", volume.Name, next.Phase);
        return isStored;
    }

    /// <summary>Changes the volumes of the standby, unless what the decision was based on has changed.</summary>
    private async Task<bool> ChangeAsync(HostVolume seen, Func<RegionState, HostVolume, HostVolume?> change)
    {
        return (await services.Records.ChangeAsync(Changed, cancellationToken).ConfigureAwait(false)).Count > 0;

        IEnumerable<HostVolume> Changed(RegionState state)
        {
            if (Find(state) is not { } known || known.Generation != seen.Generation || known.Data?.Standby != seen.Data?.Standby) return [];
            var volumes = state.SharingStandby(known);
            return volumes.Any(IsHeld) ? [] : volumes.Select(member => change(state, member)).OfType<HostVolume>();
        }
    }

    private CallDeadline Limit(TimeSpan within) => new(within, services.Time, cancellationToken);
}
