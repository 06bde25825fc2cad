using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Actors.Server.Entities;
using Akka.Actor;

namespace Actors.Server.Telemetry;

/// <summary>The number and the processing time of the messages of one type. Labels are names of classes, so the code bounds the number of series.</summary>
internal sealed class MessageMetrics
{
    /// <summary>A histogram costs much more than a count, so it gets one of this many messages. A prime avoids the rhythm of timers.</summary>
    public const int SampleInterval = 17;

    private static readonly ConcurrentDictionary<Type, MessageMetrics> ByType = new();
    private static readonly ConcurrentDictionary<string, MessageMetrics> ByName = new(StringComparer.Ordinal);

    private readonly KeyValuePair<string, object?> _label;
    private long _received;

    private MessageMetrics(string name) => _label = new("akka.message.type", name);

    public static void Observe(Meter meter) => meter.CreateObservableCounter(
        "akka.messages.received",
        () => ByName.Values.Select(type => new Measurement<long>(Volatile.Read(ref type._received), type._label)),
        "{message}",
        "Messages that actors have taken from their mailboxes, by type.");

    /// <returns>The metrics that want the time of this message, or null if it is not sampled.</returns>
    public static MessageMetrics? Count(object message)
    {
        var type = (WrappedMessage.Unwrap(message) ?? message).GetType();
        var metrics = ByType.GetOrAdd(type, static type => ByName.GetOrAdd(ActorMetrics.NameOf(type), static name => new MessageMetrics(name)));
        return Interlocked.Increment(ref metrics._received) % SampleInterval == 0 ? metrics : null;
    }

    /// <param name="ticks">Ticks of <see cref="Stopwatch"/>.</param>
    public void Record(long ticks) => Traced.MessageDuration.Record((double)ticks / Stopwatch.Frequency, _label);
}
