using Akka.Actor;
using Akka.Remote;

namespace Actors.Server.Remoting;

/// <summary>Counts the events of Akka.Remote by peer, for <c>remote stats</c>.</summary>
internal sealed class RemoteStatsActor : ReceiveActor
{
    public const string ActorName = "remote-stats";

    /// <summary>Further peers share one line. In a region without encryption, each start of a service is a new peer.</summary>
    private const int MaxPeers = 200;

    private readonly SortedDictionary<string, Counts> _peers = new(StringComparer.Ordinal);

    public RemoteStatsActor()
    {
        Receive<AssociatedEvent>(e => { CountsOf(e.RemoteAddress).Associated++; });
        Receive<DisassociatedEvent>(e => { CountsOf(e.RemoteAddress).Disassociated++; });
        Receive<AssociationErrorEvent>(e => { CountsOf(e.RemoteAddress).Failed++; });
        Receive<QuarantinedEvent>(e => { CountsOf(e.Address).Quarantined++; });
        Receive<GetLines>(Answer);
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
        Context.System.EventStream.Subscribe(Self, typeof(QuarantinedEvent));
    }

    private void Answer(GetLines request)
    {
        // Akka.Remote accepts connections before this actor can listen.
        foreach (var counts in request.Connected.Select(CountsOf))
            counts.Associated = Math.Max(counts.Associated, 1);
        Sender.Tell(_peers.Select(peer => $"{peer.Key} | {peer.Value}").Append($"Count: {_peers.Count} peers").ToArray());
    }

    private Counts CountsOf(Address peer)
    {
        var name = peer.ToString();
        if (_peers.Count >= MaxPeers && !_peers.ContainsKey(name))
            name = "others";
        _peers.TryAdd(name, new Counts());
        return _peers[name];
    }

    /// <param name="Connected">The other members of the cluster that are reachable.</param>
    public sealed record GetLines(IReadOnlyList<Address> Connected) : INoSerializationVerificationNeeded;

    private sealed class Counts
    {
        public long Associated { get; set; }

        public long Disassociated { get; set; }

        public long Failed { get; set; }

        public long Quarantined { get; set; }

        public override string ToString() => $"associated: {Associated} | disassociated: {Disassociated} | failed: {Failed} | quarantined: {Quarantined}";
    }
}
