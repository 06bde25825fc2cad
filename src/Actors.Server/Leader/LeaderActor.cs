using Actors.Contracts;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Server.Entities;
using Actors.Server.Hosting;
using Actors.Server.Leader.Writing;
using Actors.Server.RegionLog;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Leader;

/// <summary>
/// Leads the region, as a cluster singleton. It has the log's writer, and as long as that takes changes, everything else that only one server may do
/// (<see cref="TermActor"/>). Who may write, and so leads, is the writer's affair: it says when a term begins and ends.
/// </summary>
internal sealed class LeaderActor : UntypedActor, IWithUnboundedStash
{
    /// <summary>The singleton manager's name below <c>/user</c>; in an actor system without a cluster, the leader's own.</summary>
    public const string ActorName = "leader";

    /// <summary>Why the leader's work is not done now.</summary>
    public const string NoTerm = "the region does not accept changes now: its leader is changing, or its state is being restored";

    private readonly RegionLogExtension _log;
    private readonly Func<long, LeaderTerm>? _work;
    private readonly IActorRef _writer;
    private readonly CancellationTokenSource _stopped = new();
    private TermBegan? _began;
    private LeaderTerm? _next;
    private IActorRef? _term;
    private bool _isEnding;

    /// <param name="log">The region's log.</param>
    /// <param name="work">What the work of a term needs, by the term's number; null: there is none but the log.</param>
    public LeaderActor(RegionLogExtension log, Func<long, LeaderTerm>? work)
    {
        (_log, _work) = (log, work);
        _writer = Context.Watch(Context.ActorOf(RegionLogActor.Props(log, log.Options), "log"));
    }

    public IStash Stash { get; set; } = null!;

    /// <summary>Ends after the row that is being stored.</summary>
    internal sealed record Stop : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record ReplicaReached(TermBegan Began) : INoSerializationVerificationNeeded;

    public static Props Props(RegionLogExtension log, Func<long, LeaderTerm>? work)
    {
        var props = Akka.Actor.Props.Create(() => new LeaderActor(log, work));
        return work is null ? props : props.WithDispatcher(ServerConfig.LivenessDispatcher);
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _stopped.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LogHello:
                _writer.Forward(message);
                break;
            case TermBegan began when _work is not null:
                _began = began;
                _log.Replica.WaitForIndexAsync(began.Index, _stopped.Token).PipeTo(Self, Self, _ => new ReplicaReached(began), _ => new TermEnded());
                break;
            case TermBegan:
                break;
            case ReplicaReached reached when reached.Began == _began:
                _next = _work!(reached.Began.Term);
                BeginNext();
                break;
            case ReplicaReached:
                break;
            case TermEnded:
                End();
                break;
            case Stop:
                End();
                _writer.Tell(new RegionLogActor.Stop());
                break;
            case Terminated terminated when terminated.ActorRef.Equals(_term):
                (_term, _isEnding) = (null, false);
                BeginNext();
                break;
            case Terminated:
                Context.Stop(Self);
                break;
            case IOperatorCommand:
                Operators().Forward(message);
                break;
            case NodeBeats or PlaceRequest or ReleaseReservation or CollectGarbage or DeleteEvaluations or TakeRestartTurn or TakeScheduleTurn
                when _term is not null && !_isEnding:
                _term.Forward(message);
                break;
            case PlaceRequest or CollectGarbage or DeleteEvaluations when _began is not null:
                // The log is open, so the caller may have heard that the region is ready.
                Stash.Stash();
                break;
            case NodeBeats or ReleaseReservation:
                break;
            case PlaceRequest:
                Sender.Tell(new CommandRefused(RefusalKind.Unavailable, "the region has no scheduler now: its leader is changing, or does not accept changes"));
                break;
            case TakeScheduleTurn:
                Sender.Tell(new ScheduleTurnAnswer(Contracts.Link.ScheduleVerdict.Unknown));
                break;
            case TakeRestartTurn:
                Sender.Tell(new RestartTurnAnswer("the region has no leader now"));
                break;
            case CollectGarbage or DeleteEvaluations:
                Sender.Tell(new GarbageCollected(0, NoTerm));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void End()
    {
        (_began, _next) = (null, null);
        Stash.UnstashAll();
        if (_term is null || _isEnding)
            return;
        _isEnding = true;
        Context.Stop(_term);
    }

    // The work of the term before may still be ending.
    private void BeginNext()
    {
        if (_term is not null || _next is not { } next)
            return;
        _next = null;
        _term = Context.Watch(Context.ActorOf(TermActor.Props(next), "term"));
        Stash.UnstashAll();
    }

    /// <summary>It stops when its count of its events is ahead of the log's, and starts anew with the next command.</summary>
    private IActorRef Operators()
    {
        var child = Context.Child(OperatorActor.ActorName);
        return child.IsNobody()
            ? Context.ActorOf(Akka.Actor.Props.Create(() => new OperatorActor(new EntityContext(_log, _log.Options.Time, RandomIds.Next))), OperatorActor.ActorName)
            : child;
    }
}
