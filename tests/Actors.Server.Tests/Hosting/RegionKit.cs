using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Protocol.Fixtures;
using Actors.Server.Admission;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.Leader;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using Actors.Server.Storage;
using Actors.State;
using Actors.State.Nodes;
using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit;

namespace Actors.Server.Tests.Hosting;

/// <summary>
/// Surrounds one actor of a server. The journal, the snapshot store and the replica are the real ones, but the test plays the log's writer
/// and decides when the replica hears of an event.
/// </summary>
public abstract class RegionKit : VirtualTimeKit
{
    private static readonly Config Plugins = ConfigurationFactory.ParseString($"{ServerConfig.SchedulingDispatcher}.type = Dispatcher")
        .WithFallback(ActorsHocon.Persistence(new StorageOptions { Kind = StorageKind.Raft }));

    private readonly RegionLogExtension _log;
    private readonly List<LogEntry> _unreplicated = [];

    protected RegionKit()
        : base(Plugins)
    {
        Caller = CreateTestProbe();
        LogWriter = CreateTestProbe();
        _log = RegionLogExtension.For(Sys);
        var options = new RegionLogOptions { Region = "global", Server = "one", Time = Time, ResendAfter = TimeSpan.FromHours(1) };
        _log.Attach(options, new RegionReplica(Time));
        _log.StartClient(Sys.ActorOf(Props.Create(() => new RequestSplitter(LogWriter.Ref))));
        GivenTerm(1);
    }

    /// <summary>Sends the commands, and gets their replies.</summary>
    protected TestProbe Caller { get; }

    /// <summary>Gets each <see cref="LogRequest"/>.</summary>
    protected TestProbe LogWriter { get; }

    /// <summary>The state after all stored events. The replica may be behind it.</summary>
    protected RegionState Stored { get; private set; } = RegionState.Empty;

    protected JobAdmission Admission { get; } = new("global");

    private protected EntityContext Entity => new(_log, Time, Guid.NewGuid);

    protected DecisionContext Deciding => new(Time.GetUtcNow(), Guid.NewGuid);

    protected CommandContext NewRequest() => new($"{Guid.NewGuid()}", Time.GetUtcNow().AddMinutes(5));

    protected RegisterJob Register(Job job) => new(NewRequest(), Samples.Id(job.Id), job);

    /// <param name="evaluations">Stands for the shard region of the evaluations.</param>
    private protected LeaderTerm FirstTerm(IActorRef evaluations, int parallelism = 8)
    {
        var replica = _log.Replica;
        var submissions = new SubmissionControl(new AdmissionOptions(), () => replica.State, replica.Subscribe, Time);
        var commands = new CommandRouter(ActorRefs.Nobody, ActorRefs.Nobody, evaluations, ActorRefs.Nobody, replica, submissions, Time);
        var options = new ServerOptions { DataDir = "unused", EvaluationParallelism = parallelism };
        return new LeaderTerm(1, options, _log, commands, Time) { Usage = null!, Controllers = null!, Serving = Task.CompletedTask };
    }

    protected void GivenTerm(long term) => Given([new TermStarted(term, $"leader-{term}", Time.GetUtcNow())]);

    protected NodeId GivenNode(int cpu = 4000)
    {
        var node = Samples.Node("client", cpu);
        INodeCommand[] commands = [new RegisterNode(NewRequest(), node), new UpdateNodeStatus(NewRequest(), node.Id, NodeStatus.Ready, "heartbeat")];
        foreach (var command in commands)
            Given(NodeDecisions.Decide(Stored.FindNodeRecord(node.Id), Stored, command, Deciding).Events);
        return node.Id;
    }

    /// <returns>The job's pending evaluation.</returns>
    protected EvaluationId GivenJob(Job job)
    {
        var evaluation = StoreJob(job);
        Replicate();
        return evaluation;
    }

    /// <summary>Registers a job as another server does, without telling the replica.</summary>
    protected EvaluationId StoreJob(Job job)
    {
        var decision = Admission.Decide(Stored, Samples.Id(job.Id), Register(job), Deciding);
        Store(decision.Events);
        return ((JobChanged)decision.Reply(Stored.Index)).EvaluationId!.Value;
    }

    /// <summary>Brings the replica up to date.</summary>
    protected void Replicate()
    {
        var state = _log.Replica.State.Apply([.. _unreplicated], out var changes);
        _unreplicated.Clear();
        _log.Replica.Publish(new ReplicaVersion(state, 0), changes);
    }

    /// <summary>Answers the question with which every entity begins: where is my last event?</summary>
    protected async Task RecoverAsync()
    {
        var request = await LogWriter.ExpectMsgAsync<PositionRequest>();
        var position = Stored.PositionOf(request.PersistenceId);
        Answer(new LogAnswer(request.Id, LogOutcome.Done, position.Index, position.SequenceNr));
    }

    /// <summary>Takes the next append, stores it, acknowledges it and updates the replica.</summary>
    protected async Task CommitAsync()
    {
        Acknowledge(await LogWriter.ExpectMsgAsync<AppendRequest>());
        Replicate();
    }

    private protected void Acknowledge(AppendRequest append)
    {
        var firstIndex = Stored.Index + 1;
        Store(append);
        Answer(new LogAnswer(append.Id, LogOutcome.Done, firstIndex));
    }

    private protected void Store(AppendRequest append) => Store(append.Events.Select(serialized => serialized.Event!));

    private protected void Confirm(CommittedRequest request) => Answer(new LogAnswer(request.Id, LogOutcome.Done, Stored.Index));

    private protected void Answer(LogAnswer answer) => _log.Client.Actor.Tell(new LogAnswers([answer]));

    protected void Given(IEnumerable<IRegionEvent> events)
    {
        Store(events);
        Replicate();
    }

    private void Store(IEnumerable<IRegionEvent> events)
    {
        foreach (var happened in events)
        {
            var owner = PersistenceIds.OwnerOf(happened);
            var entry = new LogEntry(Stored.Index + 1, owner, Stored.PositionOf(owner).SequenceNr + 1, happened);
            Stored = Stored.Apply([entry], out _);
            _unreplicated.Add(entry);
        }
    }

    private sealed class RequestSplitter : ReceiveActor
    {
        public RequestSplitter(IActorRef writer)
        {
            Receive<LogHello>(_ => Sender.Tell(new LogReady(1)));
            Receive<LogRequests>(batch =>
            {
                foreach (var request in batch.Requests)
                    writer.Tell(request);
            });
        }
    }
}
