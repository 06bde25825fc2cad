using Actors.Contracts;
using Actors.Contracts.Jobs;

namespace Actors.Scheduling.BatchQueues;

/// <summary>What decides a job's place in the queue. Each part is in the state, so a new leader finds the same order.</summary>
/// <param name="Age">The index at which the job's version was submitted.</param>
internal readonly record struct QueueTicket(JobId Job, bool IsBatch, int Priority, ulong Age)
{
    /// <summary>Services first, and then the highest priority. A lower rank is served earlier.</summary>
    public (bool IsBatch, int) Rank => (IsBatch, -Priority);

    /// <summary>The order within one namespace.</summary>
    public static IComparer<QueueTicket> Order { get; } = Comparer<QueueTicket>.Create(Compare);

    public static QueueTicket Of(Job job)
    {
        // A job that is only planned has no index yet.
        var age = job.JobModifyIndex == 0 ? ulong.MaxValue : job.JobModifyIndex;
        return new QueueTicket(new JobId(job.Namespace, job.Id), job.Type == JobTypes.Batch, job.Priority ?? Contracts.Jobs.Job.DefaultPriority, age);
    }

    public bool IsBefore(QueueTicket other) => Compare(this, other) < 0;

    private static int Compare(QueueTicket one, QueueTicket other)
    {
        var order = (one.Rank, one.Age).CompareTo((other.Rank, other.Age));
        return order != 0 ? order : string.CompareOrdinal(one.Job.Id, other.Job.Id);
    }
}
