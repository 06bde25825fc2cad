using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;

namespace Actors.State.Nodes;

/// <summary>The addresses that a node's machine no longer has, as after a new lease of DHCP.</summary>
public static class LostAddresses
{
    /// <summary>The lost address on which an allocation has a port, or null.</summary>
    public static string? Find(Node? node, Allocation allocation) => node is not null && NodeKeys.LostAddresses.Read(node.Attributes) is { Count: > 0 } lost
        ? allocation.Resources.Ports.Select(port => port.HostIp).FirstOrDefault(lost.Contains)
        : null;
}
