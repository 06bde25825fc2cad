using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Placement;

namespace Actors.Scheduling.BatchQueues;

/// <summary>
/// The claim of a waiting job on the nodes where it will fit once batch work has ended. It decides whether a later batch job would delay
/// the start, as the backfill of Slurm does. A claim lasts until the table's nodes change.
/// </summary>
internal sealed class RoomClaim
{
    private readonly NodeTable _table;
    private readonly NodeColumns _nodes;
    private readonly EndingWork _work;
    private readonly Need[] _needs;
    private readonly Lazy<DateTimeOffset?> _latestStart;

    public RoomClaim(NodeTable table, EndingWork work, PlacementScratch scratch, QueueTicket ticket, IEnumerable<MissingGroup> groups)
    {
        _table = table;
        _nodes = table.Columns;
        _work = work;
        _needs = [.. groups.Select(group => new Need(_nodes, group, scratch))];
        _latestStart = new Lazy<DateTimeOffset?>(FindLatestStart, LazyThreadSafetyMode.None);
        Ticket = ticket;
    }

    public QueueTicket Ticket { get; }

    /// <summary>It leaves nothing on its nodes to others, because it may need several allocations there.</summary>
    public bool TakesAll { get; set; }

    /// <summary>It keeps only room that is free already, for a service that will soon ask for it.</summary>
    public bool KeepsFreeRoom { get; init; }

    /// <summary>Whether a node has room now. It is much cheaper than a placement, which also explains a failure.</summary>
    public bool HasRoom()
    {
        foreach (var need in _needs)
        {
            for (var row = 0; row < _nodes.Count; row++)
            {
                if (need.MayUse(row) && need.Fits(row)) return true;
            }
        }

        return false;
    }

    /// <summary>Whether another allocation on a node would delay the waiting job. Null if the job does not wait for this node.</summary>
    /// <param name="size">What the other allocation holds on this node.</param>
    public bool? IsDelayedBy(int row, GroupRequirements other, in Size size)
    {
        if (!Array.Exists(_needs, need => need.MayUse(row))) return null;
        if (KeepsFreeRoom) return TakesFreeRoom(row, other, size) ? true : null;
        var blockers = _work.SlotsOn(row);
        if (Array.Find(_needs, need => WaitsFor(need, row, blockers)) is not { } waiting) return null;
        if (TakesAll) return true;
        if (other.Group.MaxRunDuration is { } longest && _work.Now + longest <= _latestStart.Value) return false;
        return Compete(waiting.Wanted, other, row) || !IsSpare(waiting, row, blockers, size);
    }

    private bool TakesFreeRoom(int row, GroupRequirements other, Size size) =>
        Array.Exists(_needs, need => need.Fits(row) && (Compete(need.Wanted, other, row) || !IsSpare(need, row, blockers: [], size)));

    // A job that has room on the node and is not placed has another obstacle, such as distinct_hosts.
    private bool WaitsFor(Need need, int row, List<int> blockers) =>
        need.MayUse(row) && (TakesAll || !need.Fits(row)) && _work.Without(blockers, () => need.Fits(row));

    private bool Compete(GroupRequirements one, GroupRequirements other, int row)
    {
        var sharesPort = one.Ports.Any(port => port.Static > 0 && other.Ports.Any(second => second.Static == port.Static));
        var sharesDevice = DevicesFor(one).Intersect(DevicesFor(other)).Any();
        return sharesPort || sharesDevice || (one.SoleVolumes && other.SoleVolumes);

        IEnumerable<DeviceKey> DevicesFor(GroupRequirements wanted) =>
            wanted.Devices.SelectMany(ask => ask.FindMeant(_nodes.Node[row]!)).Select(meant => meant.Key);
    }

    /// <summary>
    /// Whether the waiting job can do without some room, whichever blockers end first. It needs a least number of them to end,
    /// and these free at least as much as the same number of the smallest.
    /// </summary>
    private bool IsSpare(Need need, int row, List<int> blockers, Size size)
    {
        var free = new Size(
            _nodes.Cpu[row] - _nodes.UsedCpu[row],
            _nodes.Memory[row] - _nodes.UsedMemory[row],
            _nodes.Disk[row] - _nodes.UsedDisk[row],
            _nodes.Cores[row] - _nodes.UsedCores[row]);
        var needed = need.SizeOn(row);
        var held = blockers.ConvertAll(slot => _table.AllocationAt(slot).Size);
        Func<Size, int>[] resources = [of => of.Cpu, of => of.Memory, of => of.Disk, of => of.Cores];
        var mustEnd = resources.Max(amount => CountUntil(held.Select(amount).OrderDescending(), amount(needed) - amount(free)));
        return Array.TrueForAll(resources, amount =>
        {
            var leastFreed = held.Select(amount).Order().Take(Math.Max(mustEnd, 1)).Sum();
            return amount(size) <= amount(free) + leastFreed - amount(needed);
        });
    }

    private static int CountUntil(IEnumerable<int> amounts, int missing)
    {
        var count = 0;
        foreach (var amount in amounts)
        {
            if (missing <= 0) break;
            missing -= amount;
            count++;
        }

        return count;
    }

    /// <summary>When a node has room at the latest, by the maximum run times of its allocations. Null if they promise no time.</summary>
    private DateTimeOffset? FindLatestStart()
    {
        var starts = from row in Enumerable.Range(0, _nodes.Count)
                     from need in _needs
                     where need.MayUse(row) && !need.Fits(row)
                     select _work.FindTime(row, () => need.Fits(row));
        return starts.Min();
    }

    private sealed class Need(NodeColumns nodes, MissingGroup group, PlacementScratch scratch)
    {
        private readonly NodeFilter _filter = new(nodes, group.Wanted);
        private readonly NodeRoom _room = new(nodes, group.Wanted, scratch);

        public GroupRequirements Wanted => group.Wanted;

        public bool MayUse(int row) => _filter.IsInScope(row)
            && Wanted.MemoryMb <= nodes.Memory[row]
            && group.Nodes?.Contains(nodes.Node[row]!.Id) != false
            && _filter.FindFailedCheck(row) == Reasons.None
            && Wanted.Csi?.FindObstacle(nodes.Node[row]!, group.NameIndex) is null;

        public bool Fits(int row) => _room.FindLack(row) == Reasons.None && _room.HasVolumesFor(row, group.NameIndex);

        public Size SizeOn(int row) => _room.SizeOn(row);
    }
}
