using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Feasibility;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Balance;

/// <summary>A group with several instances that all run on one node, although another node could take one.</summary>
/// <param name="Pause">Why <paramref name="Target"/> is avoided for now, or null.</param>
public sealed record CrowdedGroup(TaskGroup Group, Node Node, Node Target, string? Pause);

/// <summary>Finds the services that depend on one machine.</summary>
public static class CrowdedGroups
{
    public static IEnumerable<CrowdedGroup> Find(RegionState state, JobState job, DateTimeOffset now)
    {
        // A deployment places its instances anew.
        if (!IsRunningService(job) || state.LatestDeployment(job.Id) is { Active: true }) yield break;
        foreach (var group in job.Job.TaskGroups.Where(group => group.Count > 1 && MoveObstacles.OfGroup(job.Job, group) is null))
        {
            if (FindOnlyNode(state, job, group) is not { } node) continue;
            var allocations = state.AllocationsOfJob(job.Id).Where(allocation => allocation.TaskGroup == group.Name).ToList();
            var instances = allocations.FindAll(allocation => !allocation.Terminal);
            if (instances.Count != group.Count) continue;

            var targets = state.Nodes.Where(other => other.AcceptsAllocations);
            var balance = new GroupBalance(new NodeLoads(state), new GroupRequirements(job.Job, group), instances, targets, relievesNodes: false);
            var failures = new FailedMoves(allocations, now);
            var found = balance.FindMoves().Select(move => new CrowdedGroup(group, node, move.Target, failures.DescribePause(move.Target)));
            if ((found.FirstOrDefault(crowded => crowded.Pause is null) ?? found.FirstOrDefault()) is { } crowded) yield return crowded;
        }
    }

    /// <summary>The groups of a service job that stop with one machine, whatever their count. A standby does not.</summary>
    public static IEnumerable<(TaskGroup Group, Node Node)> FindOnOneNode(RegionState state, JobState job) =>
        from taskGroup in IsRunningService(job) ? job.Job.TaskGroups : []
        where !taskGroup.IsReleaseStep() && !taskGroup.Tasks.Any(Standbys.IsAskedFor)
        let node = FindOnlyNode(state, job, taskGroup)
        where node is not null
        select (taskGroup, node);

    private static bool IsRunningService(JobState job) => job.Job is { Type: JobTypes.Service, Stop: not true };

    private static Node? FindOnlyNode(RegionState state, JobState job, TaskGroup group)
    {
        var nodes = state.AllocationsOfJob(job.Id).Where(IsInstance).Select(instance => instance.NodeId);
        return nodes.Distinct().Take(2).ToList() is [var only] ? state.FindNode(only) : null;

        bool IsInstance(Allocation allocation) => !allocation.Terminal && allocation.TaskGroup == group.Name;
    }
}
