using System.Collections.Concurrent;
using System.Collections.Frozen;
using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Server.Leader;
using Actors.Server.Serialization;
using Actors.Server.Storage.Raft;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace Actors.Server.Hosting;

/// <summary>The servers of the region as this one knows them: written by <see cref="ServerDirectoryActor"/>, read by anyone.</summary>
internal sealed class ServerDirectory
{
    private volatile IReadOnlyList<ServerMember> _members = [];
    private volatile SilenceReport? _silence;

    /// <summary>All servers known, by name.</summary>
    public IReadOnlyList<ServerMember> Members
    {
        get => _members;
        set => _members = value;
    }

    /// <summary>The Akka addresses of all other servers that were met and did not leave in order: where to look for the cluster after having been removed from it.</summary>
    public ConcurrentDictionary<Address, string> Peers { get; } = [];

    /// <summary>How the other servers that were heard a moment ago stand in the replicated log.</summary>
    public IReadOnlyList<RaftStatus> RaftServers { get; set; } = [];

    /// <summary>What not all servers of the region know yet, each with a server that lacks it.</summary>
    public FrozenDictionary<string, string> MissingFeatures { get; set; } = FrozenDictionary<string, string>.Empty;

    /// <summary>What the leader last said of silent nodes.</summary>
    public SilenceReport? Silence
    {
        get => _silence;
        set => _silence = value;
    }

    /// <summary>Why a server of an old release that keeps asking to join is refused, or null if there is none.</summary>
    public string? Refusal { get; set; }

    /// <summary>Members of this server's Akka cluster that say they belong to another one. Akka marks a server as up without asking it again.</summary>
    public IReadOnlySet<Address> Outsiders { get; set; } = FrozenSet<Address>.Empty;

    /// <summary>The clocks of the others.</summary>
    public ServerClocks Clocks { get; } = new();

    /// <summary>How far the leader's clock is ahead of this server's.</summary>
    public TimeSpan LeaderOffset => Leader is { } leader ? Clocks.OffsetOf(leader.ClusterAddress) : TimeSpan.Zero;

    public ServerMember? Leader => _members.FirstOrDefault(m => m.IsLeader);

    /// <summary>The client links of the servers that are alive.</summary>
    public IReadOnlyList<string> RpcAddresses => [.. _members.Where(m => m.Status == "alive").Select(m => m.RpcAddress)];

    public bool HasAllAlive(int expected)
    {
        var members = _members;
        return members.Count >= expected && members.All(member => member.Status == "alive");
    }
}

/// <summary>Learns of every server where it answers: gossip tells the Akka address only, so each is asked for the rest.</summary>
internal sealed class ServerDirectoryActor : UntypedActor, IWithTimers
{
    /// <summary>Its name below <c>/user</c>, the same on every server.</summary>
    public const string ActorName = "servers";

    private static readonly TimeSpan AskInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RaftStatusLasts = TimeSpan.FromSeconds(3);

    /// <summary>Gossip tells every member of a new one within this time.</summary>
    private static readonly TimeSpan GossipTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromMinutes(1);

    private readonly Func<ServerInfo> _self;
    private readonly ClusterDiscovery _discovery;
    private readonly ServerDirectory _directory;
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly TimeProvider _time = ClockSetup.Of(Context.System);
    private readonly Dictionary<Address, Member> _members = [];
    private readonly HashSet<Address> _unreachable = [];
    private readonly Dictionary<Address, ServerInfo> _infos = [];
    private readonly Dictionary<string, ServerMember> _failed = [];
    private readonly Dictionary<Address, ServerInfo> _lastInfos = [];
    private readonly HashSet<Address> _forgotten = [];
    private readonly HashSet<Address> _refused = [];
    private readonly Dictionary<Address, (RaftStatus Status, long At)> _raft = [];
    private readonly Dictionary<Address, long> _disownedSince = [];
    private Address? _elected;
    private readonly Func<int> _majority;
    private bool _formed;

