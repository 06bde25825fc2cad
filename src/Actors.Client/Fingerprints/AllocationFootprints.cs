using System.Net;
using Actors.Client.Allocations.Hooks;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Machine;

namespace Actors.Client.Fingerprints;

/// <summary>Compares the running allocations with the machine: the disk that they have used, and the addresses of their ports. Not for several threads at once.</summary>
/// <param name="directoryOf">The directory of an allocation.</param>
internal sealed class AllocationFootprints(Func<AllocationId, string> directoryOf)
{
    private (long Free, HashSet<AllocationId> Of, long Bytes) _written = (0, [], 0);

    /// <summary>The bytes that allocations have written within their <c>ephemeral_disk</c>. The scheduler subtracts all of that, so these must not be missing from the node as well.</summary>
    /// <param name="free">The free space, rounded. The files are counted again only when it or the allocations have changed.</param>
    public long Written(IReadOnlyList<Allocation> allocations, long free)
    {
        var ids = allocations.Select(allocation => allocation.Id).ToHashSet();
        if (free != _written.Free || !ids.SetEquals(_written.Of)) _written = (free, ids, allocations.Sum(WrittenBy));
        return _written.Bytes;
    }

    /// <summary>The addresses of ports that no interface has any more.</summary>
    /// <param name="offered">The node's networks, the default first. An operator may have set an address that is translated elsewhere.</param>
    public static IReadOnlyList<string> LostAddresses(IReadOnlyList<Allocation> allocations, IReadOnlyList<NodeNetwork> offered)
    {
        // A machine that is without a network for a moment has nothing better to offer, and mostly gets its address back.
        if (offered[0].Ip == IPAddress.Loopback.ToString()) return [];
        var unoffered = allocations.SelectMany(allocation => allocation.Resources.Ports).Select(port => port.HostIp).Except(offered.Select(network => network.Ip)).ToList();
        if (unoffered.Count == 0) return [];

        var own = HostInterfaces.List().SelectMany(card => card.GetIPProperties().UnicastAddresses).Select(unicast => unicast.Address).ToHashSet();
        return [.. unoffered.Where(text => IPAddress.TryParse(text, out var address) && !IPAddress.IsLoopback(address) && !own.Contains(address)).Order(StringComparer.Ordinal)];
    }

    private long WrittenBy(Allocation allocation)
    {
        var promised = allocation.Resources.DiskMb * 1024L * 1024;
        try
        {
            return Math.Min(promised, DiskHook.UsedBy(directoryOf(allocation.Id), enough: promised));
        }
        catch (IOException)
        {
            // Its directory is not made yet, or was just removed.
            return 0;
        }
    }
}
