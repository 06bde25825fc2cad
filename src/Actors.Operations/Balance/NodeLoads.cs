using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Operations.Capacity;
using Actors.Scheduling.Feasibility;
using Actors.State;

namespace Actors.Operations.Balance;

/// <summary>What is reserved on the nodes after the moves of a plan. A node's allocations are read only when it is asked for.</summary>
internal sealed class NodeLoads(RegionState state)
{
    private readonly Dictionary<NodeId, PoolLoad> _loads = [];

    public Node? FindNode(NodeId id) => state.FindNode(id);

    public PoolLoad Of(Node node)
    {
        if (!_loads.TryGetValue(node.Id, out var load)) _loads[node.Id] = load = PoolLoad.Of(state, node);
        return load;
    }

    /// <summary>The load with one more instance.</summary>
    public PoolLoad With(Node node, GroupRequirements wanted) => Of(node).Plus(new PoolLoad(wanted.CpuMhz, wanted.MemoryMb, 0, 0));

    public void Move(Allocation instance, Node source, Node target)
    {
        var size = instance.Resources;
        _loads[source.Id] = Of(source).Plus(new PoolLoad(-size.TotalCpuMhz, -size.TotalMemoryMb, 0, 0));
        _loads[target.Id] = Of(target).Plus(new PoolLoad(size.TotalCpuMhz, size.TotalMemoryMb, 0, 0));
    }
}
