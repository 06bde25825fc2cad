using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Deployments;

/// <summary>
/// Decides which groups of a deployment wait because of <c>meta.after</c>. A group waits only for its first allocation with the tasks of the job's version: more
/// allocations, restarts and replacements do not wait.
/// </summary>
/// <param name="deployment">The deployment of the job's version; null: it begins now.</param>
/// <param name="isOutdated">Whether the allocations of a version must be replaced in a group.</param>
/// <param name="readySince">The index since which a service of the job's namespace has a ready instance; null: it has none.</param>
internal sealed class OrderGate(Job job, Deployment? deployment, IEnumerable<Allocation> allocations, Func<ulong, TaskGroup, bool> isOutdated, Func<string, ulong?> readySince)
{
    private readonly ILookup<string, Allocation> _wanted = allocations.Where(a => !a.ServerTerminal).ToLookup(a => a.TaskGroup, StringComparer.Ordinal);

    /// <summary>The gate of a deployment that has begun; null: its job has no start order.</summary>
    public static OrderGate? Of(RegionState state, Deployment deployment) =>
        state.FindJobVersion(deployment.JobId, deployment.JobVersion) is { } job && Applies(job)
            ? new(job, deployment, state.AllocationsOfJob(deployment.JobId), (version, group) => WorkingVersion.IsOutdated(state.FindJobVersion(deployment.JobId, version), job, group), name => ReadySince(state, deployment.JobId, name))
            : null;

    public static bool Applies(Job job) => job.Type == JobTypes.Service && GroupOrder.IsUsed(job);

    public static ulong? ReadySince(RegionState state, JobId job, string service) =>
        state.InstancesOf(job.Namespace, service).Where(instance => instance.Service.Ready).Min(instance => (ulong?)instance.Service.ModifyIndex);

    /// <summary>The groups of the deployment that have a start order and no allocation of its version yet.</summary>
    public IEnumerable<TaskGroup> Unstarted => job.TaskGroups.Where(group => deployment?.TaskGroups.ContainsKey(group.Name) == true && IsUnstarted(group));

    /// <summary>The services of other jobs that these groups name.</summary>
    public IEnumerable<string> AwaitedServices =>
        Unstarted.SelectMany(group => GroupOrder.NamesOf(job, group)).Where(name => GroupOrder.FindGroup(job, name) is null);

    /// <summary>The latest index at which something became ready that an unstarted group, which may start now, waited for; 0: there is no such group.</summary>
    public ulong OpenedIndex => Unstarted.Where(group => !WaitsFor(group).Any()).Max(group => FindReadyIndex(group, [])) ?? 0;

    /// <summary>What a group waits for, such as "group db is healthy".</summary>
    public IEnumerable<string> WaitsFor(TaskGroup group) => IsUnstarted(group) ? Conditions(group, CanariesOf(group) > 0, []) : [];

    private IEnumerable<string> Conditions(TaskGroup group, bool isCanary, HashSet<string> visited)
    {
        foreach (var name in GroupOrder.NamesOf(job, group).Where(visited.Add))
        {
            if (GroupOrder.FindGroup(job, name) is not { } other)
            {
                if (readySince(name) is null) yield return $"service {name} has a ready instance";
            }
            else if (isCanary && CanariesOf(other) == 0 && IsUnstarted(other) && Conditions(other, isCanary: false, []).Any())
            {
                // The other group may wait for a promotion, which in turn needs these canaries.
                foreach (var condition in Conditions(other, isCanary, visited)) yield return condition;
            }
            else
            {
                var wanted = isCanary && CanariesOf(other) is > 0 and var canaries ? canaries : other.Count ?? 1;
                var healthy = Current(other).Count(IsHealthy);
                if (!isCanary && CanariesOf(other) > 0) yield return $"group {other.Name} is promoted";
                else if (healthy < wanted) yield return $"group {other.Name} is healthy ({healthy} of {wanted} allocations are)";
            }
        }
    }

    // A group without allocations passes on what it waits for itself.
    private ulong? FindReadyIndex(TaskGroup group, HashSet<string> visited) => GroupOrder.NamesOf(job, group).Where(visited.Add).Max(name =>
    {
        if (GroupOrder.FindGroup(job, name) is not { } other) return readySince(name);
        return Current(other).Max(allocation => (ulong?)allocation.ModifyIndex) ?? FindReadyIndex(other, visited);
    });

    // The verdict of an earlier deployment may be months old.
    private bool IsHealthy(Allocation allocation) => (allocation.JobVersion == job.Version || allocation.Serves())
        && (WorkingVersion.Works(allocation) || allocation is { DeploymentId: null, ClientStatus: AllocationClientStatus.Running });

    private bool IsUnstarted(TaskGroup group) => GroupOrder.NamesOf(job, group).Count > 0 && !Current(group).Any();

    private IEnumerable<Allocation> Current(TaskGroup group) => _wanted[group.Name].Where(a => a.JobVersion == job.Version || !isOutdated(a.JobVersion, group));

    private int CanariesOf(TaskGroup group) => deployment?.TaskGroups.GetValueOrDefault(group.Name) is { Promoted: false } state ? state.DesiredCanaries : 0;
}
