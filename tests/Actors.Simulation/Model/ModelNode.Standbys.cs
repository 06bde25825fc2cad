using System.Net;
using Actors.Client.Volumes.Databases;
using Actors.Client.Volumes.Mirrors;
using Actors.Ingress.Leases;

namespace Actors.Simulation;

/// <summary>The model of <c>StandbyService</c> and of the proxy's lease renewals. Primaries, leases and grants are the real classes, on real files.</summary>
internal sealed partial class ModelNode
{
    private const int LeasePort = 4652;

    private readonly Dictionary<DataKey, Follower> _followers = [];

    // The memory of the agent.
    private readonly Dictionary<DataKey, Primary> _primaries = [];
    private readonly Dictionary<DataKey, WriterLease> _leases = [];
    private readonly Dictionary<string, long> _endedGenerations = [];

    private Primary PrimaryOf(DataKey key) =>
        _primaries[key] = _primaries.GetValueOrDefault(key) ?? new Primary(new PrimarySettings(FolderOf(LeaseFile.Parent, key)), world.Time);

    private WriterLease LeaseOf(DataKey key) => _leases[key] = _leases.GetValueOrDefault(key) ?? new WriterLease(FolderOf(LeaseFile.Parent, key), Clock);

    private LeaseFile LeaseFileOf(DataKey key) => new(FolderOf(LeaseFile.Parent, key), Clock);

    private void ForgetAgentState()
    {
        _primaries.Clear();
        _leases.Clear();
        _endedGenerations.Clear();
        foreach (var (key, follower) in _followers)
        {
            follower.ReachedAt = null;
            if (follower.Files is null) follower.Source = null;
        }
    }

    private PrimaryReport Lead(HostVolume volume, StandbyOrder order)
    {
        ReadCurrent(volume);
        if (order.Standby.Files is null) return PrimaryOf(DataKey.Of(volume)).Obey(order);
        if (Has(Outage.ReadOnlyDisk)) throw new ClientCallException(500, "Read-only file system");
        var lease = LeaseOf(DataKey.Of(volume));
        var wasBound = lease.IsBound;
        var report = lease.Obey(order);
        _mustRegister |= lease.IsBound != wasBound;
        return report;
    }

    private FollowerReport Follow(HostVolume volume, StandbyOrder order)
    {
        var standby = order.Standby;
        var key = new DataKey(volume.Id, standby.Place!.Generation);
        var hasLaterData = _directories.Keys.Any(other => other.VolumeId == volume.Id && other.Generation >= key.Generation);
        if (key.Generation <= _endedGenerations.GetValueOrDefault(volume.Id) || hasLaterData) return new FollowerReport(standby.Epoch) { IsOutdated = true };
        if (!_followers.TryGetValue(key, out var follower))
        {
            follower = _followers[key] = new Follower();
            Directory.CreateDirectory(FolderOf(GrantFile.Parent, key));
            _mustRegister = true;
        }

        follower.Epoch = Math.Max(follower.Epoch, standby.Epoch);
        var report = standby.Files is null ? FollowDatabase(follower, order) : LeaseGrants.Follow(FolderOf(GrantFile.Parent, key), Clock, order, follower.Epoch);
        return report with { HasFiles = follower.Files is not null, LeasePort = standby.Files is null ? null : LeasePort };
    }

    private FollowerReport FollowDatabase(Follower follower, StandbyOrder order)
    {
        var isCurrent = order.Standby.Epoch == follower.Epoch;
        var mayStart = !Has(Outage.Engine) && (follower.Files is not null || order.Standby.Phase == StandbyPhase.Behind);
        if (isCurrent && order.IsIdle) follower.Source = null;
        else if (isCurrent && mayStart) follower.Source = order.Source?.Host ?? follower.Source;
        follower.ReachedAt = follower.Source is null ? null : follower.ReachedAt ?? world.Time.Elapsed;
        return new FollowerReport(follower.Epoch) { LostFor = world.Time.Elapsed - follower.ReachedAt };
    }

    private IEnumerable<KeyValuePair<DataKey, Follower>> ListConnectedStandbys() =>
        world.Nodes.Where(node => Reaches(node) && node.CanWriteToDisk).SelectMany(node => node._followers).Where(entry => entry.Value.Source == Address);

    private Follower? FindConnectedStandby(DataKey key) => ListConnectedStandbys().FirstOrDefault(entry => entry.Key == key).Value;

