using System.Net;
using System.Security.Cryptography;
using System.Text;
using Actors.Contracts.Link;
using Actors.Contracts.Nodes;
using Actors.State;
using Google.Protobuf;

namespace Actors.Server.Link;

/// <summary>What nodes are told about each other.</summary>
internal static class NodeAddressList
{
    public static IEnumerable<string> Of(Node node)
    {
        foreach (var network in node.Resources.Networks)
        {
            if (IPAddress.TryParse(network.Ip, out var address)) yield return address.ToString();
        }

        if (AdvertisedBy(node) is { } advertised) yield return advertised;
    }

    /// <summary>The IP address that a node advertises, or null if it advertises a host name.</summary>
    public static string? AdvertisedBy(Node node) => IPEndPoint.TryParse(node.HttpAddress, out var advertised) ? advertised.Address.ToString() : null;

    /// <summary>Simulated nodes have no firewall, and nobody must connect to their addresses.</summary>
    public static bool IsReal(Node node) => NodeKeys.Firewall.Read(node.Attributes) is not null;

    /// <summary>Of nodes that claim the same address or key in the mesh, the oldest gets it.</summary>
    public static Dictionary<string, NodePeer> PeersOf(RegionState state)
    {
        var peers = new Dictionary<string, NodePeer>();
        HashSet<string> addresses = [];
        HashSet<string> keys = [];
        foreach (var node in state.Nodes.Where(IsReal).OrderBy(node => node.CreateIndex))
        {
            var peer = peers[node.Id.ToString()] = Describe(node);
            if (MeshKeys.PublicKey.Read(node.Attributes) is not { } key || MeshKeys.Address.Read(node.Attributes) is not { } address) continue;
            if (addresses.Count == MeshKeys.MaxNodes || addresses.Contains(address) || !keys.Add(key)) continue;
            addresses.Add(address);
            peer.MeshKey = key;
            peer.MeshAddress = address;
            peer.MeshPort = MeshKeys.Port.Read(node.Attributes) ?? 0;
        }

        return peers;
    }

    private static NodePeer Describe(Node node)
    {
        var address = NodeKeys.IpAddress.Read(node.Attributes) ?? "";
        return new NodePeer
        {
            NodeId = node.Id.ToString(),
            Address = address,
            AdvertisedAddress = AdvertisedBy(node) ?? address,
            PublicAddress = node.Meta.GetValueOrDefault(NodeKeys.PublicAddress, ""),
            Mtu = NodeKeys.Mtu.Read(node.Attributes) ?? 0,
            RelayKey = ByteString.CopyFrom(HMACSHA256.HashData(Encoding.UTF8.GetBytes(node.SecretId), "relay"u8)),
        };
    }
}
