using Actors.Contracts;
using Actors.Contracts.Serialization;
using Actors.Server.Admission;
using Actors.Server.Csi;
using Actors.Server.Entities;
using Actors.Server.Evaluations;
using Actors.Server.Jobs;
using Actors.Server.Leader;
using Actors.Server.Leader.Controllers;
using Actors.Server.Link;
using Actors.Server.Nodes;
using Actors.Server.RegionLog;
using Actors.Server.Regions;
using Actors.Server.Remoting;
using Actors.Server.Replica;
using Actors.Server.Serialization;
using Actors.Server.Services;
using Actors.Server.Storage;
using Actors.Server.Storage.Raft;
using Actors.Server.Telemetry;
using Actors.Server.Usage;
using Actors.Tls;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Microsoft.Extensions.Logging;

namespace Actors.Server.Hosting;

/// <summary>One incarnation of a server: its actor system with everything in it. When the cluster removed it, a new one takes its place (see <see cref="ServerNode"/>).</summary>
internal sealed class ServerSystem
{
    /// <summary>How often a server that starts asks for a leader that can't answer yet.</summary>
    private static readonly TimeSpan LeaderInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Other servers may start their shard regions this much later than this one is ready.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private readonly ServerOptions _options;
    private readonly JobAdmission _admission;
    private readonly TimeProvider _time;
    private readonly ServerDirectory _directory;
    private readonly CancellationTokenSource _ended = new();
    private readonly Cluster _cluster;
    private readonly LogWitness _witness;
    private readonly CoordinatedShutdown _shutdown;
    private readonly StartProgress _progress;
    private readonly ClusterFormation _formation;
    private readonly RaftNode? _raft;
    private readonly RegionDirectory _regions;
    private readonly TaskCompletionSource<Exclusion> _excluded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates the actor system, with nothing in it yet.</summary>
    /// <param name="options">The server's options.</param>
    /// <param name="admission">Decides which jobs are taken.</param>
    /// <param name="time">The clock.</param>
    /// <param name="directory">The servers of the region.</param>
    /// <param name="region">This process's replica: it continues where an earlier incarnation had read the region's log.</param>
    /// <param name="raft">This process's part in the replicated log; null: the log is in a database.</param>
    /// <param name="regions">The servers of all regions.</param>
    /// <exception cref="StorageException">The storage is set up wrongly, or can't be opened.</exception>
    /// <exception cref="ArgumentException">A seed is no address.</exception>
    public ServerSystem(ServerOptions options, JobAdmission admission, TimeProvider time, ILoggerFactory loggers, ServerDirectory directory, RegionReplica region, RaftNode? raft, RegionDirectory regions)
    {
        _regions = regions;
        (_options, _admission, _time, _directory, _raft) = (options, admission, time, directory, raft);
        var setups = new List<Setup> { new LoggerFactorySetup(loggers) { Started = SettleAsync() }, new ClockSetup(time) };
        if (options.Tls is { Options.Rpc: true } tls)
            setups.Add(new TlsSetup(tls, PeerRoles.Server | PeerRoles.AnyServer));
        if (raft is null)
            setups.Add(StorageSetup.Prepare(options.Storage, options.DataDir));
        _witness = LogWitness.Open(options.Storage, options.DataDir);
        SocketBuffers.DisablePool();
        ChannelIds.OmitHardwareAddress();
        System = ActorSystems.Start(ServerConfig.SystemName, ServerConfig.For(options), [.. setups]);
        _cluster = Cluster.Get(System);
        ClusterMetrics.Follow(_cluster);
        System.ActorOf(Props.Create(() => new DeadLetterCounter()), DeadLetterCounter.ActorName);
        System.ActorOf(Props.Create(() => new FailureCounter()), FailureCounter.ActorName);
        RemoteStats = System.ActorOf(Props.Create(() => new RemoteStatsActor()), RemoteStatsActor.ActorName);
        _progress = new StartProgress(time, () => Refusal, _ended.Token);
        _formation = new ClusterFormation(System, options, directory, raft, region, _progress, time);
        _shutdown = CoordinatedShutdown.Get(System);
        Log = RegionLogExtension.For(System);
        var logOptions = LogOptions(options, time) with
        {
            Raft = raft,
            Probe = StorageProbe.Of(options.Storage),
            Fence = options.Storage.Kind == StorageKind.PostgreSql ? () => PostgreSqlDatabase.TryFenceAsync(options.Storage) : null,
            Witness = _witness,
            ReachesAllServers = () => directory.HasAllAlive(options.ConfiguredServers),
            MissingFeatures = () => directory.MissingFeatures,
        };
        Log.StartReplica(logOptions, region);
        AttachmentMetrics.Follow(region);
        Log.StartClient();
        if (raft is not null)
            _shutdown.AddTask(CoordinatedShutdown.PhaseClusterLeave, "hand over the replicated log", () => HandOverAsync(raft));
        System.WhenTerminated.ContinueWith(
            _ =>
            {
                _witness.Dispose();
                _ended.Cancel();
            },
            TaskScheduler.Default);
    }

