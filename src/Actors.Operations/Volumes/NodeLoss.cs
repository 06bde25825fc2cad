using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Volumes;

/// <summary>What would become of an allocation if its node were lost.</summary>
/// <param name="Others">The instances of its group that run on other nodes.</param>
/// <param name="Obstacle">Why it would not be replaced; null: it would.</param>
public sealed record LostAllocation(Allocation Allocation, int Others, string? Obstacle)
{
    public bool IsBatch { get; init; }

    /// <summary>It is a release step that has done its work, so nobody misses it.</summary>
    public bool IsFinished { get; init; }

    /// <summary>In a planned move, it serves until its replacement is healthy.</summary>
    public bool HandsOver { get; init; }

    /// <summary>It keeps files on this node, which a replacement would not find.</summary>
    public bool HasData { get; init; }

    /// <summary>The standby of its volumes would take over.</summary>
    public bool HasStandby { get; init; }
}

/// <summary>Plays through the loss of a node.</summary>
public static class NodeLoss
{
    /// <summary>Places the node's services and batch jobs on the other nodes, the highest priority first.</summary>
    public static IReadOnlyList<LostAllocation> Of(RegionState state, Node node, DateTimeOffset now)
    {
        var trial = new TrialPlacement(state, now);
        trial.Table.Remove(node.Id);
        return
        [
            .. from allocation in state.AllocationsOfNode(node.Id)
               where !allocation.Terminal
               let job = state.FindJobVersion(allocation.JobId, allocation.JobVersion)
               where job is { Type: JobTypes.Service or JobTypes.Batch }
               orderby job.Priority descending, allocation.Name
               let user = new VolumeUser(job, job.TaskGroups.First(own => own.Name == allocation.TaskGroup), allocation.NameIndex)
               let hasStandby = state.VolumesOn(node.Id).Any(volume => user.Sources.Contains(volume.Name) && volume.SyncedStandby() is not null)
               select new LostAllocation(allocation, CountOthers(state, allocation), hasStandby ? null : Obstacle(state, trial, job, user, allocation))
               {
                   IsBatch = job.Type == JobTypes.Batch,
                   IsFinished = user.Group.IsFinishedBy(allocation),
                   HasData = user.Group.VolumesWrittenBy(allocation.NameIndex).Any() || user.Group.EphemeralDisk?.Sticky == true || allocation.HoldsDatabase(),
                   HasStandby = hasStandby,
                   HandsOver = Overlap.IsAllowed(job, user.Group) && !allocation.HoldsDatabase(),
               },
        ];
    }

    private static int CountOthers(RegionState state, Allocation lost) => state.AllocationsOfJob(lost.JobId).Count(other =>
        other is { Terminal: false, ClientStatus: AllocationClientStatus.Running } && other.TaskGroup == lost.TaskGroup && other.NodeId != lost.NodeId);

    private static string? Obstacle(RegionState state, TrialPlacement trial, Job job, VolumeUser user, Allocation lost)
    {
        if (state.HomeOf(user) == lost.NodeId) return $"It would wait for volume {string.Join(", ", user.Sources)}";
        if (ContainerDatabases.Of(lost).FirstOrDefault() is { } database) return $"It would wait for the database {database.Path} in its container";
        if (user.Group.Disconnect?.Replace == false) return "Its disconnect block forbids a replacement";
        return trial.Place(job, lost.TaskGroup, new PlacementSlot(lost.NameIndex));
    }
}
