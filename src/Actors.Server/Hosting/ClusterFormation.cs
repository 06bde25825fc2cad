using Actors.Server.Replica;
using Actors.Server.Storage.Raft;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Server.Hosting;

/// <summary>Brings a starting server into the cluster of its region, and into the replicated log.</summary>
internal sealed class ClusterFormation
{
    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan JoinWithin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LetInWithin = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ListenFirst = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(10);

    private readonly ActorSystem _system;
    private readonly Cluster _cluster;
    private readonly ServerOptions _options;
    private readonly ServerDirectory _directory;
    private readonly RaftNode? _raft;
    private readonly RegionReplica _replica;
    private readonly StartProgress _progress;
    private readonly TimeProvider _time;
    private readonly IReadOnlyList<Address> _known;
    private readonly IReadOnlyList<Address> _stored;
    private readonly HashSet<Address> _silentListeners = [];
    private long _checkedAt;

    /// <exception cref="ArgumentException">A seed is no address.</exception>
    public ClusterFormation(ActorSystem system, ServerOptions options, ServerDirectory directory, RaftNode? raft, RegionReplica replica, StartProgress progress, TimeProvider time)
    {
        (_system, _options, _directory, _raft, _replica, _progress, _time) = (system, options, directory, raft, replica, progress, time);
        _cluster = Cluster.Get(system);

        // One that was removed from a cluster must not begin another one alone, however it is configured: the others may have continued.
        _known = [.. directory.Peers.Keys];
        _stored = PeerFileActor.Read(options.DataDir);
        _ = options.Seeds.Select(seed => SeedAddresses.Parse(seed, _cluster.SelfAddress)).ToList();
        _checkedAt = time.GetTimestamp();
        Discovery = new ClusterDiscovery(_cluster.SelfAddress, Majority, time);
    }

    public ClusterDiscovery Discovery { get; }

    /// <summary>The servers that are to join a region of one get in only when it works: it waits for nobody.</summary>
    public int Majority() => IsOnlyMember ? 1 : ServerConfig.Expected(_options, _directory.Peers.Count + 1);

    /// <summary>The region has this server alone, whatever size it is to have: its log was migrated, or restored from a backup.</summary>
    private bool IsOnlyMember => _raft?.Status is { Members: [var only] } status && only == status.Address;