    public required LeaderControllers Controllers { get; init; }

    /// <inheritdoc cref="LeaderTerm.Serving"/>
    public TaskCompletionSource Serving { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public required RegionUsage Usage { get; init; }

    private async Task SettleAsync()
    {
        await Serving.Task.ConfigureAwait(false);
        await Task.Delay(SettleTime, _time, Ended).ConfigureAwait(false);
    }

    private void JoinAgain() => _shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance);

    /// <summary>Leaves the cluster, so that other servers host this one's entities. It joins again, and hosts entities once it can store the log.</summary>
    private void StepBack()
    {
        if (Commands is not null)
            JoinAgain();
    }

    private void Exclude(Exclusion cause)
    {
        if (!IsEnding)
            _excluded.TrySetResult(cause);
    }

    /// <summary>The entities have moved by now, and another server can lead before this one is gone.</summary>
    private async Task<Done> HandOverAsync(RaftNode raft)
    {
        if (HasLeft)
        {
            foreach (var server in _cluster.UpServers().Where(m => m.Address != _cluster.SelfAddress))
                System.ActorSelection(new RootActorPath(server.Address) / "user" / RaftMembershipActor.ActorName).Tell(new ServerLeaves(raft.Address, raft.Formation.Current.Id));
        }

        await raft.StandByAsync(CancellationToken.None).ConfigureAwait(false);
        return Done.Instance;
    }

    /// <summary>How the region's log works on a server.</summary>
    public static RegionLogOptions LogOptions(ServerOptions options, TimeProvider time)
    {
        var log = new RegionLogOptions { Region = options.Region, Server = options.Name, Role = ServerConfig.Role, IsOnlyServer = options.Storage.Kind == StorageKind.Sqlite, Time = time };
        var raftLogBytes = options.Storage.SavesMemory ? 4L << 20 : 64L << 20;

        // Each row goes to all servers, and the next one only after it.
        return options.Storage.Kind == StorageKind.Raft ? log with { MaxBatchBytes = 1 << 20, SnapshotEveryBytes = raftLogBytes } : log;
    }

    public ActorSystem System { get; }

    public IActorRef RemoteStats { get; }

    /// <summary>Where the other servers reach it.</summary>
    public Address Address => _cluster.SelfAddress;

    /// <summary>The region's log as this server sees it, and its replica.</summary>
    public RegionLogExtension Log { get; }

    /// <summary>The way to the entities; null until it is started.</summary>
    public CommandRouter? Commands { get; private set; }

    /// <summary>The way to the leader (scheduler, sweeper); null until it is started.</summary>
    public IActorRef? Leader { get; private set; }

    /// <summary>Limits how much new work is accepted; null until it is started.</summary>
    public SubmissionControl? Submissions { get; private set; }

    /// <summary>The clients' sessions; null until it is started.</summary>
    public IActorRef? ClientLink { get; private set; }

    /// <summary>What the clients' sessions share; null until it is started.</summary>
    public LinkContext? Link { get; private set; }

    /// <summary>Cancelled when the actor system has ended.</summary>
    public CancellationToken Ended => _ended.Token;

    /// <summary>An operator had it leave the cluster: it is not to come back.</summary>
    public bool HasLeft => _shutdown.ShutdownReason is CoordinatedShutdown.ClusterLeavingReason;

    /// <inheritdoc cref="ClusterDiscovery.Refusal"/>
    public string? Refusal => _formation.Discovery.Refusal;

    /// <summary>The actor system is shutting down, or has.</summary>
    public bool IsEnding => _shutdown.ShutdownReason is not null || Ended.IsCancellationRequested;

    /// <summary>Done when this server must stop taking part in the replicated log.</summary>
    public Task<Exclusion> Excluded => _excluded.Task;

    /// <summary>What <see cref="StartAsync"/> is waiting for, for the log.</summary>
    public string WaitingFor => _progress.WaitingFor;

    /// <summary>How long each step of <see cref="StartAsync"/> took, for the log.</summary>
    public string Steps => _progress.Steps;

