using System.Net;
using Actors.Contracts.Nodes;

namespace Actors.Client.Mesh;

public enum MeshMode
{
    Off,

    /// <summary>The node has its tunnel, but keeps its ports outside, because other nodes may have none yet.</summary>
    Prepare,

    On,
}

/// <summary>The node's part of the encrypted network between nodes.</summary>
public sealed record MeshOptions
{
    public MeshMode Mode { get; init; }

    /// <summary>The addresses of all nodes. Tailscale and some providers use 100.64.0.0/10.</summary>
    public IPNetwork Range { get; init; } = IPNetwork.Parse(DefaultNetworks.Mesh);

    /// <summary>Another VPN may have WireGuard's usual 51820.</summary>
    public int Port { get; init; } = 4651;

    /// <summary>The MTU of the machine's interface says nothing about the path, and almost every path carries this.</summary>
    public int Mtu { get; init; } = 1280;

    public string Interface { get; init; } = "actors0";
}
