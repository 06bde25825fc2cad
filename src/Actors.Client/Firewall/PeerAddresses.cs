using System.Collections.Immutable;
using System.Net;
using Actors.Client.State;
using Actors.Contracts.Link;

namespace Actors.Client.Firewall;

/// <summary>The addresses of the region's nodes. They are kept on disk, so that a machine that restarts admits its peers before a server answers.</summary>
internal sealed class PeerAddresses(ClientStore store)
{
    private const string Fact = "peer_addresses";

    private volatile ImmutableDictionary<IPAddress, bool> _current = Parse(store.ReadFact(Fact)?.Split(',') ?? []).ToImmutableDictionary(address => address, _ => false);

    /// <summary>Each address, and whether the services at it may be probed.</summary>
    public IReadOnlyDictionary<IPAddress, bool> Current => _current;

    /// <returns>Completes when the addresses are on disk.</returns>
    public Task ApplyAsync(NodeAddresses frame)
    {
        var next = (frame.Whole ? _current.Clear() : _current.RemoveRange(Parse(frame.Removed))).ToBuilder();
        foreach (var (text, isProbed) in frame.Added)
        {
            if (IPAddress.TryParse(text, out var address)) next[address] = isProbed;
        }

        _current = next.ToImmutable();
        return store.SaveFactAsync(Fact, string.Join(',', next.Keys));
    }

    private static IEnumerable<IPAddress> Parse(IEnumerable<string> texts) =>
        texts.Select(text => IPAddress.TryParse(text, out var address) ? address : null).OfType<IPAddress>();
}
