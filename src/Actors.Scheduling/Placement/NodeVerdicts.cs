using System.Globalization;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Nodes;
using Actors.Contracts.Text;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>The first check that a node fails.</summary>
/// <param name="Needed">What was needed, for people.</param>
/// <param name="Shortfall">How far the node is from what was needed. Only comparable within the same check.</param>
/// <param name="Had">What the node has instead, for people.</param>
internal readonly record struct Verdict(string Check, string Needed, double Shortfall, string Had);

/// <summary>Explains why nodes cannot take an allocation of a group, in words.</summary>
internal sealed class NodeVerdicts(NodeTable table, GroupRequirements wanted, NodeFilter filter, CandidateNodes candidates, NodeRoom room, JobDistribution distribution)
{
    private readonly NodeColumns _nodes = table.Columns;

    /// <summary>Returns why a node accepts no allocations of any job, or null.</summary>
    public static Verdict? OfState(Node node)
    {
        if (node.Status != NodeStatus.Ready) return new Verdict("status", "status ready", 0, node.Status.ToString().ToLowerInvariant());
        if (node.IsTooOld()) return new Verdict("release", $"release {ReleaseRule.LastRelease} or later", 0, NodeKeys.Version.Read(node.Attributes)!);
        if (node.IsRefused()) return new Verdict("history", "the same history as the servers", 0, "changes that they have lost");
        if (NodeKeys.StorageFault.Read(node.Attributes) is { } fault) return new Verdict("storage", "a disk that can be written", 0, fault);
        if (node.Drain is not null) return new Verdict("drain", "not draining", 0, "draining");
        return node.Eligibility == NodeEligibility.Eligible ? null : new Verdict("eligibility", "eligible", 0, "ineligible");
    }

    /// <summary>Returns whether a verdict is one of <see cref="OfState"/>.</summary>
    public static bool IsOfState(NodeVerdict verdict) => verdict.Check is "status" or "release" or "history" or "storage" or "drain" or "eligibility";

    /// <summary>Returns the first check that a node fails, or null.</summary>
    public Verdict? Find(int row)
    {
        var node = _nodes.Node[row]!;
        if (candidates.StandingOf(row) == Standing.OutOfScope) return ScopeVerdict(row, node);
        var reason = candidates.ReasonOf(row);
        if (reason >= 0)
        {
            var check = wanted.Checks[reason];
            var had = check.Had(node);
            // A node with another value is nearer than one without any.
            return new Verdict(check.Kind, check.Needed, had == StaticChecks.NotSet ? 1 : 0, had);
        }

        return reason switch
        {
            Reasons.DistinctHosts when wanted.DistinctHosts == DistinctHostsScope.Job => new Verdict("distinct_hosts", "no other allocation of the job", 0, $"{distribution.CountOfJob(row)} there"),
            Reasons.DistinctHosts => new Verdict("distinct_hosts", "no other allocation of the group", 0, $"{distribution.CountOfGroup(row)} there"),
            Reasons.DistinctProperty => DistinctPropertyVerdict(row),
            Reasons.Cpu => Lack("cpu", "MHz", room.CpuOn(row), _nodes.Cpu[row] - _nodes.UsedCpu[row]),
            Reasons.Cores => new Verdict("cores", $"cores {wanted.Cores}", wanted.Cores - room.CountFreeCores(row), $"{room.CountFreeCores(row)} cores free"),
            Reasons.Memory => Lack("memory", "MiB", wanted.MemoryMb, _nodes.Memory[row] - _nodes.UsedMemory[row]),
            Reasons.Disk => Lack("disk", "MiB", wanted.DiskMb, _nodes.Disk[row] - _nodes.UsedDisk[row]),
            Reasons.Kept when candidates.FindClaimant(row) is { } claimant => new Verdict(QueueVerdicts.Kept, table.Kept!.Describe(claimant), 0, ""),
            Reasons.StaticPort => StaticPortVerdict(row),
            Reasons.Devices => DevicesVerdict(row, node),
            Reasons.HostVolume => new Verdict("host_volume", $"host volume {string.Join(", ", SlotExtras.SoleVolumesOf(wanted.Group, 0))} for one writer", 0, "another allocation writes to it"),
            Reasons.DynamicPort => new Verdict("port", "a free dynamic port", 0, $"none free of {node.Resources.MinDynamicPort}–{node.Resources.MaxDynamicPort}"),
            _ => null,
        };
    }