    /// <param name="self">What this server tells of itself.</param>
    /// <param name="discovery">Learns who is there, and in which cluster.</param>
    /// <param name="directory">Where the result goes.</param>
    /// <param name="majority">Before so many servers are members, none leads.</param>
    public ServerDirectoryActor(Func<ServerInfo> self, ClusterDiscovery discovery, ServerDirectory directory, Func<int> majority)
    {
        _self = self;
        _discovery = discovery;
        _directory = directory;
        _majority = majority;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(LeaderChanged));
        Timers.StartPeriodicTimer("ask", AskAgain.Instance, AskInterval);
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        Context.System.EventStream.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            // Without an answer, it does not try to join. Its own answer shows when it has been upgraded.
            case WhoAreYou when _refused.Contains(Sender.Path.Address):
                Sender.Tell(new WhoAreYou());
                break;
            case WhoAreYou:
                Sender.Tell(Answer(Sender.Path.Address));
                break;
            case ServerInfo info when FindRefusal(info) is { } reason:
                Refuse(info, reason);
                break;
            case ServerInfo info:
                if (_refused.Remove(Address.Parse(info.ClusterAddress)))
                    _directory.Refusal = null;
                _discovery.Answered(Address.Parse(info.ClusterAddress), info.Members is { Count: > 0 } members ? [.. members.Select(Address.Parse)] : null);
                _infos[Address.Parse(info.ClusterAddress)] = _lastInfos[Address.Parse(info.ClusterAddress)] = info;
                _directory.Peers[Address.Parse(info.ClusterAddress)] = info.Name;
                _failed.Remove(info.Name);
                CompareClusters(info);
                _forgotten.Remove(Address.Parse(info.ClusterAddress));
                if (info.Raft is { } raft && info.ClusterAddress != _cluster.SelfAddress.ToString())
                    _raft[Address.Parse(info.ClusterAddress)] = (raft, _time.GetTimestamp());
                Publish();
                break;
            case LeaderChanged changed:
                _elected = changed.Address;
                Publish();
                break;
            case ForgetServer gone:
                _forgotten.Add(Address.Parse(gone.ClusterAddress));
                _directory.Peers.TryRemove(Address.Parse(gone.ClusterAddress), out _);
                _lastInfos.Remove(Address.Parse(gone.ClusterAddress));
                foreach (var name in _failed.Values.Where(f => f.ClusterAddress == gone.ClusterAddress).Select(f => f.Name).ToList())
                    _failed.Remove(name);
                Publish();
                break;
            case ClusterEvent.MemberRemoved removed:
                Forget(removed);
                Publish();
                break;
            case ClusterEvent.IMemberEvent changed when changed.Member.HasRole(ServerConfig.Role):
                _members[changed.Member.Address] = changed.Member;
                AskMembers();
                Publish();
                break;
            case ClusterEvent.IMemberEvent:
                break;
            case ClusterEvent.UnreachableMember unreachable:
                _unreachable.Add(unreachable.Member.Address);
                Publish();
                break;
            case ClusterEvent.ReachableMember reachable:
                _unreachable.Remove(reachable.Member.Address);
                Publish();
                break;
            case RefusalEnded:
                _directory.Refusal = null;
                break;
            case AskAgain:
                var before = _infos.GetValueOrDefault(_cluster.SelfAddress);
                AskMembers();
                var self = _infos[_cluster.SelfAddress];
                if (self.Raft is not null || (self.CertificateExpires, self.DiskFill) != (before?.CertificateExpires, before?.DiskFill))
                    Publish();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>A server that has just begun a cluster is no member of it yet, but the one that asks must know.</summary>
    private ServerInfo Answer(Address asker)
    {
        var begun = _discovery.Asked(asker);
        var info = _self() with { IsStopping = CoordinatedShutdown.Get(Context.System).ShutdownReason is not null };
        return begun && info.Members is null or { Count: 0 } ? info with { Members = [info.ClusterAddress] } : info;
    }

    private void CompareClusters(ServerInfo info)
    {
        var address = Address.Parse(info.ClusterAddress);
        var areBothUp = _cluster.SelfMember.Status == MemberStatus.Up && _members.GetValueOrDefault(address)?.Status == MemberStatus.Up;
        var lacksThisServer = info.Members is { Count: > 0 } members && !members.Contains(_cluster.SelfAddress.ToString());
        if (areBothUp && lacksThisServer) _disownedSince.TryAdd(address, _time.GetTimestamp());
        else _disownedSince.Remove(address);
    }

    private string? FindRefusal(ServerInfo info) => ReleaseRule.FindRefusal($"Server {info.Name}", info.KnownVersion, _self().KnownVersion);

    /// <summary>Of two servers that cannot work together, the one that came later gives way, so that a working cluster is not disturbed.</summary>
    private void Refuse(ServerInfo info, string reason)
    {
        var address = Address.Parse(info.ClusterAddress);
        if (_refused.Add(address))
            _log.Error("{Reason}", reason);

        _directory.Refusal = $"{reason}.";
        Timers.StartSingleTimer("refusal", RefusalEnded.Instance, RefusalLasts);
        _discovery.Refused(address, [.. (info.Members ?? []).Select(Address.Parse)], reason);
        var self = _cluster.SelfMember;
        if (self.Status == MemberStatus.Up && _members.TryGetValue(address, out var member) && self.IsOlderThan(member))
            _cluster.Down(address);
    }

