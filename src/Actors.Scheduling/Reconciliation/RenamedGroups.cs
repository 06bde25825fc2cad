using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Ingress;
using Actors.State.Jobs;

namespace Actors.Scheduling.Reconciliation;

/// <summary>A group that the job no longer has serves its public address until the group that takes the address over is healthy.</summary>
internal static class RenamedGroups
{
    private static readonly string[] AddressKeys = [IngressMeta.Address, IngressMeta.StablePort];

    /// <summary>Those allocations of removed groups that must stop now.</summary>
    public static List<Allocation> ToStop(ReconcileInput input, Job job, List<Allocation> removed)
    {
        var isRolledOut = input.Deployment is { Status: DeploymentStatus.Successful } done && done.JobVersion == job.Version;
        if (job.Type != JobTypes.Service || isRolledOut) return removed;

        var awaited = job.TaskGroups.Where(group => StartsBesideOld(group) && !IsHealthy(input, group)).SelectMany(AddressesOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return removed.FindAll(allocation => !Serves(input, allocation, awaited));
    }

    // Without canaries, the job does not count on room for both.
    private static bool StartsBesideOld(TaskGroup group) => group.Update is { Canary: > 0, MaxParallel: not 0 };

    private static bool IsHealthy(ReconcileInput input, TaskGroup group) =>
        input.Allocations.Count(allocation => allocation.TaskGroup == group.Name && WorkingVersion.Works(allocation)) >= (group.Count ?? 1);

    private static bool Serves(ReconcileInput input, Allocation allocation, HashSet<string> awaited) =>
        WorkingVersion.Works(allocation)
        && !allocation.Migrate
        && input.FindNode(allocation.NodeId) is { Status: NodeStatus.Ready, Drain: null }
        && input.FindVersion(allocation.JobVersion)?.GroupNamed(allocation.TaskGroup) is { } group
        && !HoldsWhatSuccessorNeeds(group)
        && AddressesOf(group).Any(awaited.Contains);

    private static bool HoldsWhatSuccessorNeeds(TaskGroup group) =>
        group.Volumes.Values.Any(volume => volume.ReadOnly != true) || group.Networks.Any(network => network.ReservedPorts.Count > 0);

    private static IEnumerable<string> AddressesOf(TaskGroup group) => group.Services.Concat(group.Tasks.SelectMany(task => task.Services))
        .SelectMany(service => AddressKeys.Select(key => service.Meta.GetValueOrDefault(key, "")))
        .SelectMany(text => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        .Select(address => address.Split("://")[^1].TrimEnd('/'));
}