    /// <summary>Asks the others until one of them can be joined, or this server is to begin.</summary>
    public async Task JoinAsync(IActorRef directory, CancellationToken cancellationToken)
    {
        JoinDecision.Join? joining = null;
        var asked = 0L;
        var begun = _time.GetTimestamp();
        while (_cluster.State.Members.All(m => m.UniqueAddress != _cluster.SelfUniqueAddress))
        {
            // Akka goes on without its cluster actor when that fails, and nobody lets this server in.
            if ((await _system.ActorSelection("/system/cluster").Ask<ActorIdentity>(new Identify(null), Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false)).Subject is null)
                throw new RegionUnavailableException("Akka's cluster actor has failed");

            var servers = await AskOthersAsync(directory, cancellationToken).ConfigureAwait(false);

            // It needs no majority, but the servers that are to join it may have found each other already.
            if (IsOnlyMember && _options.Seeds.Count > 1 && _time.GetElapsedTime(begun) < ListenFirst)
            {
                await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
                continue;
            }

            var isJoinOverdue = joining is not null && _time.GetElapsedTime(asked) > JoinWithin;
            if (joining is not null && !isJoinOverdue)
            {
                await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
                continue;
            }

            // A request to join cannot be taken back, and may be accepted much later. Only a new actor system is free to go elsewhere.
            if (joining is not null && !Discovery.IsInCluster(joining.Members[0]))
                throw new RegionUnavailableException($"{joining.Members[0].HostAndPort()} has not accepted this server, and no longer answers for its cluster");

            switch (joining ?? Discovery.Decide(servers))
            {
                case JoinDecision.Begin:
                    _cluster.Join(_cluster.SelfAddress);
                    break;

                case JoinDecision.Join join:
                    (joining, asked) = (join, _time.GetTimestamp());
                    _progress.WaitingFor = $"{string.Join(", ", join.Members.Select(m => m.HostAndPort()))} to accept it into the cluster";
                    _cluster.JoinSeedNodes(join.Members);
                    break;
                case JoinDecision.Wait wait:
                    _progress.WaitingFor = wait.Reason;
                    break;
            }

            await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A first server is a member at once, and alone: it waits for the majority before it decides anything.</summary>
    public async Task WaitForMajorityAsync(IActorRef directory, CancellationToken cancellationToken)
    {
        var leftOutSince = _time.GetTimestamp();
        while (_cluster.SelfMember.Status != MemberStatus.Up || _cluster.UpServers().Count() < Majority())
        {
            if (!Discovery.IsLeftOut())
                leftOutSince = _time.GetTimestamp();
            _progress.WaitingFor = $"a majority of {Majority()} servers, with {_cluster.UpServers().Count()} in the cluster";
            if (Discovery.IsLeftBehind([.. _cluster.State.Members.Select(m => m.Address)]) || _time.GetElapsedTime(leftOutSince) > LetInWithin)
                throw new RegionUnavailableException("the other servers have a cluster without this one");

            await AskOthersAsync(directory, cancellationToken).ConfigureAwait(false);
            await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>How many servers begin the region. One that only knows whom to join never does.</summary>
    private int FirstServers => _options.BootstrapExpect > 1 || _options.Seeds.Count == 0 ? _options.BootstrapExpect : _options.Seeds.Count > 1 ? _options.Seeds.Count : int.MaxValue;

    /// <summary>Gets this server into the replicated log: as one of those that begin the region, as one that is added later, or as the member that it was before.</summary>
    public async Task JoinLogAsync(RaftNode raft, IActorRef directory, CancellationToken cancellationToken)
    {
        while (!raft.Started.IsCompleted)
        {
            // Its log is being read. If it turns out to be damaged, this server joins as a new one.
            if (raft.WasMember)
            {
                _progress.WaitingFor = "its log to load";
                await Task.WhenAny(raft.Started, _progress.DelayAsync(AskInterval, cancellationToken)).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                continue;
            }

            // What one that has not answered knows may decide.
            var others = _directory.RaftServers;
            var step = others.Count + 1 < _cluster.UpServers().Count()
                ? new FormationStep.Wait("an answer of the other servers")
                : RaftRules.Decide(raft.Status, others, FirstServers);
            switch (step)
            {
                case FormationStep.Form form:
                    await raft.StartAsync(form.Members, cancellationToken).ConfigureAwait(false);
                    break;
                case FormationStep.Join:
                    await raft.StartAsync(null, cancellationToken).ConfigureAwait(false);
                    break;
                case FormationStep.Agree agree:
                    raft.Formation.Agree(agree.Proposal);
                    break;
                case FormationStep.Wait wait:
                    _progress.WaitingFor = wait.Reason;
                    await AskOthersAsync(directory, cancellationToken).ConfigureAwait(false);
                    await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
                    break;
            }
        }

        await raft.ResumeAsync(cancellationToken).ConfigureAwait(false);

        // As soon as it starts sharding, this server hosts its share of the entities. Without the region's log, they could not answer.
        var row = RaftRules.LastCommitted(_directory.RaftServers);
        while (!RaftRules.Follows(raft.Status, row))
        {
            _progress.WaitingFor = raft.Fault is { } fault ? $"its disk: {fault}" : $"the region's log up to row {row}";
            await _progress.DelayAsync(AskInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Asks the seeds, and whom an earlier incarnation knew.</summary>
    /// <returns>Those that may begin a cluster.</returns>
    private async Task<IEnumerable<Address>> AskOthersAsync(IActorRef directory, CancellationToken cancellationToken)
    {
        var self = _cluster.SelfAddress;
        var seeds = new List<Address>();
        foreach (var seed in _options.Seeds)
            seeds.Add(await SeedAddresses.ResolveAsync(SeedAddresses.Parse(seed, self), self, cancellationToken).ConfigureAwait(false));
        var others = seeds.Concat(_known).Distinct().Where(s => s != self).ToList();
        await ThrowIfIgnoredAsync(others).ConfigureAwait(false);

        // A stored address may belong to something else by now, so its silence means nothing.
        foreach (var other in others.Union(_stored).Where(other => other != self))
            _system.ActorSelection(new RootActorPath(other) / "user" / ServerDirectoryActor.ActorName).Tell(new WhoAreYou(), directory);
        return _known.Count == 0 ? seeds : [.. seeds, .. _known, self];
    }

    /// <summary>
    /// After a handshake that timed out on a busy machine, Akka.Remote may never again deliver messages in one direction. Only a new actor system
    /// helps. It waits until a database's log is read, so that no work is lost. A replicated log outlasts the actor system, and needs the others to begin.
    /// </summary>
    private async Task ThrowIfIgnoredAsync(IReadOnlyList<Address> others)
    {
        if (_time.GetElapsedTime(_checkedAt) < LongestSilence || (_raft is null && !_replica.Started.IsCompleted))
            return;

        _checkedAt = _time.GetTimestamp();
        foreach (var other in others)
        {
            // A server opens its port seconds before it answers, so only the second finding in a row counts.
            if (!Discovery.IsSilent(other) || !await DeadServerDetector.IsListeningAsync(other).ConfigureAwait(false))
                _silentListeners.Remove(other);
            else if (!_silentListeners.Add(other))
                throw new RegionUnavailableException($"{other.HostAndPort()} accepts connections but does not answer");
        }
    }
}
