using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;

namespace Actors.Scheduling.Nodes;

/// <summary>The ports in use on one node, by address.</summary>
internal sealed class NodePorts
{
    private readonly Node _node;
    private readonly Dictionary<string, PortSet> _byAddress = new(StringComparer.Ordinal);

    /// <summary>Starts with the ports that the node's operator reserves.</summary>
    public NodePorts(Node node)
    {
        _node = node;

        // Programs listen on all addresses, so a number that is in use on one of these is not free on the other.
        if (MeshKeys.NetworkOf(node) is { } mesh) _byAddress[mesh.Ip] = Of(node.Resources.Networks[0].Ip);
        foreach (var (from, to) in NumberRanges.Of(node.Reserved.Ports))
        {
            foreach (var network in node.Resources.Networks)
            {
                for (var port = from; port <= to; port++) Of(network.Ip).Add(port);
            }
        }
    }

    public void Add(IReadOnlyList<AllocatedPort> ports)
    {
        foreach (var port in ports) Of(port.HostIp).Add(port.Value);
    }

    public bool Contains(string address, int port) => _byAddress.TryGetValue(address, out var set) && set.Contains(port);

    /// <summary>Returns the number of free dynamic ports on an address.</summary>
    public int FreeDynamic(string address)
    {
        var (min, max) = (_node.Resources.MinDynamicPort, _node.Resources.MaxDynamicPort);
        return _byAddress.TryGetValue(address, out var set) ? set.FreeWithin(min, max) : Math.Max(0, max - min + 1);
    }

    /// <summary>Returns the ports in use on an address, also if there are none yet.</summary>
    public PortSet Of(string address)
    {
        if (_byAddress.TryGetValue(address, out var set)) return set;
        return _byAddress[address] = new PortSet();
    }
}
