using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Server.Volumes;

/// <summary>Gives the nodes of a primary and of its standby the stored orders, and makes <see cref="StandbyFacts"/> of their answers.</summary>
internal sealed class StandbyPoll(VolumeServices services, CancellationToken cancellationToken)
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestFailure = TimeSpan.FromMinutes(1);

    /// <summary>In a crash loop, an instance seems to serve for a moment after each start.</summary>
    private static readonly TimeSpan SteadyAfter = TimeSpan.FromSeconds(5);

    private readonly IRegion _region = services.Region;
    private readonly TimeProvider _time = services.Time;
    private long _primaryHeard = services.Time.GetTimestamp();
    private long _followerHeard = services.Time.GetTimestamp();
    private long _homeWorked = services.Time.GetTimestamp();
    private long _followerWorked = services.Time.GetTimestamp();
    private long _excusedAt = services.Time.GetTimestamp();
    private long _unservedAt = services.Time.GetTimestamp();
    private ulong? _servedVersion;
    private DatabaseLayout? _layout;
    private StandbyFacts _last = new();

    /// <summary>Whether the primary's node has answered the last poll.</summary>
    public bool HasPrimaryAnswered => _last.Primary is not null;

    public async Task<StandbyFacts> AskAsync(RegionState state, IReadOnlyList<HostVolume> volumes, Standby standby)
    {
        var volume = volumes[0];
        var (primary, follower) = await AskBothAsync(state, volumes, standby).ConfigureAwait(false);
        var home = state.NodeOf(volume);
        var other = state.StandbyNodeOf(volume);
        var hasFollowerFailed = state.HasFailedFor(other, volume);
        var hasHomeFailed = state.HasFailedFor(home, volume) && !hasFollowerFailed;
        if (primary is not null) _primaryHeard = _time.GetTimestamp();
        if (follower is not null || standby.Place is null) _followerHeard = _time.GetTimestamp();
        if (!hasHomeFailed) _homeWorked = _time.GetTimestamp();
        if (!hasFollowerFailed) _followerWorked = _time.GetTimestamp();
        var (unservedFor, hasCrashed) = standby.Files is null ? ObserveDatabase(state, volume, primary, follower) : ObserveService(state, volume);
        _layout = primary?.Layout ?? _layout;
        var needsProbe = primary is null && home is not null;
        return _last = new StandbyFacts
        {
            IsWanted = state.FitsJobs(volume),
            IsIdle = state.IsIdle(volume),
            Obstacle = Standbys.Obstacle(state, volume),
            LacksServers = _region.CountVoters() < Standbys.FewestServers,
            Primary = primary,
            IsMachineUp = needsProbe && await _region.IsMachineUpAsync(home!, cancellationToken).ConfigureAwait(false),
            PrimarySilence = _time.GetElapsedTime(_primaryHeard),
            IsPrimaryDown = home is null or { Status: NodeStatus.Down or NodeStatus.Disconnected },
            NodeFailedFor = hasHomeFailed ? _time.GetElapsedTime(_homeWorked) : null,
            UnservedFor = unservedFor,
            HasCrashed = hasCrashed,
            IsForced = standby.IsForced(_time.GetUtcNow()),
            Follower = follower,
            FollowerSilence = _time.GetElapsedTime(_followerHeard),
            IsFollowerLeaving = other is null or { Status: NodeStatus.Ready, Eligibility: NodeEligibility.Ineligible }
                || _time.GetElapsedTime(_followerWorked) > LongestFailure,
        };
    }

    // The standby is a client of the database, and so sees whether it serves.
    private (TimeSpan UnservedFor, bool HasCrashed) ObserveDatabase(RegionState state, HostVolume volume, PrimaryReport? primary, FollowerReport? follower)
    {
        if (state.ExcusesOutage(volume, _time.GetUtcNow())) _excusedAt = _time.GetTimestamp();
        var lostFor = follower?.LostFor ?? TimeSpan.Zero;
        var unexcusedFor = _time.GetElapsedTime(_excusedAt);
        return (lostFor < unexcusedFor ? lostFor : unexcusedFor, primary?.IsAbsent == true);
    }

    // A version that has never served on this node may be at fault itself.
    private (TimeSpan UnservedFor, bool HasCrashed) ObserveService(RegionState state, HostVolume volume)
    {
        var service = state.FindService(volume);
        var serving = service is null ? null : state.FindServingVersion(volume, service);
        if (serving is null) _unservedAt = _time.GetTimestamp();
        var servesSteadily = _time.GetElapsedTime(_unservedAt) >= SteadyAfter;
        if (servesSteadily) _servedVersion = serving;

        var isOutage = !servesSteadily && service is not null && service.Job.Version == _servedVersion && !state.ExcusesOutage(volume, _time.GetUtcNow());
        if (!isOutage) _excusedAt = _time.GetTimestamp();
        return isOutage && serving is null ? (_time.GetElapsedTime(_excusedAt), state.HasCrashed(volume, service!)) : default;
    }

    private async Task<(PrimaryReport?, FollowerReport?)> AskBothAsync(RegionState state, IReadOnlyList<HostVolume> volumes, Standby standby)
    {
        var volume = volumes[0];
        var password = Convert.ToHexStringLower(services.Keyring.Derive($"standby {volume.Id} {standby.Place?.Generation}"));
        var order = new StandbyOrder(standby, password) { IsIdle = state.IsIdle(volume) };
        var forPrimary = order with
        {
            Output = _last.Follower?.Output,
            Stamp = _last.Follower?.GrantedStamp,
            LeaseEndpoint = FindLeaseEndpoint(state, volume),
            CanSwitch = state.CanSwitch(volume, _time.GetUtcNow()),
            MustYield = StandbyRules.MustYield(standby, _last),
        };
        var forFollower = order with { Source = SourceOf(state, volume), Stamp = _last.Primary?.Stamp };
        var leading = TryAskAsync(volume.NodeId, VolumeMethods.LeadStandby, volumes, forPrimary, StreamJson.Default.PrimaryReport);
        var (follower, failure) = standby is { Place: { } place, Phase: not StandbyPhase.TakingOver }
            ? await TryAskAsync(place.NodeId, VolumeMethods.FollowPrimary, volumes, forFollower, StreamJson.Default.FollowerReport).ConfigureAwait(false)
            : default;

        // A node that refuses lacks the files, and counts as lost.
        var (primary, _) = await leading.ConfigureAwait(false);
        if (failure is not null) follower = new FollowerReport(standby.Epoch) { Problem = failure.Message.TrimEnd('.') };
        return (primary, follower);
    }

    // Members of the mesh may have no other way to each other.
    private string? FindLeaseEndpoint(RegionState state, HostVolume volume)
    {
        if (_last.Follower?.LeasePort is not (> 0 and <= IPEndPoint.MaxPort and var port)) return null;
        if (state.StandbyNodeOf(volume) is not { } follower || state.NodeOf(volume) is not { } home) return null;
        var meshAddress = MeshKeys.NetworkOf(home) is null ? null : MeshKeys.Address.Read(follower.Attributes);
        return IPAddress.TryParse(meshAddress ?? NodeKeys.IpAddress.Read(follower.Attributes), out var address) ? new IPEndPoint(address, port).ToString() : null;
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
        string node, string method, IReadOnlyList<HostVolume> volumes, StandbyOrder order, JsonTypeInfo<T> type)
    {
        using var deadline = new CallDeadline(AnswerWithin, _time, cancellationToken);
        try
        {
            var answer = await _region.AskAsync(NodeId.Parse(node), method, new VolumeWork(volumes) { Order = order }, deadline.Token).ConfigureAwait(false);
            return (JsonSerializer.Deserialize(answer, type), null);
        }
        catch (ClientCallException e) when (e.Status <= 500)
        {
            return (default, e);
        }
        catch (Exception e) when (VolumeCalls.IsSilence(e) && !cancellationToken.IsCancellationRequested)
        {
            return default;
        }
    }
}
