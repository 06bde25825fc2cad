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
    public static IReadOnlyList<Allocation> FindHolders(RegionState state, Node node) =>
        [.. state.AllocationsOfNode(node.Id).Where(allocation => !allocation.Terminal && FindHeld(node, allocation).Any())];

    /// <summary>The unhealthy devices that an allocation holds.</summary>
    internal static IEnumerable<DeviceKey> FindHeld(Node node, Allocation allocation) =>
        from device in node.Resources.Devices ?? []
        from instance in device.Instances
        where !instance.Healthy
        let key = DeviceKey.Of(device, instance.Id)
        where DeviceHold.Of(allocation).Any(hold => hold.Key == key)
        select key;

    /// <summary>Where the replacement of a holder may run.</summary>
    internal static PlacementSlot SlotAfter(Allocation holder, Job job, TaskGroup group)
    {
        var staysOnNode = job.Type is JobTypes.System or JobTypes.SysBatch || group.Volumes.Values.Any(volume => !volume.ReadOnly);
        return new PlacementSlot(holder.NameIndex, holder.Id, RequiredNode: staysOnNode ? holder.NodeId : null);
    }
}
