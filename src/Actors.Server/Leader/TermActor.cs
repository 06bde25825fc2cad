using Actors.Contracts.Scheduling;
using Actors.Server.Hosting;
using Actors.Server.Leader.Controllers;
using Akka.Actor;

namespace Actors.Server.Leader;

/// <summary>The work of one term. Its parts fail apart from each other, and end together.</summary>
internal sealed class TermActor : UntypedActor
{
    private readonly IActorRef _scheduler;
    private readonly IActorRef _liveness;
    private readonly IActorRef _garbage;
    private readonly IActorRef _restarts;
    private readonly IActorRef _schedules;

    public TermActor(LeaderTerm term)
    {
        var broker = Context.ActorOf(Akka.Actor.Props.Create(() => new EvaluationBrokerActor(term)), "evaluations");
        _scheduler = Context.ActorOf(Akka.Actor.Props.Create(() => new SchedulerActor(term, broker)).WithDispatcher(ServerConfig.SchedulingDispatcher), "scheduler");
        _liveness = Context.ActorOf(Akka.Actor.Props.Create(() => new LivenessSweeper(term)).WithDispatcher(ServerConfig.LivenessDispatcher), "liveness");
        _garbage = Context.ActorOf(Akka.Actor.Props.Create(() => new GarbageCollector(term)), "garbage");
        _restarts = Context.ActorOf(Akka.Actor.Props.Create(() => new RestartTurnKeeper(term)), "restarts");
        _schedules = Context.ActorOf(Akka.Actor.Props.Create(() => new ScheduleKeeper(term)), "schedules");
        Context.ActorOf(Akka.Actor.Props.Create(() => new Scaling.Scaler(term)), "scaling");
        foreach (var (name, createLoop) in term.Controllers.List(term.Number, term.Serving))
            Context.ActorOf(ControllerActor.Props(term.Replica, createLoop), name);
    }

    public static Props Props(LeaderTerm term) => Akka.Actor.Props.Create(() => new TermActor(term)).WithDispatcher(ServerConfig.LivenessDispatcher);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case PlaceRequest or ReleaseReservation:
                _scheduler.Forward(message);
                break;
            case NodeBeats:
                _liveness.Forward(message);
                break;
            case CollectGarbage or DeleteEvaluations:
                _garbage.Forward(message);
                break;
            case TakeRestartTurn:
                _restarts.Forward(message);
                break;
            case TakeScheduleTurn:
                _schedules.Forward(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }
}
