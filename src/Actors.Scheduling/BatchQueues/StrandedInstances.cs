using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Devices;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Operators;

namespace Actors.Scheduling.BatchQueues;

/// <summary>The instances of services whose device has failed. They move some seconds after another one fits, and no batch job may take it meanwhile.</summary>
internal sealed class StrandedInstances(NodeTable table, Func<Guid> newId)
{
    private readonly HashSet<NodeId> _nodes = [];

    public void Follow(RegionState state, IEnumerable<NodeId> changed)
    {
        foreach (var id in changed)
        {
            if (state.FindNode(id) is { } node && UnhealthyDevices.HasAny(node)) _nodes.Add(id);
            else _nodes.Remove(id);
        }
    }

    /// <summary>What the instances need that could move now.</summary>
    public IEnumerable<(QueueTicket Ticket, MissingGroup Group)> FindNeeds(RegionState state, DateTimeOffset now)
    {
        foreach (var holder in _nodes.SelectMany(id => UnhealthyDevices.FindHolders(state, state.FindNode(id)!)))
        {
            if (state.FindJob(holder.JobId)?.Job is not { Type: JobTypes.Service or JobTypes.System } job) continue;
            if (job.GroupNamed(holder.TaskGroup) is not { } group) continue;

            var slot = UnhealthyDevices.SlotAfter(holder, job, group);
            GroupPlacement[] groups = [new(group.Name, [slot])];
            var trial = new PlaceRequest(EvaluationId.From(newId()), holder.JobId, job.Version, state.Index, groups, [holder.Id], false, now, DryRun: true);
            if (table.Place(trial, job, state, now, newId).Placed is not [var placed]) continue;

            var wanted = new GroupRequirements(job, group, state.IsConfined(job.Namespace));
            yield return (QueueTicket.Of(job), new MissingGroup(wanted, holder.NameIndex, new HashSet<NodeId> { placed.NodeId }));
        }
    }
}
