using Actors.Contracts.Nodes;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>Compares the resources that one allocation of a group needs with those that are free on a node.</summary>
internal sealed class NodeRoom(NodeColumns nodes, GroupRequirements wanted, PlacementScratch scratch)
{
    private readonly double[] _deviceScore = scratch.DeviceScore;

    /// <summary>The group needs only MHz, memory and disk, and perhaps dynamic ports.</summary>
    public bool IsNumbersOnly { get; } = wanted is { Cores: 0, Devices.Count: 0 } && wanted.Ports.Count == wanted.DynamicPorts;

    /// <summary>Returns the MHz that the allocation holds on a node. Whole cores count with their share of the node's MHz.</summary>
    public int CpuOn(int row) => wanted.Cores == 0 ? wanted.CpuMhz : wanted.CpuMhz + (wanted.Cores * MhzPerCore(row));

    public int MhzPerCore(int row) => nodes.Node[row]!.Resources is { CpuCores: > 0 } resources ? resources.CpuMhz / resources.CpuCores : 0;

    public Size SizeOn(int row) => new(CpuOn(row), wanted.MemoryMb, wanted.DiskMb, wanted.Cores);

    public bool HasNumbers(int row) =>
        nodes.UsedCpu[row] + wanted.CpuMhz <= nodes.Cpu[row]
        && nodes.UsedMemory[row] + wanted.MemoryMb <= nodes.Memory[row]
        && nodes.UsedDisk[row] + wanted.DiskMb <= nodes.Disk[row];

    /// <summary>Returns which resource the node lacks first, one of <see cref="Reasons"/>. Dynamic ports are not checked until they are assigned.</summary>
    public int FindLack(int row)
    {
        if (IsNumbersOnly && HasNumbers(row)) return Reasons.None;
        if (wanted.Cores > 0 && CountFreeCores(row) < wanted.Cores) return Reasons.Cores;
        if (nodes.UsedCpu[row] + CpuOn(row) > nodes.Cpu[row]) return Reasons.Cpu;
        if (nodes.UsedMemory[row] + wanted.MemoryMb > nodes.Memory[row]) return Reasons.Memory;
        if (nodes.UsedDisk[row] + wanted.DiskMb > nodes.Disk[row]) return Reasons.Disk;
        if (FindTakenPort(row) is not null) return Reasons.StaticPort;
        return wanted.Devices.Count > 0 && !ScoreDevices(row) ? Reasons.Devices : Reasons.None;
    }

    public int CountFreeCores(int row) => nodes.Extras[row] is { } extras
        ? nodes.Node[row]!.ReservableCores.Count(core => !extras.HasCore(core))
        : nodes.Cores[row];

    /// <summary>Returns the first static port that the node cannot offer, or null.</summary>
    public PortAsk? FindTakenPort(int row)
    {
        if (wanted.Ports.Count == wanted.DynamicPorts) return null;
        foreach (var ask in wanted.Ports)
        {
            if (ask.Static == 0 || ask.MayCollide) continue;
            var network = StaticChecks.NetworkOf(nodes.Node[row]!, ask.HostNetwork);
            if (network is null || nodes.PortsOf(row).Contains(network.Ip, ask.Static)) return ask;
        }

        return null;
    }

    /// <summary>Returns whether the node has the volumes that only the allocation with this index uses.</summary>
    public bool HasVolumesFor(int row, int nameIndex)
    {
        foreach (var volume in wanted.VolumesPerAllocation)
        {
            if (!VolumeAsk.Fits(volume, volume.SourceFor(nameIndex), wanted.Job.Namespace, nodes.Node[row]!)) return false;
        }

        return AreSoleVolumesFree(row, nameIndex) && wanted.Csi?.FindObstacle(nodes.Node[row]!, nameIndex) is null;
    }

    /// <summary>Returns whether no other allocation uses the volumes that allow only one writer.</summary>
    public bool AreSoleVolumesFree(int row, int nameIndex)
    {
        if (!wanted.SoleVolumes || nodes.Extras[row] is not { } extras) return true;
        foreach (var source in SlotExtras.SoleVolumesOf(wanted.Group, nameIndex))
        {
            if (extras.HasVolume(source)) return false;
        }

        return true;
    }

    public Func<DeviceKey, DeviceLoad> DeviceLoads(int row) => nodes.Extras[row] is { } extras ? extras.LoadOf : _ => default;

    /// <summary>Returns how well the node's free devices match the affinities, from −1 to 1, as <see cref="FindLack"/> found them.</summary>
    public double DeviceScore(int row) => _deviceScore[row];

    private bool ScoreDevices(int row)
    {
        if (DeviceChoice.Choose(nodes.Node[row]!, wanted.Devices, DeviceLoads(row)) is not { } choice) return false;
        _deviceScore[row] = wanted.DeviceWeights == 0 ? 0 : choice.Score / wanted.DeviceWeights;
        return true;
    }
}
