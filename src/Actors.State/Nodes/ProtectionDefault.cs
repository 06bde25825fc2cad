using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;

namespace Actors.State.Nodes;

/// <summary>Decides whether a new node turns on a protection, such as the firewall, when its configuration does not say.</summary>
public static class ProtectionDefault
{
    /// <summary>A region that began without it may depend on that, so its new nodes wait until the operator has chosen for all others.</summary>
    /// <param name="protection">The attribute in which nodes report it.</param>
    public static bool IsOn(RegionState state, NodeId newNode, TypedKey<string?> protection)
    {
        var others = state.Nodes.Where(node => node.Id != newNode).ToList();

        // Allocations without nodes: the region's machines were all replaced, and nothing shows how they were set up.
        return others.Count == 0
            ? state.Allocations.Count == 0
            : others.TrueForAll(node => protection.Read(node.Attributes) is NetworkAttributes.FirewallOn or NetworkAttributes.FirewallOff);
    }
}