    /// <summary>
    /// Starts everything, and waits until it is in the cluster, there is a leader, and the replica is there. There is no time limit: as long as
    /// the actor system lives, whatever is slow makes progress, and a new attempt would only begin anew.
    /// </summary>
    /// <exception cref="OperationCanceledException">The start is given up, or the actor system ended.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var replica = Log.Replica;
        var directory = System.ActorOf(Props.Create(() => new ServerDirectoryActor(Describe, _formation.Discovery, _directory, _formation.Majority)), ServerDirectoryActor.ActorName);
        System.ActorOf(Props.Create(() => new DeadServerDetector()), DeadServerDetector.ActorName);
        System.ActorOf(Props.Create(() => new ServerClocksActor(_directory.Clocks, _time)), ServerClocksActor.ActorName);
        _progress.BeginStep();
        await _formation.JoinAsync(directory, cancellationToken).ConfigureAwait(false);
        _progress.EndStep("finding the cluster");
        await _formation.WaitForMajorityAsync(directory, cancellationToken).ConfigureAwait(false);
        _progress.EndStep("majority");
        System.ActorOf(Props.Create(() => new SplitClusterDetector(_directory, _formation.Majority, JoinAgain)), SplitClusterDetector.ActorName);
        System.ActorOf(Props.Create(() => new PeerFileActor(_options.DataDir)), PeerFileActor.ActorName);
        if (_raft is { } raft)
        {
            System.ActorOf(Props.Create(() => new SnapshotTransferActor(raft)), SnapshotTransferActor.ActorName);
            System.ActorOf(Props.Create(() => new RaftMembershipActor(raft, _directory, _options.ConfiguredServers, () => Log.Replica.State.Operator.Autopilot, Exclude, StepBack, _time)), RaftMembershipActor.ActorName);
            await _formation.JoinLogAsync(raft, directory, cancellationToken).ConfigureAwait(false);
            await LoadReplicatedLogAsync(raft, cancellationToken).ConfigureAwait(false);
        }
        else
        {
            await LoadDatabaseLogAsync(cancellationToken).ConfigureAwait(false);
        }

        _progress.EndStep("log");

        var leader = _raft is not null ? Log.ElectedLeader : System.ActorOf(ClusterSingletonProxy.Props($"/user/{LeaderActor.ActorName}", ClusterSingletonProxySettings.Create(System)), $"{LeaderActor.ActorName}-proxy");
        var entity = new EntityContext(Log, _time, RandomIds.Next) { LeaderOffset = () => _directory.LeaderOffset };
        var jobs = await Sharding.StartAsync(System, "jobs", id => JobActor.Props(id, entity, _admission), new JobExtractor()).ConfigureAwait(false);
        var nodes = await Sharding.StartAsync(System, "nodes", id => NodeActor.Props(id, entity), new NodeExtractor()).ConfigureAwait(false);
        var evaluations = await Sharding.StartAsync(System, "evaluations", id => EvaluationActor.Props(id, entity, leader), new EvaluationExtractor()).ConfigureAwait(false);
        var submissions = new SubmissionControl(_options.Admission, () => Log.Replica.State, Log.Replica.Subscribe, _time);
        Ended.Register(submissions.Dispose);
        var commands = new CommandRouter(jobs, nodes, evaluations, leader, replica, submissions, _time);
        Usage.Peers = UsagePeers;
        Usage.Actor = System.ActorOf(Props.Create(() => new UsageActor(Usage, replica, _time)), UsageActor.ActorName);
        Log.StartLeader(term => new LeaderTerm(term, _options, Log, commands, _time) { Usage = Usage, Controllers = Controllers, Serving = Serving.Task });
        var losses = new LostHistory(_options, replica, commands, Log, _time);
        var link = new LinkContext(_options, replica, commands, () => _directory.RpcAddresses, losses, _time)
        {
            Services = System.ActorOf(Props.Create(() => new ServiceFeedActor(Log.Replica)), ServiceFeedActor.ActorName),
            Usage = Usage,
        };
        System.ActorOf(Props.Create(() => new SharedServicesActor(Log.Replica, _regions, link.Services, _time)), SharedServicesActor.ActorName);
        var clientLink = System.ActorOf(Props.Create(() => new ClientLinkActor(link, () => Links(false))), ClientLinkActor.ActorName);

