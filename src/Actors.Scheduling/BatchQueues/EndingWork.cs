using Actors.Contracts.Jobs;
using Actors.Scheduling.Nodes;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.BatchQueues;

/// <summary>The allocations that will free their room by themselves: batch work, and whatever is being stopped.</summary>
internal sealed class EndingWork(NodeTable table, RegionState state, DateTimeOffset now)
{
    public DateTimeOffset Now => now;

    public List<int> SlotsOn(int row)
    {
        var slots = new List<int>();
        for (var slot = table.Columns.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            ref readonly var allocation = ref table.AllocationAt(slot);
            var ends = allocation.Stopping || table.JobAt(allocation.Job).Type is JobTypes.Batch or JobTypes.SysBatch;
            if (ends && !allocation.Suspended) slots.Add(slot);
        }

        return slots;
    }

    public List<int> AllSlots() => [.. Enumerable.Range(0, table.Columns.Count).Where(row => table.Columns.Accepts[row]).SelectMany(SlotsOn)];

    /// <summary>Asks a question while the room of some allocations is free.</summary>
    public bool Without(List<int> slots, Func<bool> question)
    {
        foreach (var slot in slots) table.Suspend(slot, true);
        var answer = question();
        foreach (var slot in slots) table.Suspend(slot, false);
        return answer;
    }

    /// <summary>The time at which so much of a node's work must have ended that a condition holds, or null.</summary>
    public DateTimeOffset? FindTime(int row, Func<bool> condition)
    {
        var limited = SlotsOn(row).Select(slot => (Slot: slot, End: FindEnd(slot))).Where(work => work.End is not null).OrderBy(work => work.End).ToList();
        DateTimeOffset? time = null;
        foreach (var (slot, end) in limited)
        {
            table.Suspend(slot, true);
            if (time is null && condition()) time = end;
        }

        foreach (var (slot, _) in limited) table.Suspend(slot, false);
        return time;
    }

    private DateTimeOffset? FindEnd(int slot)
    {
        if (table.AllocationAt(slot).Stopping) return now;
        if (state.FindAllocation(table.AllocationAt(slot).Id) is not { } allocation) return null;
        var group = state.FindJobVersion(allocation.JobId, allocation.JobVersion)?.GroupNamed(allocation.TaskGroup);
        return allocation.CreateTime + group?.MaxRunDuration;
    }
}
