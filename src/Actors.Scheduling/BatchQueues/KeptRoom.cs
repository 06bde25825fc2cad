using Actors.Contracts;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;

namespace Actors.Scheduling.BatchQueues;

/// <summary>The room that one request of a batch job must leave to the jobs ahead of it.</summary>
/// <param name="claims">In the order of the queue. Only the first that waits for a node counts there.</param>
/// <param name="granted">The row of each allocation for which the queue has already given the job room.</param>
internal sealed class KeptRoom(NodeTable table, JobId job, IReadOnlyList<RoomClaim> claims, IReadOnlyList<int> granted)
{
    /// <summary>The job for which a node's room is kept, or null if an allocation of this size may start there.</summary>
    public QueueTicket? FindClaimant(int row, GroupRequirements wanted, in Size size)
    {
        var grantedHere = granted.Count(other => other == row);
        if (grantedHere > 0 && CountReserved(row) < grantedHere) return null;
        foreach (var claim in claims)
        {
            if (claim.IsDelayedBy(row, wanted, size) is { } isDelayed) return isDelayed ? claim.Ticket : null;
        }

        return null;
    }

    /// <summary>Names a claimant. Whoever may read this job may not see other namespaces.</summary>
    public string Describe(QueueTicket claimant)
    {
        var name = claimant.Job.Namespace == job.Namespace ? $"job {claimant.Job.Id}" : "a job of another namespace";
        return claimant.IsBatch ? $"{name} (priority {claimant.Priority})" : name;
    }

    private int CountReserved(int row)
    {
        var count = 0;
        for (var slot = table.Columns.Head[row]; slot >= 0; slot = table.AllocationAt(slot).NextOnNode)
        {
            ref readonly var allocation = ref table.AllocationAt(slot);
            if (allocation.Reserved && table.JobAt(allocation.Job).Id == job) count++;
        }

        return count;
    }
}
