using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Nodes;
using Actors.State;
using Actors.State.Volumes;

namespace Actors.Operations.Capacity;

/// <summary>Adds and removes nodes on a table of its own, and asks the scheduler what would fit then.</summary>
internal sealed class CapacityTrial(RegionState state, DateTimeOffset now)
{
    private readonly HashSet<NodeId> _receivers = [];
    private int _ids;

    // Built on first use: it is most of the cost, and a pool of the right size never needs it.
    private NodeTable Table => field ??= BuildTable();

    /// <summary>Whether earlier answers count on a node.</summary>
    public bool HasReceived(NodeId node) => _receivers.Contains(node);

    /// <summary>Places instances on the nodes that the table has, and removes their slots from the list.</summary>
    /// <returns>How many found room.</returns>
    public int Place(Job job, string group, List<PlacementSlot> slots, int most)
    {
        var placed = Ask(job, group, [.. slots.Take(most)], []).Placed;
        _receivers.UnionWith(placed.Select(placement => placement.NodeId));
        slots.RemoveRange(0, placed.Count);
        return placed.Count;
    }

    /// <summary>Places the replacement of one instance, and returns whether it has found room.</summary>
    public bool TryPlace(Job job, string group, PlacementSlot slot, bool stopsPrevious) =>
        Ask(job, group, [slot], stopsPrevious ? [slot.Previous!.Value] : []).Placed.Count > 0;

    /// <summary>As <see cref="Place"/>, with one more node. A node that takes nothing is removed again.</summary>
    public int PlaceWithCopy(Node template, Job job, string group, List<PlacementSlot> slots, int most)
    {
        var copy = template with { Id = NodeId.From(NextId()), Name = "" };
        Table.Upsert(copy);
        var placed = Place(job, group, slots, most);
        if (placed == 0) Table.Remove(copy.Id);
        return placed;
    }

    /// <summary>Removes a node if its allocations fit on the others, and no group ends up on one node.</summary>
    /// <param name="obstacle">Why the node must stay, or null. In that case nothing has changed.</param>
    /// <returns>The names of the nodes that take the allocations.</returns>
    public List<string> TryRemove(Node node, IReadOnlyList<Allocation> allocations, out string? obstacle)
    {
        Table.Remove(node.Id);
        List<PlaceResult> results = [];
        obstacle = null;
        foreach (var same in allocations.OrderByDescending(a => a.Resources.TotalMemoryMb).GroupBy(a => (a.JobId, a.JobVersion, a.TaskGroup)))
        {
            var (id, version, group) = same.Key;
            var result = Ask(state.FindJobVersion(id, version)!, group, [.. same.Select(a => new PlacementSlot(a.NameIndex))], [.. same.Select(a => a.Id)]);
            results.Add(result);
            if (result.Placed.Count < same.Count()) obstacle = $"the other nodes cannot take its {PoolAdvice.Count(allocations.Count, "allocation")}";
            else if (LosesRedundancy(id, group, result)) obstacle = "all instances of one of its services would share a node";
            if (obstacle is null) continue;

            foreach (var earlier in results) Table.Release(earlier.EvaluationId);
            Table.Upsert(state.WithUsableVolumes(node));
            return [];
        }

        var placed = results.SelectMany(result => result.Placed).ToList();
        _receivers.UnionWith(placed.Select(placement => placement.NodeId));
        return [.. placed.Select(placement => placement.NodeName).Distinct().Order(StringComparer.Ordinal)];
    }

    private bool LosesRedundancy(JobId job, string group, PlaceResult moved)
    {
        var before = state.AllocationsOfJob(job).Where(a => !a.Terminal && a.TaskGroup == group).Select(a => a.NodeId).ToHashSet();
        var after = before.Where(node => Table.UseOf(node) is not null).Union(moved.Placed.Select(placement => placement.NodeId));
        return before.Count > 1 && after.Count() == 1;
    }

    private PlaceResult Ask(Job job, string group, IReadOnlyList<PlacementSlot> slots, IReadOnlyList<AllocationId> stopping)
    {
        var (evaluation, id) = (EvaluationId.From(NextId()), new JobId(job.Namespace, job.Id));
        var request = new PlaceRequest(evaluation, id, job.Version, state.Index, [new GroupPlacement(group, slots)], stopping, false, now.AddHours(1));
        return Table.Place(request, job, state, now, NextId);
    }

    // Room that is made by evicting other work is no room.
    private NodeTable BuildTable()
    {
        var table = NodeTable.Build(state);
        table.Configuration = table.Configuration with { PreemptForService = false, PreemptForBatch = false };
        table.SparesPreviews = true;
        return table;
    }

    private Guid NextId() => new(++_ids, 0, 0, new byte[8]);
}
