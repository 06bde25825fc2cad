namespace Actors.Contracts.Nodes;

/// <summary>The address ranges that a node uses unless its configuration names others.</summary>
public static class DefaultNetworks
{
    /// <summary>The range of the groups with a bridge.</summary>
    public const string Bridge = "172.26.64.0/20";

    /// <summary>The range of the nodes in the mesh.</summary>
    public const string Mesh = "10.212.0.0/16";
}
