using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Finds the allocations on a node whose preemption makes room for another one at the lowest cost.</summary>
/// <param name="job">The number of the job that needs room.</param>
/// <param name="usesPriorities">False if only previews may be preempted.</param>
internal sealed class VictimSearch(NodeTable table, GroupRequirements wanted, NodeRoom room, int job, bool usesPriorities)
{
    // Nomad's rule: only allocations whose priority is lower by this much are preempted.
    private const int PriorityGap = 10;

    // Every pair of allocations is tried on nodes with up to this many.
    private const int MostForPairs = 128;

    private readonly NodeColumns _nodes = table.Columns;
    private readonly int _highestPriority = table.JobAt(job).Priority - PriorityGap;
    private readonly bool _preemptsPreviews = table.MayPreemptPreviews(job);
    private readonly List<int> _possible = [];
    private readonly List<int> _victims = [];

    /// <summary>The allocations that the last search found.</summary>
    public IReadOnlyList<int> Victims => _victims;

    /// <summary>Searches a node that lacks resources. Returns null if preemption cannot make enough room there.</summary>
    public PreemptionCost? Find(int row)
    {
        _victims.Clear();
        _possible.Clear();
        for (var slot = _nodes.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            ref readonly var allocation = ref table.AllocationAt(slot);
            if (allocation is not { Suspended: false, Reserved: false, Stopping: false }) continue;
            if (allocation.Job != job && CanPreempt(slot)) _possible.Add(slot);
        }

        if (_possible.Count == 0) return null;
        var missing = ShortageOn(row);
        if (!TakePortHolders(row, ref missing) || !TakeDeviceHolders(row, ref missing)) return null;
        while (!missing.IsMet)
        {
            if (FindNearest(missing) is not (>= 0 and var at)) return null;
            Take(at, ref missing);
        }

        if (!HasEnough(row, missing)) return null;
        DropUnneeded(row, ref missing);
        if (_victims.Count > 1) missing = FindFewer(row, missing);
        return CostOf(row, missing);
    }

    private bool CanPreempt(int slot) =>
        (usesPriorities && PriorityOf(slot) <= _highestPriority) || (_preemptsPreviews && table.IsPreview(table.AllocationAt(slot).Job));

    private PreemptionCost CostOf(int row, in Shortage missing)
    {
        var (highest, sum) = (0, 0);
        foreach (var victim in _victims)
        {
            highest = Math.Max(highest, PriorityOf(victim));
            sum += PriorityOf(victim);
        }

        var waste = Share(-missing.Cpu, _nodes.Cpu[row]) + Share(-missing.Memory, _nodes.Memory[row]);
        return new PreemptionCost(highest, _victims.Count, sum, waste, Tie: 0);
    }

    private Shortage ShortageOn(int row) => new(
        _nodes.UsedCpu[row] + room.CpuOn(row) - _nodes.Cpu[row],
        _nodes.UsedMemory[row] + wanted.MemoryMb - _nodes.Memory[row],
        _nodes.UsedDisk[row] + wanted.DiskMb - _nodes.Disk[row],
        wanted.Cores == 0 ? 0 : wanted.Cores - room.CountFreeCores(row));

    private bool TakePortHolders(int row, ref Shortage missing)
    {
        foreach (var ask in wanted.Ports)
        {
            if (ask.Static == 0 || ask.MayCollide) continue;
            if (StaticChecks.NetworkOf(_nodes.Node[row]!, ask.HostNetwork) is not { } network) return false;
            if (!_nodes.PortsOf(row).Contains(network.Ip, ask.Static) || _victims.Exists(s => HoldsPort(s, network.Ip, ask.Static))) continue;
            var holder = _possible.FindIndex(s => HoldsPort(s, network.Ip, ask.Static));
            if (holder < 0) return false;
            Take(holder, ref missing);
        }

        while (FindAddressWithoutPorts(row) is { } address)
        {
            if (FindHolder(slot => CountDynamicPorts(slot, row, address)) is not (>= 0 and var holder)) return false;
            Take(holder, ref missing);
        }

        return true;
    }

    private bool TakeDeviceHolders(int row, ref Shortage missing)
    {
        while (!HasDevices(row))
        {
            if (FindHolder(slot => CountDevices(slot, row)) is not (>= 0 and var holder)) return false;
            Take(holder, ref missing);
        }

        return true;
    }

    // Among the holders with the lowest priority the one that holds most.
    private int FindHolder(Func<int, int> count)
    {
        var (best, bestCount) = (-1, 0);
        for (var i = 0; i < _possible.Count; i++)
        {
            if (count(_possible[i]) is not (> 0 and var held)) continue;
            var order = best < 0 ? -1 : PriorityOf(_possible[i]).CompareTo(PriorityOf(_possible[best]));
            if (order < 0 || (order == 0 && held > bestCount)) (best, bestCount) = (i, held);
        }

        return best;
    }

    private bool HoldsPort(int slot, string address, int port)
    {
        foreach (var held in table.AllocationAt(slot).Ports)
        {
            if (held.Value == port && held.HostIp == address) return true;
        }

        return false;
    }

    private int CountDynamicPorts(int slot, int row, string address)
    {
        var (resources, count) = (_nodes.Node[row]!.Resources, 0);
        foreach (var held in table.AllocationAt(slot).Ports)
        {
            if (held.HostIp == address && held.Value >= resources.MinDynamicPort && held.Value <= resources.MaxDynamicPort) count++;
        }

        return count;
    }

    // The devices of an allocation that the group could use.
    private int CountDevices(int slot, int row)
    {
        if (table.AllocationAt(slot).Extras is not { Devices.Length: > 0 } extras) return 0;
        var meant = wanted.Devices.SelectMany(ask => ask.FindMeant(_nodes.Node[row]!)).Select(device => device.Key).ToList();
        return extras.Devices.Count(hold => meant.Contains(hold.Key));
    }

