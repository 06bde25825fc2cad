using Actors.Contracts.Nodes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Capacity;

/// <summary>What allocations and standbys have reserved of one node or of several.</summary>
internal readonly record struct PoolLoad(long ReservedMhz, long ReservedMb, long Mhz, long Mb)
{
    /// <summary>Of CPU or memory, whichever is fuller.</summary>
    public double Percent => 100 * Math.Max(ReservedMhz / Math.Max(1.0, Mhz), ReservedMb / Math.Max(1.0, Mb));

    public static PoolLoad OfEmpty(Node node) => new(0, 0, node.Resources.CpuMhz - node.Reserved.CpuMhz, node.Resources.MemoryMb - node.Reserved.MemoryMb);

    public static PoolLoad Of(RegionState state, Node node) => state.AllocationsOfNode(node.Id).Where(a => !a.Terminal)
        .Aggregate(OfStandbys(node, state.WithoutStandbyRoom(node)),
            (load, a) => load.Plus(new PoolLoad(a.Resources.TotalCpuMhz, a.Resources.TotalMemoryMb, 0, 0)));

    public PoolLoad Plus(PoolLoad other) => new(ReservedMhz + other.ReservedMhz, ReservedMb + other.ReservedMb, Mhz + other.Mhz, Mb + other.Mb);

    /// <summary>The same work without a node's room.</summary>
    public PoolLoad Without(PoolLoad node) => this with { Mhz = Mhz - node.Mhz, Mb = Mb - node.Mb };

    private static PoolLoad OfStandbys(Node node, Node reduced) =>
        OfEmpty(node) with { ReservedMhz = reduced.Reserved.CpuMhz - node.Reserved.CpuMhz, ReservedMb = reduced.Reserved.MemoryMb - node.Reserved.MemoryMb };
}
