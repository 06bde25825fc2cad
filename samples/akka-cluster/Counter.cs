using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;

namespace Counters;

public sealed record Increment(string Name);

/// <param name="Member">The address of the member on which the actor runs.</param>
public sealed record Count(long Value, string Member);

/// <summary>A sharded entity: one actor for each name, somewhere in the cluster. It counts in memory, so it starts at 0 when it moves.</summary>
public sealed class Counter : ReceiveActor
{
    private const int Shards = 12;

    private long _value;

    public Counter() => Receive<Increment>(_ => Sender.Tell(new Count(++_value, Cluster.Get(Context.System).SelfAddress.HostPort())));

    public static IMessageExtractor Extractor { get; } = HashCodeMessageExtractor.Create(Shards, message => (message as Increment)?.Name);
}