    // Returns whether the node has enough of everything without the victims.
    private bool HasEnough(int row, in Shortage missing, int except = -1)
    {
        if (!(except < 0 ? missing : missing + SizeOf(except)).IsMet) return false;
        return (wanted.Ports.Count == 0 || (HasStaticPorts(row, except) && FindAddressWithoutPorts(row, except) is null)) && HasDevices(row, except);
    }

    private bool HasStaticPorts(int row, int except)
    {
        foreach (var ask in wanted.Ports)
        {
            if (ask.Static == 0 || ask.MayCollide || StaticChecks.NetworkOf(_nodes.Node[row]!, ask.HostNetwork) is not { } network) continue;
            if (_nodes.PortsOf(row).Contains(network.Ip, ask.Static) && !_victims.Exists(v => v != except && HoldsPort(v, network.Ip, ask.Static))) return false;
        }

        return true;
    }

    // Returns an address that lacks dynamic ports even without the victims, or null.
    private string? FindAddressWithoutPorts(int row, int except = -1)
    {
        if (wanted.DynamicPorts == 0) return null;
        foreach (var byNetwork in wanted.Ports.Where(p => p.Static == 0).GroupBy(p => p.HostNetwork, StringComparer.Ordinal))
        {
            if (StaticChecks.NetworkOf(_nodes.Node[row]!, byNetwork.First()) is not { } network) return "";
            var free = _nodes.PortsOf(row).FreeDynamic(network.Ip);
            foreach (var victim in _victims)
            {
                if (victim != except) free += CountDynamicPorts(victim, row, network.Ip);
            }

            if (free < byNetwork.Count()) return network.Ip;
        }

        return null;
    }

    private bool HasDevices(int row, int except = -1)
    {
        if (wanted.Devices.Count == 0) return true;
        var freed = _victims.Where(v => v != except).SelectMany(v => table.AllocationAt(v).Extras?.Devices ?? []).ToList();
        var loadOf = room.DeviceLoads(row);
        return DeviceChoice.Choose(_nodes.Node[row]!, wanted.Devices, key => loadOf(key).Add(DeviceLoad.Sum(freed, key), -1)) is not null;
    }

    private void Take(int at, ref Shortage missing)
    {
        missing -= SizeOf(_possible[at]);
        _victims.Add(_possible[at]);
        _possible.RemoveAt(at);
    }

    // Among those with the lowest priority the one whose size is nearest to what is missing.
    private int FindNearest(in Shortage missing)
    {
        var best = -1;
        var (bestPriority, bestDistance, bestId) = (int.MaxValue, double.MaxValue, default(AllocationId));
        for (var i = 0; i < _possible.Count; i++)
        {
            ref readonly var allocation = ref table.AllocationAt(_possible[i]);
            if (!missing.IsReducedBy(allocation.Size)) continue;
            var priority = PriorityOf(_possible[i]);
            if (priority > bestPriority) continue;
            var distance = missing.DistanceTo(allocation.Size);
            if (priority == bestPriority && (distance > bestDistance || (distance == bestDistance && allocation.Id.CompareTo(bestId) > 0))) continue;
            (best, bestPriority, bestDistance, bestId) = (i, priority, distance, allocation.Id);
        }

        return best;
    }

    // Victims that were taken later can make earlier ones unnecessary. The highest priority is spared first.
    private void DropUnneeded(int row, ref Shortage missing)
    {
        while (true)
        {
            var spared = -1;
            for (var i = 0; i < _victims.Count; i++)
            {
                if ((spared < 0 || PriorityOf(_victims[i]) > PriorityOf(_victims[spared])) && HasEnough(row, missing, _victims[i])) spared = i;
            }

            if (spared < 0) return;
            missing += SizeOf(_victims[spared]);
            _possible.Add(_victims[spared]);
            _victims.RemoveAt(spared);
        }
    }

    // Taking one victim after the other does not always find the fewest: this tries each one and each pair, of no higher priority than those found.
    private Shortage FindFewer(int row, Shortage missing)
    {
        var all = missing;
        var found = CostOf(row, missing);
        foreach (var victim in _victims) all += SizeOf(victim);
        int[] best = [.. _victims];
        int[] possible = [.. _victims.Concat(_possible).Where(s => PriorityOf(s) <= found.HighestPriority)];
        var (bestCost, bestMissing) = (found, missing);
        var triesPairs = found.Victims > 2 && possible.Length <= MostForPairs;
        for (var i = 0; i < possible.Length; i++)
        {
            var alone = all - SizeOf(possible[i]);
            Try([possible[i]], alone);
            if (!triesPairs || bestCost.Victims == 1) continue;
            for (var j = i + 1; j < possible.Length; j++) Try([possible[i], possible[j]], alone - SizeOf(possible[j]));
        }

        _victims.Clear();
        _victims.AddRange(best);
        return bestMissing;

        void Try(ReadOnlySpan<int> victims, in Shortage left)
        {
            if (!left.IsMet) return;
            _victims.Clear();
            _victims.AddRange(victims);
            var cost = CostOf(row, left);
            if (cost.CompareTo(bestCost) >= 0 || !HasEnough(row, left)) return;
            (best, bestCost, bestMissing) = (victims.ToArray(), cost, left);
        }
    }

    private ref readonly Size SizeOf(int slot) => ref table.AllocationAt(slot).Size;

    private int PriorityOf(int slot) => table.JobAt(table.AllocationAt(slot).Job).Priority;

    private static double Share(int surplus, int available) => available <= 0 ? 0 : Math.Max(surplus, 0) / (double)available;
}