    private void AskMembers()
    {
        _infos[_cluster.SelfAddress] = _self();
        foreach (var address in _members.Keys.Where(a => a != _cluster.SelfAddress))
            Context.ActorSelection(new RootActorPath(address) / "user" / ActorName).Tell(new WhoAreYou());
    }

    /// <summary>A server that was downed is still listed, as failed, until it comes back: people want to see it.</summary>
    private void Forget(ClusterEvent.MemberRemoved removed)
    {
        _members.Remove(removed.Member.Address);
        _unreachable.Remove(removed.Member.Address);
        _disownedSince.Remove(removed.Member.Address);
        if (removed.PreviousStatus == MemberStatus.Exiting)
        {
            _directory.Peers.TryRemove(removed.Member.Address, out _);
            if (_lastInfos.GetValueOrDefault(removed.Member.Address) is { Raft: null })
                _lastInfos.Remove(removed.Member.Address);
        }

        if (_infos.Remove(removed.Member.Address, out var info) && removed.PreviousStatus == MemberStatus.Down && !_forgotten.Contains(removed.Member.Address))
            _failed[info.Name] = ToMember(info, "failed", isLeader: false);
    }

    private void Publish()
    {
        _infos[_cluster.SelfAddress] = _self();
        _formed |= _members.Values.Count(m => m.Status == MemberStatus.Up) >= _majority();
        _directory.Outsiders = _disownedSince.Where(since => _time.GetElapsedTime(since.Value) > GossipTime).Select(since => since.Key).ToHashSet();
        _directory.MissingFeatures = FeatureRules.FindMissing(_lastInfos.Values.Where(WillReadLog), Features.Added);
        _directory.RaftServers = [.. _raft.Values.Where(r => _time.GetElapsedTime(r.At) < RaftStatusLasts).Select(r => r.Status)];
        var leader = _infos[_cluster.SelfAddress].Raft is not null ? _members.Values.FirstOrDefault(m => m.Address == _elected)
            : _formed
            ? _members.Values.Where(m => m.Status is MemberStatus.Up or MemberStatus.Leaving).OrderBy(m => m, Member.AgeOrdering).FirstOrDefault()
            : null;
        var alive = from member in _members.Values
                    where member.Status is not (MemberStatus.Joining or MemberStatus.WeaklyUp) && _infos.ContainsKey(member.Address)
                    let info = _infos[member.Address]
                    let gone = _unreachable.Contains(member.Address) || _directory.Outsiders.Contains(member.Address)
                    let status = gone ? "failed" : member.Status is MemberStatus.Leaving or MemberStatus.Exiting ? "leaving" : "alive"
                    select ToMember(info, status, isLeader: !gone && member.Equals(leader)) with { DiskFill = info.DiskFill };
        var members = alive.Concat(_failed.Values).Concat(FindStoppedVoters()).DistinctBy(m => m.Name);
        _directory.Members = [.. members.OrderBy(m => m.Name, StringComparer.Ordinal)];
    }

    /// <summary>A server that stops in order leaves Akka's cluster, but still counts for the majority of the replicated log.</summary>
    private IEnumerable<ServerMember> FindStoppedVoters()
    {
        var voters = _infos[_cluster.SelfAddress].Raft?.Members ?? [];
        return
            from last in _lastInfos
            where !_members.ContainsKey(last.Key) && voters.Contains(last.Value.Raft?.Address)
            where last.Key != _cluster.SelfAddress
            select ToMember(last.Value, "stopped", isLeader: false);
    }

    /// <summary>A server that is away reads what is written meanwhile when it returns, unless it has left the replicated log.</summary>
    private bool WillReadLog(ServerInfo info) =>
        _members.ContainsKey(Address.Parse(info.ClusterAddress)) || info.Raft is not { } raft || _infos[_cluster.SelfAddress].Raft?.Members.Contains(raft.Address) != false;

    private static ServerMember ToMember(ServerInfo info, string status, bool isLeader) =>
        new(info.Name, info.HttpAddress, info.RpcAddress, info.ClusterAddress, status, isLeader, Log: LogOf(info), CertificateExpires: info.CertificateExpires)
        {
            Version = info.KnownVersion,
            Datacenter = info.Datacenter ?? ServerMember.Unknown,
        };

    private static ServerLog? LogOf(ServerInfo info) => info.Raft is { } raft
        ? new ServerLog(raft.Address, raft.Role is RaftRole.Follower or RaftRole.Leader, raft.Term, raft.LastRow, raft.Members) { Fault = raft.Fault }
        : null;

    private sealed record RefusalEnded : INoSerializationVerificationNeeded
    {
        public static RefusalEnded Instance { get; } = new();
    }

    private sealed record AskAgain : INoSerializationVerificationNeeded
    {
        public static AskAgain Instance { get; } = new();
    }
}