    /// <summary>Returns why a candidate cannot take the allocation with this index, which needs volumes of its own, or null.</summary>
    public Verdict? FindMissingVolume(int row, int nameIndex)
    {
        if (candidates.StandingOf(row) != Standing.Candidate || room.HasVolumesFor(row, nameIndex)) return null;
        if (wanted.Csi?.FindObstacle(_nodes.Node[row]!, nameIndex) is { } obstacle) return new Verdict(CsiAsk.Kind, $"CSI volume {obstacle.VolumeId}", 0, obstacle.Reason);
        var needed = string.Join(", ", wanted.VolumesPerAllocation.Select(v => v.SourceFor(nameIndex)));
        return new Verdict("host_volume", $"host volume {needed}", 0, VolumeAsk.NamesOn(_nodes.Node[row]!, wanted.Job.Namespace));
    }

    /// <summary>Returns why the node could not take an allocation even if it were empty, or null.</summary>
    public string? FindPermanentReason(int row)
    {
        var node = _nodes.Node[row]!;
        if (candidates.StandingOf(row) == Standing.OutOfScope && filter.FindFailedCheck(row) is >= 0 and var check) return $"does not fulfil {wanted.Checks[check].Needed}";
        if (wanted.Cores > _nodes.Cores[row]) return string.Create(CultureInfo.InvariantCulture, $"has {_nodes.Cores[row]} cores in all");
        if (room.CpuOn(row) > _nodes.Cpu[row]) return string.Create(CultureInfo.InvariantCulture, $"has {Math.Max(_nodes.Cpu[row], 0)} MHz of cpu in all");
        if (wanted.MemoryMb > _nodes.Memory[row]) return string.Create(CultureInfo.InvariantCulture, $"has {Math.Max(_nodes.Memory[row], 0)} MiB of memory in all");
        if (wanted.DiskMb > _nodes.Disk[row]) return string.Create(CultureInfo.InvariantCulture, $"has {Math.Max(_nodes.Disk[row], 0)} MiB of disk in all");
        if (wanted.Devices.Count > 0 && HasTooFewDevices(row)) return "has too few devices in all";
        foreach (var ask in wanted.Ports)
        {
            if (ask.Static > 0 && NumberRanges.Of(node.Reserved.Ports).Any(range => range.From <= ask.Static && ask.Static <= range.To)) return $"reserves port {ask.Static} for itself";
        }

        return null;
    }

    /// <summary>Returns whether the node has room once the allocations that are stopping there have ended.</summary>
    public bool HasRoomSoon(int row)
    {
        if (candidates.ReasonOf(row) == Reasons.Kept || (wanted.Csi is not null && candidates.StandingOf(row) == Standing.Candidate)) return false;
        if (candidates.StandingOf(row) == Standing.OutOfScope || filter.FindFailedCheck(row) != Reasons.None || distribution.FindConflict(row) != Reasons.None) return false;
        var stopping = new List<int>();
        for (var slot = _nodes.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            if (table.AllocationAt(slot) is { Stopping: true, Suspended: false }) stopping.Add(slot);
        }

        if (stopping.Count == 0) return false;
        foreach (var slot in stopping) table.Suspend(slot, true);
        var hasRoom = room.FindLack(row) == Reasons.None && room.AreSoleVolumesFree(row, 0);
        foreach (var slot in stopping) table.Suspend(slot, false);
        return hasRoom;
    }

