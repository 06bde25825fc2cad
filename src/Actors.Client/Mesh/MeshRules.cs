using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;

namespace Actors.Client.Mesh;

/// <summary>A peer as WireGuard has it, or should.</summary>
/// <param name="Endpoint">Null: WireGuard learns it from the peer's first packet.</param>
internal sealed record TunnelPeer(string Key, string AllowedAddresses, string? Endpoint)
{
    public DateTimeOffset LastHandshake { get; init; }
}

/// <summary>What <c>wg show dump</c> says.</summary>
internal sealed record TunnelState(string PublicKey, int Port, IReadOnlyList<TunnelPeer> Peers)
{
    public static TunnelState Parse(string dump)
    {
        var lines = dump.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('\t')).ToList();
        if (lines is not [[_, var key, var port, ..], ..]) throw new IOException("wg does not show the interface");
        var peers = lines.Skip(1).Select(fields => new TunnelPeer(fields[0], fields[3], fields[2] == "(none)" ? null : fields[2])
        {
            LastHandshake = DateTimeOffset.FromUnixTimeSeconds(long.Parse(fields[4], CultureInfo.InvariantCulture)),
        });
        return new TunnelState(key, int.Parse(port, CultureInfo.InvariantCulture), [.. peers]);
    }
}

/// <summary>Decides a node's address in the mesh, and how it reaches each peer.</summary>
internal static class MeshRules
{
    // Keeps the mapping of a NAT open.
    private const string KeepaliveSeconds = "25";

    // WireGuard renews a session every two minutes, and uses none that is older than three.
    private static readonly TimeSpan SessionLife = TimeSpan.FromMinutes(3);

    /// <summary>Keeps the node's address unless the servers have given it to another one. The ID decides, so nodes that join together seldom collide.</summary>
    /// <returns>Null: the range is full.</returns>
    public static string? ChooseAddress(IPNetwork range, NodeId node, string? current, IEnumerable<NodePeer> peers)
    {
        var taken = peers.Where(peer => peer.NodeId != node.ToString()).Select(peer => peer.MeshAddress).ToHashSet();
        if (IPAddress.TryParse(current, out var kept) && range.Contains(kept) && !taken.Contains(current)) return current;

        var first = BinaryPrimitives.ReadUInt32BigEndian(range.BaseAddress.GetAddressBytes()) + 1;
        var size = (1u << (32 - range.PrefixLength)) - 2;
        var start = BinaryPrimitives.ReadUInt32BigEndian(node.Value.ToByteArray().AsSpan(12)) % size;
        var bytes = new byte[sizeof(uint)];
        for (var step = 0u; step < size; step++)
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes, first + ((start + step) % size));
            if (new IPAddress(bytes).ToString() is var address && !taken.Contains(address)) return address;
        }

        return null;
    }

    public static bool IsBehindNat(NodePeer node, IEnumerable<NodePeer> all) => IsPrivate(node) && !all.All(IsPrivate);

    /// <param name="ownNetworks">The subnets of this machine's interfaces.</param>
    public static List<TunnelPeer> PeersOf(NodeId node, IPNetwork range, IReadOnlyCollection<NodePeer> all, IReadOnlyList<IPNetwork> ownNetworks)
    {
        var members = all.Where(peer => peer.NodeId != node.ToString() && IPAddress.TryParse(peer.MeshAddress, out var address) && range.Contains(address));
        return [.. members.Select(peer => new TunnelPeer(peer.MeshKey, $"{peer.MeshAddress}/32", EndpointOf(peer)))];

        string? EndpointOf(NodePeer peer)
        {
            var isNeighbor = IPAddress.TryParse(peer.AdvertisedAddress, out var own) && ownNetworks.Any(network => network.Contains(own));
            var host = isNeighbor || !IsBehindNat(peer, all) ? peer.AdvertisedAddress : peer.PublicAddress;
            return IPAddress.TryParse(host, out var address) ? HostText.WithPort(address.ToString(), peer.MeshPort) : null;
        }
    }

    /// <summary>The arguments of <c>wg set</c>. An endpoint that works stays, because it may be one that only a NAT knows.</summary>
    public static List<string> Compare(IReadOnlyList<TunnelPeer> wanted, IReadOnlyList<TunnelPeer> found, DateTimeOffset now)
    {
        List<string> words = [.. found.ExceptBy(wanted.Select(peer => peer.Key), peer => peer.Key).SelectMany(peer => (string[])["peer", peer.Key, "remove"])];
        foreach (var peer in wanted)
        {
            var known = found.FirstOrDefault(other => other.Key == peer.Key);
            var isConnected = known is not null && now - known.LastHandshake < SessionLife;
            string[] endpoint = !isConnected && peer.Endpoint is { } address && address != known?.Endpoint ? ["endpoint", address] : [];
            if (endpoint.Length > 0 || known?.AllowedAddresses != peer.AllowedAddresses)
                words.AddRange(["peer", peer.Key, "allowed-ips", peer.AllowedAddresses, "persistent-keepalive", KeepaliveSeconds, .. endpoint]);
        }

        return words;
    }

    private static bool IsPrivate(NodePeer peer) => IPAddress.TryParse(peer.AdvertisedAddress, out var address) && PrivateAddresses.Contains(address);
}
