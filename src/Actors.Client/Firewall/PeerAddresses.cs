using System.Collections.Immutable;
using System.Net;
using Actors.Client.State;
using Actors.Contracts.Link;
using Actors.Ingress;
using Google.Protobuf;

namespace Actors.Client.Firewall;

/// <summary>The addresses and keys of the region's nodes. They are kept on disk, so that a restarted machine has its peers before a server answers.</summary>
internal sealed class PeerAddresses
{
    private const string AddressesFact = "peer_addresses";
    private const string NodesFact = "peer_nodes";

    private readonly ClientStore _store;
    private volatile ImmutableDictionary<IPAddress, bool> _current;
    private volatile ImmutableDictionary<string, NodePeer> _nodes;
    private volatile RelayAccess _relays;

    public PeerAddresses(ClientStore store)
    {
        _store = store;
        _current = Parse(store.ReadFact(AddressesFact)?.Split(',') ?? []).ToImmutableDictionary(address => address, _ => false);
        _nodes = NodeAddresses.Parser.ParseFrom(ByteString.FromBase64(store.ReadFact(NodesFact) ?? "")).Peers.ToImmutableDictionary(peer => peer.NodeId);
        _relays = DescribeRelays();
    }

    /// <summary>Each address, and whether the services at it may be probed.</summary>
    public IReadOnlyDictionary<IPAddress, bool> Current => _current;

    /// <summary>By their ID, this node too.</summary>
    public IReadOnlyDictionary<string, NodePeer> Nodes => _nodes;

    /// <summary>The same object until the nodes change.</summary>
    public RelayAccess Relays => _relays;

    /// <returns>Completes when the addresses are on disk.</returns>
    public Task ApplyAsync(NodeAddresses frame)
    {
        var next = (frame.Whole ? _current.Clear() : _current.RemoveRange(Parse(frame.Removed))).ToBuilder();
        foreach (var (text, isProbed) in frame.Added)
        {
            if (IPAddress.TryParse(text, out var address)) next[address] = isProbed;
        }

        _current = next.ToImmutable();
        var kept = frame is { Whole: true, Peers.Count: > 0 } ? _nodes.Clear() : _nodes.RemoveRange(frame.RemovedPeers);
        _nodes = kept.SetItems(frame.Peers.Select(peer => KeyValuePair.Create(peer.NodeId, peer)));
        _relays = DescribeRelays();
        var nodes = new NodeAddresses { Peers = { _nodes.Values } }.ToByteString().ToBase64();
        return Task.WhenAll(_store.SaveFactAsync(AddressesFact, string.Join(',', next.Keys)), _store.SaveFactAsync(NodesFact, nodes));
    }

    private RelayAccess DescribeRelays()
    {
        var keys = _nodes.Values.Where(peer => !peer.RelayKey.IsEmpty).ToDictionary(peer => peer.NodeId, peer => peer.RelayKey.ToByteArray());
        var doAllProve = keys.Count > 0 && keys.Count == _nodes.Count;
        return new RelayAccess(keys, doAllProve ? [] : [.. _current.Keys.Select(address => address.ToString())]);
    }

    private static IEnumerable<IPAddress> Parse(IEnumerable<string> texts) =>
        texts.Select(text => IPAddress.TryParse(text, out var address) ? address : null).OfType<IPAddress>();
}
