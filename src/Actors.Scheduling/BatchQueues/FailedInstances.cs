using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Feasibility;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Operators;

namespace Actors.Scheduling.BatchQueues;

/// <summary>Tracks service instances that have just failed, so that no batch job takes the room for their replacement or rollback.</summary>
internal sealed class FailedInstances
{
    /// <summary>It covers a rollback, and the first three default delays of a reschedule.</summary>
    private static readonly TimeSpan KeepFor = TimeSpan.FromMinutes(3);

    private readonly HashSet<AllocationId> _failed = [];

    public void Add(RegionState state, IEnumerable<Allocation> allocations)
    {
        var failed = allocations.Where(allocation => allocation is { ClientStatus: AllocationClientStatus.Failed, NextAllocation: null });
        _failed.UnionWith(failed.Where(allocation => state.FindJob(allocation.JobId)?.Job.Type == JobTypes.Service).Select(allocation => allocation.Id));
    }

    /// <summary>Forgets those that were replaced, or have failed too long ago.</summary>
    public void Expire(RegionState state, DateTimeOffset now) =>
        _failed.RemoveWhere(id => state.FindAllocation(id) is not { NextAllocation: null } allocation || now - allocation.ModifyTime > KeepFor);

    /// <summary>What the groups that still lack an instance need on the nodes that they have left.</summary>
    public IEnumerable<(QueueTicket Ticket, MissingGroup Group)> FindNeeds(RegionState state, DateTimeOffset now)
    {
        Expire(state, now);
        var allocations = _failed.Select(id => state.FindAllocation(id)!);
        foreach (var same in allocations.GroupBy(allocation => (allocation.JobId, allocation.TaskGroup)))
        {
            var (id, name) = same.Key;
            if (state.FindJob(id)?.Job is not { Stop: not true } job || job.GroupNamed(name) is not { } group) continue;
            var live = state.AllocationsOfJob(id).Count(allocation => !allocation.Terminal && allocation.TaskGroup == name);
            if (live >= (group.Count ?? 1)) continue;

            var wanted = new GroupRequirements(job, group, state.IsConfined(id.Namespace));
            yield return (QueueTicket.Of(job), new MissingGroup(wanted, same.First().NameIndex, same.Select(allocation => allocation.NodeId).ToHashSet()));
        }
    }
}
