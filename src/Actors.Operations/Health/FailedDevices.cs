using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Operations.Volumes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Health;

/// <summary>Rules for the allocations whose devices have vanished or failed.</summary>
public static class FailedDevices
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

    /// <summary>The holders for which another device fits. The others stay, because their device may return, or may only be slow to answer.</summary>
    public static IReadOnlyList<Allocation> FindMovable(RegionState state, Node node, DateTimeOffset now)
    {
        var holders = FindHolders(state, node).Where(allocation => !allocation.Migrate).ToList();
        if (holders.Count == 0) return [];
        var trial = new TrialPlacement(state, now);
        return holders.FindAll(FitsElsewhere);

        bool FitsElsewhere(Allocation allocation)
        {
            if (state.FindJob(allocation.JobId)?.Job is not { } job || job.GroupNamed(allocation.TaskGroup) is not { } group) return false;
            var staysOnNode = job.Type is JobTypes.System or JobTypes.SysBatch || group.Volumes.Values.Any(volume => !volume.ReadOnly);
            var slot = new PlacementSlot(allocation.NameIndex, allocation.Id, RequiredNode: staysOnNode ? node.Id : null);
            return trial.Place(job, group.Name, slot) is null;
        }
    }
}
