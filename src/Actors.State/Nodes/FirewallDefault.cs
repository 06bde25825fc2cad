using Actors.Contracts.Nodes;

namespace Actors.State.Nodes;

/// <summary>Decides whether a new node closes its dynamic ports when its configuration does not say.</summary>
public static class FirewallDefault
{
    /// <summary>A region that began without the firewall may have load balancers outside, so its new nodes stay open until the operator has chosen for all others.</summary>
    public static bool IsOn(RegionState state, NodeId newNode)
    {
        var others = state.Nodes.Where(node => node.Id != newNode).ToList();

        // Allocations without nodes: the region's machines were all replaced, and nothing shows how they were set up.
        return others.Count == 0 ? state.Allocations.Count == 0 : others.TrueForAll(HasChosen);
    }

    private static bool HasChosen(Node node) =>
        NodeKeys.Firewall.Read(node.Attributes) is NetworkAttributes.FirewallOn or NetworkAttributes.FirewallOff;
}
