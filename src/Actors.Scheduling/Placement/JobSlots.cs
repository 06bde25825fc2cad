using System.Runtime.InteropServices;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.Placement;

/// <summary>The slots of a job's allocations by group, so that a group does not look at those of all others. Valid while no allocation of the job is removed.</summary>
/// <param name="job">The job's number in the table.</param>
internal sealed class JobSlots(NodeTable table, int job)
{
    private readonly Dictionary<int, List<int>> _byGroup = [];
    private int _newest = -1;

    public int Job => job;

    /// <param name="group">The group's number in the table.</param>
    public ReadOnlySpan<int> Of(int group)
    {
        // The table puts new allocations at the head of the job's list.
        var head = table.JobAt(job).Head;
        for (var slot = head; slot != _newest; slot = table.AllocationAt(slot).NextOfJob)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_byGroup, table.AllocationAt(slot).Group, out _) ??= []).Add(slot);
        }

        _newest = head;
        return CollectionsMarshal.AsSpan(_byGroup.GetValueOrDefault(group));
    }
}