    private void Replicate(DataKey database)
    {
        foreach (var (_, follower) in ListConnectedStandbys().Where(entry => entry.Key.Generation > database.Generation))
        {
            follower.Files = _directories[database];
            if (follower.ReachedAt is not null) follower.ReachedAt = world.Time.Elapsed;
        }
    }

    private async Task<byte[]> SendToStandbyAsync(HostVolume volume, StandbyOrder order, NodeCall call)
    {
        var began = world.Time.Elapsed;
        call.Send(world.Wire.Pack(ReadCurrent(volume)));
        await call.ReceiveAsync();
        LeaseOf(DataKey.Of(volume)).NoteCopy(order.Standby.Place!.Generation, world.Time.Elapsed - began);
        return [];
    }

    private async Task<byte[]> ReceiveFromPrimaryAsync(HostVolume volume, StandbyOrder order, NodeCall call)
    {
        var files = world.Wire.Unpack<Files>(await call.ReceiveAsync());
        await call.WorkAsync(mostSeconds: 2);
        var follower = _followers.GetValueOrDefault(new DataKey(volume.Id, order.Standby.Place!.Generation))
            ?? throw new ClientCallException(409, "This node has no standby");

        // A real node runs one round at a time, so a slow one never overwrites a later one.
        if (follower.Files?.Last.Includes(files.Last) != true) follower.Files = files;
        return [1];
    }

    private void DetachStandby(DataKey key, long? archived)
    {
        world.Invariants.CheckDetachedStandby(key);
        if (_followers.GetValueOrDefault(key)?.Files is { } files)
        {
            _directories[key] = files;
            _spool.AddRange(files.Segments.Where(segment => segment.Number > archived).Select(segment => (key, segment)));
        }

        EndStandby(key);
        if (!_directories.ContainsKey(key) || Offers(key)) throw new ClientCallException(404, "This node has no whole standby");
    }

    private void DeleteStandby(DataKey key)
    {
        if (_followers.GetValueOrDefault(key)?.Files is not null) world.Invariants.CheckDeletedStandby(key);
        EndStandby(key);
    }

    private void EndStandby(DataKey key)
    {
        _endedGenerations[key.VolumeId] = Math.Max(_endedGenerations.GetValueOrDefault(key.VolumeId), key.Generation);
        if (_followers.Remove(key)) Directory.Delete(FolderOf(GrantFile.Parent, key), recursive: true);
    }

    private void RenewLeases()
    {
        var uploads = _offered.Values.Where(volume => volume.Name == Shop.VolumeOf(Shop.Web)).Select(DataKey.Of);
        foreach (var key in uploads.Where(key => HasAgent || RunsOn(key))) _ = world.TryAsync(() => RenewAsync(key));
    }

    private async Task RenewAsync(DataKey key)
    {
        if (LeaseFileOf(key).Read() is not { Peer: { } peer } lease) return;
        var request = lease.CreateRequest(Clock.ReadUptime());
        var standby = world.Nodes.Single(node => node.Address == IPEndPoint.Parse(peer.Endpoint).Address.ToString());
        if (!await DeliverAsync(standby) || standby.AnswerRenewal(request) is not { } reply) return;
        if (await standby.DeliverAsync(this)) LeaseFileOf(key).Update(stored => stored.Accept(reply, Clock.ReadUptime()));
    }

    private LeaseMessage? AnswerRenewal(LeaseMessage request)
    {
        var grant = new GrantFile(Path.Combine(folder, GrantFile.Parent, request.Standby), Clock);
        return File.Exists(grant.FilePath) ? grant.Answer(request) : null;
    }

    // A datagram may arrive long after later ones.
    private async Task<bool> DeliverAsync(ModelNode other)
    {
        var canSend = !Has(Outage.Network) || world.History.HasOneWayPartitions;
        var isSent = canSend && !other.Has(Outage.Network) && !world.LosesMessage();
        if (world.LosesMessage()) await world.WaitAsync(world.Random.Next(60));
        return isSent && !Has(Outage.Power) && !other.Has(Outage.Power);
    }

    private sealed class Follower
    {
        public long Epoch { get; set; }

        /// <summary>Null until the first copy is complete.</summary>
        public Files? Files { get; set; }

        /// <summary>The address of the PostgreSQL that its container follows, or null if none runs.</summary>
        public string? Source { get; set; }

        /// <summary>When the agent last saw the container reach its primary, or null if it does not watch one.</summary>
        public TimeSpan? ReachedAt { get; set; }
    }
}
