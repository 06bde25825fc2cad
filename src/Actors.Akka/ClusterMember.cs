using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;

namespace Actors.Clustering;

/// <summary>Makes an actor system a member of its job's cluster, and keeps its locks until it has terminated.</summary>
internal sealed class ClusterMember : IExtension
{
    private const string ResponderName = "actors-cluster";
    private const int MaxMissedHeartbeats = 8;

    private static readonly TimeSpan JoinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PeerLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan JoinLimit = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan LeaveLimit = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(10);

    private readonly TaskEnvironment _task = TaskEnvironment.OfProcess;
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly CancellationTokenSource _terminated = new();
    private readonly ExtendedActorSystem _system;
    private readonly ILoggingAdapter _log;
    private readonly RegionApi _region;
    private readonly ClusterLock _lock;
    private readonly Address _self;
    private readonly TimeSpan _heartbeatInterval;
    private volatile bool _reachesRegion = true;
    private volatile bool _isSettled;
    private volatile bool _isLast;
    private int _missedHeartbeats;

    private ClusterMember(ExtendedActorSystem system)
    {
        var ttl = system.Settings.Config.GetTimeSpan("akka.coordination.lease.actors.ttl");
        if (ttl < MinTtl)
            throw new ConfigurationException($"akka.coordination.lease.actors.ttl is {ttl.TotalSeconds} s, expected at least {MinTtl.TotalSeconds} s.");
        var paths = new LockPaths(_task.Job, system.Name);
        _system = system;
        _log = Logging.GetLogger(system, "Actors.Akka");
        _self = system.Provider.DefaultAddress;
        _heartbeatInterval = ttl / 4;
        _region = new RegionApi(_task);
        _lock = new ClusterLock(_region, paths.Cluster, _self, ttl, _time);
        Leases = new Leases(_region, paths, _self.HostPort(), ttl, _time);
    }

    public Leases Leases { get; }

    private Cluster Cluster => Cluster.Get(_system);

    private CoordinatedShutdown Shutdown => CoordinatedShutdown.Get(_system);

    private IEnumerable<Address> OtherMembers => Cluster.State.Members.Select(member => member.Address).Except([_self]);

    // Empty unless a node can join through this one.
    private string OfferedClusterId => _reachesRegion && Cluster.SelfMember.Status is MemberStatus.Up or MemberStatus.Joining ? _lock.ClusterId ?? "" : "";

    public static ClusterMember Of(ActorSystem system) => system.WithExtension<ClusterMember, Provider>();

    /// <exception cref="ConfigurationException">The application has seed nodes or an address of its own.</exception>
    public void Start()
    {
        if (!Cluster.Settings.SeedNodes.IsEmpty)
            throw new ConfigurationException("Seed nodes can found a second cluster. Remove akka.cluster.seed-nodes: WithActorsCluster finds the members.");
        if (_self != AddressOf(_task.PublicHost, _task.PublicPort))
            throw new ConfigurationException($"Other members cannot reach {_self}. Remove WithRemoting, or call it before WithActorsCluster.");
        _system.SystemActorOf(Props.Create(() => new Responder(this)), ResponderName);
        Shutdown.AddTask(CoordinatedShutdown.PhaseClusterExiting, "actors-last-member", NoteWhetherLast);
        _system.RegisterOnTermination(Close);
        var service = _task.Service;
        Run(() => JoinAndStayAsync(service));
        Run(() => RepeatAsync(Leases.RenewAsync, "renew the leases"));
        Run(() => RepeatAsync(Leases.RemoveDoubtfulAsync, "release leases"));
        if (_task.ReadinessPort is { } port)
            Run(() => ReadinessPort.ServeAsync(port, () => _isSettled && Cluster.SelfMember.Status == MemberStatus.Up, _terminated.Token));
    }

