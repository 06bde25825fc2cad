using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.State;

namespace Actors.Scheduling.Devices;

/// <summary>The devices that have vanished or failed, and who holds them.</summary>
public static class UnhealthyDevices
{
    public static bool HasAny(Node node) => node.Resources.Devices?.Any(device => device.Instances.Any(instance => !instance.Healthy)) == true;

    /// <summary>The live allocations that hold an unhealthy device of a node.</summary>
    public static IReadOnlyList<Allocation> FindHolders(RegionState state, Node node)
    {
        var failed = (
            from device in node.Resources.Devices ?? []
            from instance in device.Instances
            where !instance.Healthy
            select DeviceKey.Of(device, instance.Id)).ToHashSet();
        return [.. state.AllocationsOfNode(node.Id).Where(held => !held.Terminal && DeviceHold.Of(held).Any(hold => failed.Contains(hold.Key)))];
    }

    /// <summary>Where the replacement of a holder may run.</summary>
    internal static PlacementSlot SlotAfter(Allocation holder, Job job, TaskGroup group)
    {
        var staysOnNode = job.Type is JobTypes.System or JobTypes.SysBatch || group.Volumes.Values.Any(volume => !volume.ReadOnly);
        return new PlacementSlot(holder.NameIndex, holder.Id, RequiredNode: staysOnNode ? holder.NodeId : null);
    }
}
