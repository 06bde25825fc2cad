using Akka.Actor;
using Akka.Cluster;

namespace Counters;

public sealed record NextTicket;

/// <summary>A singleton: one actor in the whole cluster hands out numbers.</summary>
public sealed class Tickets : ReceiveActor
{
    private readonly string _member = Cluster.Get(Context.System).SelfAddress.HostPort();
    private readonly ILogger<Tickets> _log;
    private long _last;

    public Tickets(ILogger<Tickets> log)
    {
        _log = log;
        Receive<NextTicket>(_ => Sender.Tell(new Count(++_last, _member)));
    }

    protected override void PreStart() => _log.LogInformation("Singleton started on {Member} at {Time:O}", _member, DateTimeOffset.UtcNow);

    protected override void PostStop() => _log.LogInformation("Singleton stopped on {Member} at {Time:O}", _member, DateTimeOffset.UtcNow);
}
