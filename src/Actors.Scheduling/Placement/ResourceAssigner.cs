using Actors.Contracts.Allocations;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;
using Actors.State.Jobs;

namespace Actors.Scheduling.Placement;

/// <summary>Assigns the ports, cores and devices that an allocation gets on its node.</summary>
/// <param name="group">The group's number in the table.</param>
/// <param name="seed">Determines the dynamic ports.</param>
internal sealed class ResourceAssigner(NodeTable table, GroupRequirements wanted, CandidateNodes candidates, NodeRoom room, int group, ulong seed)
{
    private readonly NodeColumns _nodes = table.Columns;
    private readonly bool _ignoresMemoryMax = wanted.HasMemoryMax && !table.Configuration.MemoryOversubscription;

    // The allocations of most groups hold the same, whatever their node.
    private readonly Assignment? _common = wanted is { Cores: 0, Ports.Count: 0, Devices.Count: 0, SoleVolumes: false, HasMemoryMax: false } ? new Assignment(new Size(wanted.CpuMhz, wanted.MemoryMb, wanted.DiskMb, 0), [], null, null) : null;

    /// <summary>Assigns resources on a node, or returns null if it cannot take the allocation. A node that lacks ports is no longer a candidate.</summary>
    public Assignment? Assign(int row, PlacementSlot slot)
    {
        if (!candidates.IsAvailable(row) || !room.HasVolumesFor(row, slot.NameIndex)) return null;
        if (_common is not null) return _common;

        IReadOnlyList<AllocatedPort> ports = [];
        if (wanted.Ports.Count > 0)
        {
            var portSeed = Hash.Mix(seed ^ _nodes.Tie[row] ^ ((ulong)(uint)group << 32) ^ (uint)slot.NameIndex);
            if (PortAssigner.Assign(_nodes.Node[row]!, _nodes.PortsOf(row), wanted.Ports, portSeed, out var failed) is not { } free)
            {
                candidates.Exclude(row, failed!.Static > 0 ? Reasons.StaticPort : Reasons.DynamicPort);
                return null;
            }

            ports = free;
        }

        var tasks = AssignToTasks(row);
        var extras = tasks is null && !wanted.SoleVolumes ? null : SlotExtras.Of(tasks, SlotExtras.SoleVolumesOf(wanted.Group, slot.NameIndex));
        return new Assignment(room.SizeOn(row), ports, tasks, extras);
    }

    // Null if the tasks hold what the job specifies, as those of most jobs do.
    private Dictionary<string, AllocatedTaskResources>? AssignToTasks(int row)
    {
        if (wanted.Cores == 0 && wanted.Devices.Count == 0 && !_ignoresMemoryMax) return null;

        var node = _nodes.Node[row]!;
        var devices = wanted.Devices.Count == 0 ? null : DeviceChoice.Choose(node, wanted.Devices, room.DeviceLoads(row))?.ByTask;
        var cores = node.ReservableCores.Where(core => _nodes.Extras[row]?.HasCore(core) != true).GetEnumerator();
        var tasks = new Dictionary<string, AllocatedTaskResources>(StringComparer.Ordinal);
        foreach (var task in wanted.Group.Tasks)
        {
            var held = GroupResources.Of(task);
            if (task.Resources?.Cores is > 0 and var count)
            {
                var taken = new int[count];
                for (var i = 0; i < count && cores.MoveNext(); i++) taken[i] = cores.Current;
                held = held with { Cores = taken, CpuMhz = count * room.MhzPerCore(row) };
            }

            if (devices?.GetValueOrDefault(task.Name) is { } chosen) held = held with { Devices = chosen };
            if (_ignoresMemoryMax) held = held with { MemoryMaxMb = 0 };
            tasks[task.Name] = held;
        }

        return tasks;
    }
}
