using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Reconciliation;
using Actors.State;

namespace Actors.Scheduling.BatchQueues;

/// <summary>Where a batch job stands in the queue, and what it waits for now. Its evaluation has only the reasons of its last attempt.</summary>
/// <param name="Position">From 1, among the batch jobs of its node pool. A run at its limit counts only the runs of its parent.</param>
/// <param name="Blocked">By group what finds no room. It is empty if the job is about to start.</param>
public sealed record QueueStatus(int Position, int Length, IReadOnlyDictionary<string, AllocationMetric> Blocked)
{
    /// <summary>Only the jobs at the front can keep room.</summary>
    private const int ReplayedJobs = 100;

    public bool IsAtRunLimit => Blocked.Values.Any(QueueVerdicts.IsAtRunLimit);

    public string Text => $"It is number {Position} of {Length} {(IsAtRunLimit ? "among the waiting runs of its job" : "in the batch queue")}.";

    /// <summary>Replays the front of the queue on a table of its own. Returns null unless the job is a batch job that waits.</summary>
    public static QueueStatus? Of(RegionState state, JobId id, DateTimeOffset now)
    {
        if (state.FindJob(id)?.Job is not { Type: JobTypes.Batch, Stop: not true } job) return null;
        if (state.EvaluationsOfJob(id).Where(WaitingJob.Waits).MaxBy(evaluation => evaluation.CreateIndex) is not { } own) return null;

        var all = FindWaiting(state);
        var front = all.OrderBy(waiting => waiting.Ticket, QueueTicket.Order).Take(ReplayedJobs).Select(waiting => waiting.Evaluation);
        var ids = 0;
        Guid NewId() => new(++ids, 0, 0, new byte[8]);
        var queue = new BatchQueue(NodeTable.Build(state), state, NewId, front);

        // The placement below takes turns, so the position is counted first.
        var ticket = QueueTicket.Of(job);
        var inPool = all.FindAll(waiting => waiting.Ticket.IsBatch && waiting.Job.NodePool == job.NodePool);
        inPool.RemoveAll(waiting => waiting.Ticket.Job != id && waiting.Evaluation.FailedGroups.Values.Any(QueueVerdicts.IsAtRunLimit));
        var status = new QueueStatus(CountAhead(queue.Order, ticket, inPool) + 1, inPool.Count, new Dictionary<string, AllocationMetric>());
        if (Reconciler.Reconcile(state, own, now, NewId).ToPlaceRequest(own.Id, now, dryRun: true) is not { } request) return status;

        status = status with { Blocked = queue.Place(request, job, now).Failed };
        if (!status.IsAtRunLimit) return status;
        var runs = all.FindAll(waiting => ActiveRuns.ParentOf(waiting.Job) == ActiveRuns.ParentOf(job));
        return status with { Position = runs.Count(run => run.Ticket.IsBefore(ticket)) + 1, Length = runs.Count };
    }

    private static List<Waiting> FindWaiting(RegionState state)
    {
        var waiting = from evaluation in state.Evaluations
                      where WaitingJob.Waits(evaluation)
                      let job = state.FindJob(evaluation.JobId)?.Job
                      where job is not null
                      select new Waiting(job, QueueTicket.Of(job), evaluation);
        return [.. waiting.DistinctBy(found => found.Ticket.Job)];
    }

    // Each other namespace starts one job for every job of this one, and one more if its turn comes first.
    private static int CountAhead(QueueOrder order, QueueTicket ticket, List<Waiting> all)
    {
        var ahead = all.Count(other => other.Ticket.Priority > ticket.Priority);
        var namespaces = all.Select(other => other.Ticket).Where(other => other.Priority == ticket.Priority).ToLookup(other => other.Job.Namespace);
        var own = namespaces[ticket.Job.Namespace].ToList();
        var older = own.Count(other => other.IsBefore(ticket));
        var first = own.Min(QueueTicket.Order);
        foreach (var others in namespaces.Where(others => others.Key != ticket.Job.Namespace))
        {
            var goesFirst = order.IsAhead(others.Min(QueueTicket.Order), first);
            ahead += Math.Min(others.Count(), goesFirst ? older + 1 : older);
        }

        return ahead + older;
    }

    private sealed record Waiting(Job Job, QueueTicket Ticket, Evaluation Evaluation);
}
