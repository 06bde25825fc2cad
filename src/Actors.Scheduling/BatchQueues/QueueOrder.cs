using Actors.Contracts;

namespace Actors.Scheduling.BatchQueues;

/// <summary>
/// Orders waiting jobs: services first, then by priority. Within a priority the namespace goes first that has waited longest for a start,
/// and within a namespace the oldest job. Jobs are kept in lanes, so that a pass costs the same for ten runs of a job as for a million.
/// </summary>
/// <param name="clock">Later than all starts that <see cref="Remember"/> is told of.</param>
internal sealed class QueueOrder(ulong clock)
{
    private static readonly IComparer<WaitingJob> ByTicket =
        Comparer<WaitingJob>.Create((one, other) => QueueTicket.Order.Compare(one.Ticket, other.Ticket));

    private readonly Dictionary<string, SortedSet<WaitingJob>> _lanes = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Namespace, int Priority), LastStart> _starts = [];
    private ulong _clock = clock;

    public void Add(WaitingJob job)
    {
        if (!_lanes.TryGetValue(job.Lane, out var lane)) _lanes[job.Lane] = lane = new SortedSet<WaitingJob>(ByTicket);
        lane.Add(job);
    }

    public void Remove(WaitingJob job)
    {
        var lane = _lanes[job.Lane];
        lane.Remove(job);
        if (lane.Count == 0) _lanes.Remove(job.Lane);
    }

    /// <summary>Counts a start from before this queue existed.</summary>
    public void Remember(QueueTicket started, ulong index)
    {
        if (index > TurnOf(started)) _starts[KeyOf(started)] = new LastStart(index, []);
    }

    /// <summary>Ends the turn of a job's namespace.</summary>
    /// <param name="ahead">The jobs that it has overtaken. They keep their turn, or smaller jobs of their own namespace could starve them.</param>
    public void RecordStart(QueueTicket started, IEnumerable<QueueTicket> ahead)
    {
        var overtaken = ahead.Where(other => other.IsBatch && KeyOf(other) == KeyOf(started)).ToDictionary(other => other.Job, TurnOf);
        _starts[KeyOf(started)] = new LastStart(++_clock, overtaken);
    }

    /// <summary>When a job's namespace last had its turn at the job's priority, or 0.</summary>
    public ulong TurnOf(QueueTicket ticket) =>
        _starts.TryGetValue(KeyOf(ticket), out var last) ? last.Overtaken.GetValueOrDefault(ticket.Job, last.At) : 0;

    public bool IsAhead(QueueTicket one, QueueTicket other)
    {
        var takesTurns = one.Rank == other.Rank && one.Job.Namespace != other.Job.Namespace;
        return takesTurns ? (TurnOf(one), one.Age).CompareTo((TurnOf(other), other.Age)) < 0 : one.IsBefore(other);
    }

    /// <summary>Visits the jobs in order. No job may be added or removed meanwhile.</summary>
    /// <param name="visit">Returns false to skip the rest of the job's lane.</param>
    public void Walk(Func<WaitingJob, bool> visit)
    {
        foreach (var level in _lanes.Values.GroupBy(lane => lane.Min!.Ticket.Rank).OrderBy(level => level.Key))
        {
            var namespaces = new PriorityQueue<LaneMerge, (ulong Turn, ulong Age)>();
            foreach (var lanes in level.GroupBy(lane => lane.Min!.Ticket.Job.Namespace)) Enqueue(namespaces, new LaneMerge(lanes));
            while (namespaces.TryDequeue(out var merge, out _))
            {
                merge.VisitOldest(visit);
                Enqueue(namespaces, merge);
            }
        }
    }

    private static (string, int) KeyOf(QueueTicket ticket) => (ticket.Job.Namespace, ticket.Priority);

    private void Enqueue(PriorityQueue<LaneMerge, (ulong Turn, ulong Age)> namespaces, LaneMerge merge)
    {
        if (merge.Oldest is { Ticket: var next }) namespaces.Enqueue(merge, (TurnOf(next), next.Age));
    }

    /// <param name="Overtaken">The earlier turns that older jobs of the namespace keep.</param>
    private sealed record LastStart(ulong At, Dictionary<JobId, ulong> Overtaken);

    /// <summary>Yields the jobs of several lanes by age.</summary>
    private sealed class LaneMerge
    {
        private readonly PriorityQueue<IEnumerator<WaitingJob>, ulong> _cursors = new();

        public LaneMerge(IEnumerable<IEnumerable<WaitingJob>> lanes)
        {
            foreach (var lane in lanes) Advance(lane.GetEnumerator());
        }

        public WaitingJob? Oldest => _cursors.TryPeek(out var cursor, out _) ? cursor.Current : null;

        public void VisitOldest(Func<WaitingJob, bool> visit)
        {
            var cursor = _cursors.Dequeue();
            if (visit(cursor.Current)) Advance(cursor);
        }

        private void Advance(IEnumerator<WaitingJob> cursor)
        {
            if (cursor.MoveNext()) _cursors.Enqueue(cursor, cursor.Current.Ticket.Age);
        }
    }
}
