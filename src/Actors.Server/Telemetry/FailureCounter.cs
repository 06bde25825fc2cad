using Actors.Server.Entities;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Telemetry;

/// <summary>Counts the exceptions for which a supervisor restarts or stops an actor. Akka has no hook for them but the supervisor's log event.</summary>
internal sealed class FailureCounter : UntypedActor
{
    public const string ActorName = "failures";

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(Error));

    protected override void OnReceive(object message)
    {
        if (message is Error { Cause: { } cause } error && typeof(SupervisorStrategy).IsAssignableFrom(error.LogClass))
            Traced.ActorFailures.Add(1, new KeyValuePair<string, object?>("exception.type", ActorMetrics.NameOf(cause.GetBaseException().GetType())));
    }
}