    private Verdict? ScopeVerdict(int row, Node node)
    {
        if (!filter.IsInDatacenter(row)) return new Verdict("datacenter", $"datacenter {string.Join(" or ", wanted.Job.Datacenters)}", 0, node.Datacenter);
        if (!filter.IsInPool(row)) return new Verdict("node_pool", $"node pool {wanted.Job.NodePool}", 0, node.NodePool);
        return OfState(node);
    }

    private Verdict DistinctPropertyVerdict(int row) => distribution.FindUsedUpProperty(row) switch
    {
        null => new Verdict("distinct_property", "a distinct value", 0, "none"),
        (var ask, null, _) => new Verdict("distinct_property", $"{ask.Text} set", 1, StaticChecks.NotSet),
        var (ask, value, count) => new Verdict("distinct_property", $"at most {ask.Limit} per {ask.Text}", 0, $"{count} with {value}"),
    };

    private Verdict StaticPortVerdict(int row) => room.FindTakenPort(row) is { } ask
        ? new Verdict("port", $"port {ask.Static} ({ask.Label})", 0, $"{ask.Static} held by {FindHolder(row, ask.Static)}")
        : new Verdict("port", "a free port", 0, "none");

    private string FindHolder(int row, int port)
    {
        for (var slot = _nodes.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            ref readonly var allocation = ref table.AllocationAt(slot);
            if (!allocation.Suspended && allocation.Ports.Any(p => p.Value == port)) return allocation.Id.Short;
        }

        return "the node itself";
    }

    // A missing permission has a remedy of its own.
    private bool HasTooFewDevices(int row)
    {
        var failed = candidates.ReasonOf(row) is >= 0 and var check ? wanted.Checks[check].Kind : null;
        if (failed == DeviceChecks.PermissionKind) return false;
        return DeviceChoice.Choose(_nodes.Node[row]!, wanted.Devices, _ => default) is null;
    }

    private Verdict DevicesVerdict(int row, Node node)
    {
        foreach (var ask in wanted.Devices)
        {
            var free = DeviceChoice.CountFree(node, ask, room.DeviceLoads(row));
            if (free < ask.Count) return new Verdict("devices", ask.Text, ask.Count - free, $"{free} free{DescribeHolders(row, [ask])}");
        }

        var needed = string.Join(" and ", wanted.Devices.Select(d => d.Text));
        return new Verdict("devices", needed, 0, $"not enough free for all of them{DescribeHolders(row, wanted.Devices)}");
    }

    private string DescribeHolders(int row, IEnumerable<DeviceAsk> asks)
    {
        const int MostNamed = 5;
        var meant = asks.SelectMany(ask => ask.FindMeant(_nodes.Node[row]!)).Select(device => device.Key).ToList();
        var holders = new List<string>();
        for (var slot = _nodes.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            var allocation = table.AllocationAt(slot);
            var holds = (allocation.Extras?.Devices ?? []).Where(hold => meant.Contains(hold.Key)).ToList();
            if (allocation.Suspended || holds.Count == 0) continue;

            // Whoever reads this may not know the jobs of other namespaces.
            var job = table.JobAt(allocation.Job).Id;
            var owner = job.Namespace == wanted.Job.Namespace ? $"job {job.Id}" : "another namespace";
            var memory = holds.Sum(hold => hold.Load.MemoryMb);
            holders.Add($"allocation {allocation.Id.Short} of {owner}{(memory > 0 ? $" with {memory} MiB" : "")}");
        }

        var more = holders.Count > MostNamed ? $", and {holders.Count - MostNamed} more" : "";
        return holders.Count == 0 ? "" : $" (held by {string.Join(", ", holders.Take(MostNamed))}{more})";
    }

    private static Verdict Lack(string dimension, string unit, int needed, int free) => new(
        dimension,
        string.Create(CultureInfo.InvariantCulture, $"{dimension} {needed} {unit}"),
        needed - free,
        string.Create(CultureInfo.InvariantCulture, $"{Math.Max(free, 0)} {unit} free"));
}
