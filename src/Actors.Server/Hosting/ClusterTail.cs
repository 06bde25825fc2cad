using System.Globalization;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Actors.Server.Serialization;
using Akka.Actor;
using Akka.Cluster;

namespace Actors.Server.Hosting;

/// <summary>Writes the members of the cluster, and then each change, for one caller of <c>cluster tail</c>.</summary>
internal static class ClusterTail
{
    /// <summary>A reader that is more lines behind loses the oldest.</summary>
    private const int Backlog = 1000;

    public static async IAsyncEnumerable<string> FollowAsync(ActorSystem system, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var channel = Channel.CreateBounded<string>(new BoundedChannelOptions(Backlog) { FullMode = BoundedChannelFullMode.DropOldest });
        var tail = system.ActorOf(Props.Create(() => new ClusterTailActor(channel.Writer)));
        try
        {
            await foreach (var line in channel.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
                yield return line;
        }
        finally
        {
            system.Stop(tail);
        }
    }
}

internal sealed class ClusterTailActor(ChannelWriter<string> lines) : UntypedActor
{
    private readonly Cluster _cluster = Cluster.Get(Context.System);

    protected override void PreStart()
    {
        Write($"Following the cluster of {_cluster.SelfAddress}");
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.ReachabilityEvent));
    }

    protected override void PostStop()
    {
        Write($"{_cluster.SelfAddress} has left the cluster");
        lines.TryComplete();
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        var member = (message as ClusterEvent.IMemberEvent)?.Member ?? (message as ClusterEvent.ReachabilityEvent)?.Member;
        if (member is null)
            Unhandled(message);
        else
            Write($"{message.GetType().Name} {member.Address}");
    }

    private void Write(string text) =>
        lines.TryWrite(string.Create(CultureInfo.InvariantCulture, $"{ClockSetup.Of(Context.System).GetUtcNow():yyyy-MM-dd'T'HH:mm:ss.fff'Z'} {text}"));
}