    // A member without its background work would look healthy, and would not be safe.
    private void Run(Func<Task> work) => _ = Task.Run(async () =>
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (Exception e) when (!_terminated.IsCancellationRequested)
        {
            _log.Error(e, "Shutting down: {Problem}", e.Message);
            await Shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance).ConfigureAwait(false);
        }
    });

    private async Task JoinAndStayAsync(string service)
    {
        await JoinAsync(service).ConfigureAwait(false);
        if (_lock.ClusterId is null)
            return;
        Run(() => SettleAsync(service));
        Run(EndWhenIsolatedAsync);
        Run(() => TryAsync(Leases.RemoveExpiredSessionsAsync, "delete expired sessions"));
        await RepeatAsync(RenewClusterLockAsync, "renew the lock of the cluster").ConfigureAwait(false);
    }

    private async Task JoinAsync(string service)
    {
        var reportedAt = _time.GetTimestamp();
        long? askedAt = null;
        while (Cluster.SelfMember.Status == MemberStatus.Removed && Shutdown.ShutdownReason is null)
        {
            string problem;
            try
            {
                var others = await FindOthersAsync(service).ConfigureAwait(false);
                var peers = await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false);
                var seed = await _lock.ChooseSeedAsync(peers).ConfigureAwait(false);
                if (seed is not null)
                {
                    askedAt ??= _time.GetTimestamp();
                    Cluster.Join(seed);
                }

                if (seed == _self)
                {
                    _log.Info("Founded the cluster {ClusterId}", _lock.ClusterId);
                    return;
                }

                problem = seed is not null ? $"{seed} has not accepted this node"
                    : $"The lock of the cluster is held, and no member answers. Asked: {string.Join(", ", peers.Select(peer => peer.Address.HostPort()))}";
            }
            catch (IOException e)
            {
                _lock.RegionFailed();
                problem = e.Message;
            }

            if (askedAt is { } since && _time.GetElapsedTime(since) > JoinLimit)
                throw new TimeoutException($"The cluster {_lock.ClusterId} has not accepted this node within {JoinLimit.TotalSeconds} s.");
            if (_time.GetElapsedTime(reportedAt) > ReportInterval)
            {
                reportedAt = _time.GetTimestamp();
                _log.Warning("Not a member of a cluster yet. {Problem}", problem);
            }

            await Task.Delay(JoinInterval, _time, _terminated.Token).ConfigureAwait(false);
        }
    }

    // The region deregisters an instance before it stops it. Its replacement is ready when it has left, so that an update takes one member at a time.
    private async Task SettleAsync(string service)
    {
        var startedAt = _time.GetTimestamp();
        while (!_isSettled)
        {
            await Task.Delay(JoinInterval, _time, _terminated.Token).ConfigureAwait(false);
            await TryAsync(async () => _isSettled = !OtherMembers.Except(await FindOthersAsync(service).ConfigureAwait(false)).Any(), "list the instances")
                .ConfigureAwait(false);
            _isSettled |= _time.GetElapsedTime(startedAt) > LeaveLimit;
        }
    }

    private async Task<IEnumerable<Address>> FindOthersAsync(string service)
    {
        var instances = await _region.FindInstancesAsync(service, _terminated.Token).ConfigureAwait(false);
        return instances.Where(instance => instance.Job == _task.Job).Select(instance => AddressOf(instance.Host, instance.Port)).Except([_self]);
    }

    private async Task<Peer> AskAsync(Address address)
    {
        try
        {
            var responder = _system.ActorSelection(new RootActorPath(address) / "system" / ResponderName);
            var id = await responder.Ask<string>(ResponderName, PeerLimit).ConfigureAwait(false);
            return new Peer(address, id.Length > 0 ? id : null);
        }
        catch (AskTimeoutException)
        {
            return new Peer(address, null);
        }
    }

    private Address AddressOf(string host, int port) => new(_self.Protocol, _self.System, host.Contains(':') ? $"[{host}]" : host, port);

    private async Task RenewClusterLockAsync()
    {
        try
        {
            if (!await _lock.RenewAsync().ConfigureAwait(false))
                throw new InvalidOperationException("Another cluster was founded while this one could not reach the region.");
            (_reachesRegion, _missedHeartbeats) = (true, 0);
        }
        catch (IOException e)
        {
            // Without leases this member cannot run its shards and singletons. It makes room if others can.
            _reachesRegion = false;
            var peers = await Task.WhenAll(OtherMembers.Select(AskAsync)).ConfigureAwait(false);
            _missedHeartbeats = peers.Any(peer => peer.ClusterId is not null) ? _missedHeartbeats + 1 : 0;
            if (_missedHeartbeats >= MaxMissedHeartbeats)
                throw new InvalidOperationException("This member cannot reach the region, but others can.", e);
            throw;
        }
    }

    // Such a member cannot get the resolver's lease, but would find that out only after the other side has removed it.
    private async Task EndWhenIsolatedAsync()
    {
        var limit = _system.Settings.Config.GetTimeSpan("akka.cluster.split-brain-resolver.stable-after") / 2;
        var connectedAt = _time.GetTimestamp();
        using var timer = new PeriodicTimer(JoinInterval, _time);
        while (await timer.WaitForNextTickAsync(_terminated.Token).ConfigureAwait(false))
        {
            if (_reachesRegion || Cluster.State.Unreachable.IsEmpty)
                connectedAt = _time.GetTimestamp();
            else if (_time.GetElapsedTime(connectedAt) >= limit)
                throw new InvalidOperationException("This member reaches neither the region nor all other members.");
        }
    }

    private async Task RepeatAsync(Func<Task> step, string what)
    {
        using var timer = new PeriodicTimer(_heartbeatInterval, _time);
        while (await timer.WaitForNextTickAsync(_terminated.Token).ConfigureAwait(false))
            await TryAsync(step, what).ConfigureAwait(false);
    }

    private async Task TryAsync(Func<Task> step, string what)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            _log.Warning("Cannot {What}. {Problem}", what, e.Message);
        }
    }

    // A member that was downed does not know who is left.
    private Task<Done> NoteWhetherLast()
    {
        var others = Cluster.State.Members.Where(member => member.Address != _self);
        _isLast = Cluster.SelfMember.Status is MemberStatus.Leaving or MemberStatus.Exiting
            && others.All(member => member.Status is MemberStatus.Leaving or MemberStatus.Exiting);
        return Task.FromResult(Done.Instance);
    }

    // All actors have stopped by now. The process ends after this call, so it must wait. What is not released in time expires.
    private void Close()
    {
        _terminated.Cancel();
        Task.WaitAny([Task.WhenAll(Leases.CloseAsync(), _isLast ? _lock.ReleaseAsync() : Task.CompletedTask)], CloseLimit);
        _region.Dispose();
    }

    private sealed class Provider : ExtensionIdProvider<ClusterMember>
    {
        public override ClusterMember CreateExtension(ExtendedActorSystem system) => new(system);
    }

    /// <summary>Tells other nodes the ID of this member's cluster. Strings need no serializer of their own.</summary>
    private sealed class Responder : ReceiveActor
    {
        public Responder(ClusterMember member) => Receive<string>(_ => Sender.Tell(member.OfferedClusterId));
    }
}