        _progress.EndStep("entities");
        _progress.WaitingFor = "the leader to load the region's log";
        var index = await LeaderIndexAsync(cancellationToken).ConfigureAwait(false);
        _progress.EndStep("leader");
        _progress.WaitingFor = $"its replica to reach index {index} of the region's log";
        await _progress.UntilAsync(() => Log.Replica.Fault is not null || Log.Replica.State.Index >= index, cancellationToken).ConfigureAwait(false);
        if (Log.Replica.Fault is { } fault)
            throw new RegionUnavailableException(fault);
        await KnowSelfAsync(cancellationToken).ConfigureAwait(false);
        _progress.EndStep("replica");
        (Submissions, Commands, Leader, ClientLink, Link) = (submissions, commands, leader, clientLink, link);
        string[] singletons = [.. ClusterSharding.Get(System).ShardTypeNames.Select(type => $"/system/sharding/{type}Coordinator"), .. _raft is null ? [$"/user/{LeaderActor.ActorName}"] : Array.Empty<string>()];
        System.ActorOf(Props.Create(() => new SingletonWatcher(singletons, JoinAgain)), SingletonWatcher.ActorName);

        // Last: the leader judges clients by their silence from the first message on, and they can connect only now.
        System.ActorOf(Props.Create(() => new HeartbeatForwarder(link, leader, _directory)).WithDispatcher(ServerConfig.LivenessDispatcher), HeartbeatForwarder.ActorName);
    }

    /// <summary>Leaves the cluster in order, then ends.</summary>
    public Task StopAsync() => _shutdown.Run(CoordinatedShutdown.ClrExitReason.Instance);

    /// <summary>The actors that hold the clients' sessions, one on each server.</summary>
    /// <param name="self">This server's own too.</param>
    public IReadOnlyList<ActorSelection> Links(bool self = true) =>
    [
        .. _cluster.State.Members
            .Where(m => m.HasRole(ServerConfig.Role) && (self || m.Address != _cluster.SelfAddress))
            .Select(m => System.ActorSelection(new RootActorPath(m.Address) / "user" / ClientLinkActor.ActorName)),
    ];

    private IReadOnlyList<ActorSelection> UsagePeers() =>
    [
        .. _cluster.UpServers()
            .Where(m => m.Address != _cluster.SelfAddress && !_cluster.State.Unreachable.Contains(m))
            .Select(m => System.ActorSelection(new RootActorPath(m.Address) / "user" / UsageActor.ActorName)),
    ];

    /// <summary>
    /// The entities that a server hosts answer nobody until it has loaded the log, so it must get none before.
    /// The oldest server does not wait, because it runs the leader, which reports a database that is down.
    /// </summary>
    private Task LoadDatabaseLogAsync(CancellationToken cancellationToken)
    {
        _progress.WaitingFor = "the region's log to load from the database";
        var self = _cluster.SelfAddress.ToString();
        return _progress.UntilAsync(() => Log.Replica.Started.IsCompleted || _directory.Leader?.ClusterAddress == self, cancellationToken);
    }

    /// <summary>Entities answer only when the stored rows are in the replica.</summary>
    private async Task LoadReplicatedLogAsync(RaftNode raft, CancellationToken cancellationToken)
    {
        _progress.WaitingFor = "its replica to load the region's log";
        var row = raft.Status.CommittedRow;
        await _progress.UntilAsync(() => raft.Status.AppliedRow >= row || HasFault(), cancellationToken).ConfigureAwait(false);
        var index = raft.AppliedIndex;
        await _progress.UntilAsync(() => Log.Replica.State.Index >= index || HasFault(), cancellationToken).ConfigureAwait(false);

        bool HasFault() => (Log.Replica.Fault ?? raft.Fault) is not null;
    }

    /// <summary>Clients are told where the servers are: this one must be among them.</summary>
    private Task KnowSelfAsync(CancellationToken cancellationToken) =>
        _progress.UntilAsync(() => _directory.Members.Any(m => m.ClusterAddress == _cluster.SelfAddress.ToString()), cancellationToken);

    /// <summary>Asks until there is a leader.</summary>
    private async Task<ulong> LeaderIndexAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Ended);
            either.Token.ThrowIfCancellationRequested();
            try
            {
                return await Log.CommittedIndexAsync(either.Token).ConfigureAwait(false);
            }
            catch (RegionLogException e) when (e.Kind is RefusalKind.Unavailable or RefusalKind.Timeout)
            {
                // Not elected yet, still reading its log, or without its storage, which is refused at once.
                await Task.Delay(LeaderInterval, _time, either.Token).ConfigureAwait(false);
            }
        }
    }

    private ServerInfo Describe() => new(
        _options.Name,
        $"{_options.AdvertisedHost}:{_options.HttpPort}",
        $"{_options.AdvertisedHost}:{_options.RpcPort}",
        _cluster.SelfAddress.ToString(),
        [.. _cluster.UpServers().Select(m => m.Address.ToString())],
        _raft?.Status,
        _options.Tls?.Expires,
        Features.Announced)
    {
        DiskFill = Machine.DiskFill.Of(_options.DataDir),
        Version = _options.Version,
        Datacenter = _options.Datacenter,
    };
}
