using Actors.Contracts.Collections;

namespace Actors.Contracts.Nodes;

/// <summary>The attributes in which a node reports its part of the mesh, the encrypted network between nodes.</summary>
public static class MeshKeys
{
    /// <summary>The name of the node's network in the mesh. The node has it only while its tunnel is up.</summary>
    public const string NetworkAlias = "actors-mesh";

    /// <summary>Each node is a peer of all others.</summary>
    public const int MaxNodes = 250;

    /// <summary>The node has a tunnel, or tries to.</summary>
    public static TypedKey<bool> IsMember { get; } = TypedKey.Flag("actors.mesh");

    /// <summary>New dynamic ports of the node are in the mesh.</summary>
    public static TypedKey<bool> HasPorts { get; } = TypedKey.Flag("actors.mesh.ports");

    /// <summary>Its public key of WireGuard.</summary>
    public static TypedKey<string?> PublicKey { get; } = TypedKey.Text("unique.mesh.key");

    /// <summary>The address that it has chosen. If two nodes choose the same, the older one keeps it.</summary>
    public static TypedKey<string?> Address { get; } = TypedKey.Text("unique.mesh.address");

    /// <summary>The UDP port of its tunnel.</summary>
    public static TypedKey<int?> Port { get; } = TypedKey.Number("unique.mesh.port");

    /// <summary>The interface of its tunnel.</summary>
    public static TypedKey<string?> Interface { get; } = TypedKey.Text("unique.mesh.interface");

    /// <summary>Why its tunnel is not up.</summary>
    public static TypedKey<string?> Problem { get; } = TypedKey.Text("unique.mesh.problem");

    /// <summary>It has a private address, and other nodes have public ones.</summary>
    public static TypedKey<bool> IsBehindNat { get; } = TypedKey.Flag("unique.mesh.nat");

    /// <summary>How many other nodes have answered a ping that fills the tunnel.</summary>
    public static TypedKey<int?> AnsweringPeers { get; } = TypedKey.Number("unique.mesh.answering");

    /// <summary>The IDs of the nodes that answer no ping through the tunnel.</summary>
    public static TypedKey<IReadOnlyList<string>> SilentPeers { get; } = TypedKey.List("unique.mesh.silent");

    /// <summary>The node's network in the mesh; null: its tunnel is not up.</summary>
    /// <param name="node">The node.</param>
    public static NodeNetwork? NetworkOf(Node node) => node.Resources.Networks.FirstOrDefault(network => network.Alias == NetworkAlias);
}
