using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;

namespace Actors.Server.Telemetry;

/// <summary>
/// How busy the actors of each type are. A message costs a reading of the clock; everything else is computed when metrics are collected. (Instruments for
/// each message cost a tenth of the processor time of a server that places and runs 200,000 allocations.)
/// </summary>
internal static class ActorMetrics
{
    private static readonly ConcurrentDictionary<Type, ActorTypeMetrics> Types = new();

    public static void Observe(Meter meter)
    {
        meter.CreateObservableUpDownCounter("akka.actor.count", () => Read(type => type.Actors), "{actor}", "Actors that exist, by type. Those of type Shard are the shards of this server, and those of JobActor, NodeActor and EvaluationActor its entities.");
        meter.CreateObservableUpDownCounter("akka.actor.mailbox.size", () => Read(type => type.Waiting), "{message}", "Messages that wait in the mailboxes of all actors of a type.");
        meter.CreateObservableCounter("akka.actor.messages", () => Read(type => type.Received), "{message}", "Messages that actors of a type have taken from their mailboxes.");
        meter.CreateObservableCounter("akka.actor.processing_time", () => Read(type => Stopwatch.GetElapsedTime(0, type.Ticks).TotalSeconds), "s", "Time that actors of a type have spent on messages.");
        meter.CreateObservableCounter("akka.actor.restarts", () => Read(type => type.Restarts), "{restart}", "Actors of a type that were started again after an exception.");
    }

    public static ActorTypeMetrics Of(Type type) => Types.GetOrAdd(type, _ => new ActorTypeMetrics());

    private static IEnumerable<Measurement<T>> Read<T>(Func<ActorTypeTotals, T> read) where T : struct =>
        Types.Select(type => new Measurement<T>(read(type.Value.Totals), new KeyValuePair<string, object?>("akka.actor.type", NameOf(type.Key))));

    // EntityActor`1 is a type like any other; its arguments say nothing to people.
    public static string NameOf(Type type) => type.Name.Split('`')[0];

    /// <summary>Counts restarts: every instance of an actor after its first.</summary>
    public sealed class Restarts : ActorProducerPluginBase
    {
        public override void AfterIncarnated(ActorBase actor, IActorContext context)
        {
            if (context is ActorCell { Mailbox.MessageQueue: MeasuredQueue queue })
                queue.Started();
        }
    }
}

/// <summary>What the actors of one type have done in this process.</summary>
/// <param name="Actors">How many exist.</param>
/// <param name="Waiting">Messages in their mailboxes.</param>
/// <param name="Received">Messages that they took.</param>
/// <param name="Ticks">Time that they spent on messages, in ticks of <see cref="Stopwatch"/>.</param>
/// <param name="Restarts">How often one was started again.</param>
internal readonly record struct ActorTypeTotals(long Actors, long Waiting, long Received, long Ticks, long Restarts);

/// <summary>The mailboxes of the actors of one type. Thread-safe.</summary>
internal sealed class ActorTypeMetrics
{
    private readonly Lock _lock = new();
    private readonly HashSet<MeasuredQueue> _queues = [];
    private ActorTypeTotals _ended;

    public ActorTypeTotals Totals
    {
        get
        {
            lock (_lock)
                return _queues.Aggregate(_ended, Add);
        }
    }

    public void Begin(MeasuredQueue queue)
    {
        lock (_lock)
            _queues.Add(queue);
    }

    public void End(MeasuredQueue queue)
    {
        lock (_lock)
        {
            if (_queues.Remove(queue))
                _ended = Add(_ended, queue) with { Actors = 0, Waiting = 0 };
        }
    }

    private static ActorTypeTotals Add(ActorTypeTotals totals, MeasuredQueue queue) => new(
        totals.Actors + (queue.Starts > 0 ? 1 : 0),
        totals.Waiting + queue.Count,
        totals.Received + queue.Received,
        totals.Ticks + queue.Ticks,
        totals.Restarts + Math.Max(0, queue.Starts - 1));
}
