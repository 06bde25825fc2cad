using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Operations.Volumes;
using Actors.Scheduling.Devices;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Health;

/// <summary>Rules for the allocations whose devices have vanished or failed.</summary>
public static class FailedDevices
{
    /// <summary>
    /// The holders that have their turn, and for which another device fits. The others stay, because their device may return, or may only be slow to answer.
    /// </summary>
    public static IReadOnlyList<Allocation> FindMovable(RegionState state, Node node, DateTimeOffset now)
    {
        var holders = UnhealthyDevices.FindHolders(state, node).Where(allocation => !allocation.Migrate).ToList();
        if (holders.Count == 0) return [];
        var trial = new TrialPlacement(state, now);
        return DisruptionBudget.Choose(state, Disruption.Move, holders.FindAll(FitsElsewhere), now);

        bool FitsElsewhere(Allocation allocation)
        {
            if (state.FindJob(allocation.JobId)?.Job is not { } job || job.GroupNamed(allocation.TaskGroup) is not { } group) return false;
            return trial.Place(job, group.Name, UnhealthyDevices.SlotAfter(allocation, job, group)) is null;
        }
    }
}
