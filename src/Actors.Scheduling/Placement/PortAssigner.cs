using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Assigns the ports of an allocation on its node.</summary>
internal static class PortAssigner
{
    /// <summary>
    /// Assigns all ports or none. The numbers of dynamic ports follow from <paramref name="seed"/>: the same request has the same result, and
    /// a port that was just released is seldom the next one assigned.
    /// </summary>
    /// <returns>The ports, or null with <paramref name="failed"/> set to the first one that is not available.</returns>
    public static AllocatedPort[]? Assign(Node node, NodePorts used, IReadOnlyList<PortAsk> asks, ulong seed, out PortAsk? failed)
    {
        failed = null;
        var assigned = new AllocatedPort[asks.Count];
        var taken = new List<(PortSet Set, int Port)>(asks.Count);
        // Static ports first, so that no dynamic port takes one of them.
        foreach (var isStatic in (ReadOnlySpan<bool>)[true, false])
        {
            for (var i = 0; i < asks.Count && failed is null; i++)
            {
                var ask = asks[i];
                if (ask.Static > 0 != isStatic) continue;
                if (StaticChecks.NetworkOf(node, ask) is not { } network || Choose(node, ask, used.Of(network.Ip), ref seed) is not (>= 0 and var port))
                {
                    failed = ask;
                    continue;
                }

                var set = used.Of(network.Ip);
                if (!set.Contains(port))
                {
                    set.Add(port);
                    taken.Add((set, port));
                }

                assigned[i] = new AllocatedPort(ask.Label, port, ask.To == -1 ? port : ask.To, network.Ip, ask.Task);
            }
        }

        // They are in use only when the node table holds the allocation.
        foreach (var (set, port) in taken) set.Remove(port);
        return failed is null ? assigned : null;
    }

    private static int Choose(Node node, PortAsk ask, PortSet used, ref ulong seed)
    {
        if (ask.Static > 0) return ask.MayCollide || !used.Contains(ask.Static) ? ask.Static : -1;
        var (min, max) = (node.Resources.MinDynamicPort, node.Resources.MaxDynamicPort);
        if (max < min) return -1;
        seed = Hash.Mix(seed);
        return used.FirstFree(min + (int)(seed % (ulong)(max - min + 1)), min, max);
    }
}
