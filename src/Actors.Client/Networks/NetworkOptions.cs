using System.Net;
using Actors.Contracts.Nodes;

namespace Actors.Client.Networks;

/// <summary>How groups' networks are made on this machine.</summary>
public sealed record NetworkOptions
{
    /// <summary>Folders of CNI plugins, separated by ':'.</summary>
    public string CniPath { get; init; } = "/opt/cni/bin:/usr/lib/cni";

    /// <summary>The folder of the configurations that jobs ask for with <c>mode = "cni/name"</c>.</summary>
    public string CniConfigDir { get; init; } = "/opt/cni/config";

    /// <summary>The bridge that groups in mode <c>bridge</c> are connected to; made when it is not there.</summary>
    public string BridgeName { get; init; } = "nomad";

    /// <summary>The addresses of that bridge and of what is connected to it.</summary>
    public string BridgeSubnet { get; init; } = DefaultNetworks.Bridge;

    /// <summary>Whether what is connected to the bridge can reach itself by a mapped port of the host.</summary>
    public bool BridgeHairpin { get; init; }

    /// <summary>Whether dynamic ports admit only the region's nodes and <see cref="AllowFrom"/>; null: the region's default.</summary>
    public bool? Firewall { get; init; }

    /// <summary>Addresses outside the region that dynamic ports admit.</summary>
    public IReadOnlyList<IPNetwork> AllowFrom { get; init; } = [];

    /// <summary>Whether services with a Connect sidecar are reached on their loopback address, and only from the region.</summary>
    public bool PrivateSidecars { get; init; } = true;

    public Mesh.MeshOptions Mesh { get; init; } = new();
}
