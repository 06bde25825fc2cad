using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Nodes;
using Actors.Scheduling.Placement;
using Actors.Scheduling.Queues;
using Actors.Scheduling.Quotas;
using Actors.State;

namespace Actors.Scheduling.BatchQueues;

/// <summary>
/// Gives room to waiting batch jobs in order. A job that fits gets a reservation in the node table, and only then its evaluation is woken.
/// One that does not fit claims the room that becomes free. Waiting services stand before all batch jobs, and no claim applies to a service.
/// Nothing of the queue is stored. Like its table, it is not thread-safe.
/// </summary>
public sealed class BatchQueue
{
    /// <summary>More reservations could expire while their evaluations wait for the broker.</summary>
    private const int MaxReservations = 256;

    private static readonly TimeSpan ReservationTime = TimeSpan.FromSeconds(30);

    private readonly NodeTable _table;
    private readonly Func<Guid> _newId;
    private readonly ActiveRuns _runs;
    private readonly FailedInstances _failed = new();
    private readonly StrandedInstances _stranded;
    private readonly PlacementScratch _scratch = new();
    private readonly Dictionary<JobId, WaitingJob> _waiting = [];
    private readonly Dictionary<EvaluationId, JobId> _jobByEvaluation = [];
    private readonly List<EvaluationId> _woken = [];
    private RegionState _state;
    private int _batchJobs;

    // The claims of the last pass in order, or null if the state has changed since.
    private List<RoomClaim>? _claims;
    private int _reservations;

    /// <param name="table">It must show the same state.</param>
    public BatchQueue(NodeTable table, RegionState state, Func<Guid> newId)
        : this(table, state, newId, state.Evaluations.Where(WaitingJob.HoldsPlace))
    {
    }

    internal BatchQueue(NodeTable table, RegionState state, Func<Guid> newId, IEnumerable<Evaluation> waiting)
    {
        _table = table;
        _state = state;
        _newId = newId;
        _runs = new ActiveRuns(table);
        _stranded = new StrandedInstances(table, newId);
        _stranded.Follow(state, state.Nodes.Select(node => node.Id));
        Order = new QueueOrder(state.Index);
        _failed.Add(state, state.Allocations);
        AddAll(waiting);
        foreach (var job in state.Jobs.Where(job => job.Job.Type == JobTypes.Batch))
        {
            _runs.Recount(state, job.Id);
            foreach (var allocation in state.AllocationsOfJob(job.Id)) Order.Remember(QueueTicket.Of(job.Job), allocation.CreateIndex);
        }
    }

    internal QueueOrder Order { get; }

    /// <summary>Follows changes that the table has already applied. Call <see cref="Advance"/> afterwards.</summary>
    public void Apply(RegionState state, StateChanges changes)
    {
        _state = state;
        _claims = null;
        var ended = changes.Allocations.Where(change => change.Ended).Select(change => change.Allocation).ToList();
        _failed.Add(state, ended);
        _stranded.Follow(state, changes.Nodes);
        var jobs = new HashSet<JobId>(changes.Jobs);
        jobs.UnionWith(ended.Select(allocation => allocation.JobId));
        foreach (var id in changes.Evaluations)
        {
            if (_jobByEvaluation.TryGetValue(id, out var job)) jobs.Add(job);
            if (state.FindEvaluation(id) is { } evaluation) jobs.Add(evaluation.JobId);
        }

        foreach (var job in jobs)
        {
            _runs.Recount(state, job);
            if (Remove(job) is not { } before) continue;
            if (state.FindEvaluation(before.Evaluation.Id) is { } current) Add(current);

            // A blocked evaluation may have stood behind that of a completed step.
            if (before.Evaluation.TriggeredBy == EvaluationTriggers.StepCompleted) AddAll(state.EvaluationsOfJob(job));
        }

        AddAll(changes.Evaluations.Select(state.FindEvaluation).OfType<Evaluation>());
    }

    /// <summary>Reserves room for the jobs whose turn has come. Call it whenever room may have become free.</summary>
    public void Advance(DateTimeOffset now)
    {
        // A service may have found no room because of a reservation that has ended unused.
        var isNeeded = _batchJobs > 0 || _reservations > 0;
        _claims = isNeeded ? RunPass(now) : null;
        if (!isNeeded) _failed.Expire(_state, now);
    }

    /// <summary>The blocked evaluations that must be woken, since the last call.</summary>
    public IReadOnlyList<EvaluationId> TakeWoken() => _woken.TakeAll();

    /// <summary>Places a request in the table. A batch job respects its limit and the jobs ahead of it.</summary>
    public PlaceResult Place(PlaceRequest request, Job job, DateTimeOffset now)
    {
        if (job.Type != JobTypes.Batch) return _table.Place(request, job, _state, now, _newId);
        _claims ??= RunPass(now);
        if (_runs.FindReachedLimit(_state, job) is { } limit)
        {
            var failed = request.Groups.ToDictionary(group => group.TaskGroup, group => QueueVerdicts.OfRunLimit(job, limit, group.Slots.Count));
            return new PlaceResult(request.EvaluationId, _state.Term, _table.Index, [], [], failed, new Dictionary<string, bool>(), EscapedComputedClass: true);
        }

        var ticket = QueueTicket.Of(job);
        var ahead = _claims.FindAll(claim => claim.Ticket.Job != request.JobId && Order.IsAhead(claim.Ticket, ticket));
        return PlaceBehind(ahead, request, job, now);
    }

    private List<RoomClaim> RunPass(DateTimeOffset now)
    {
        var claims = new List<RoomClaim>();
        _reservations = 0;
        if (_state.SchedulerConfiguration.PauseEvaluations) return claims;

        _scratch.Reset(_table.Columns.Count);
        var work = new EndingWork(_table, _state, now);
        foreach (var (ticket, group) in _failed.FindNeeds(_state, now).Concat(_stranded.FindNeeds(_state, now)))
            claims.Add(new RoomClaim(_table, work, _scratch, ticket, [group]) { KeepsFreeRoom = true });
        Order.Walk(job =>
        {
            if (_runs.FindReachedLimit(_state, job.Job) is not null) return false;
            var reconciled = job.Reconcile(_state, now, _newId);
            if (reconciled.ToPlaceRequest(job.Evaluation.Id, now + ReservationTime) is not { } request)
            {
                WakeIdle(job, now);
                return true;
            }

            return Serve(job, request, claims, work);
        });
        return claims;
    }

    /// <summary>Reserves room for a job, or adds its claim. Returns true if the job lacks nothing more.</summary>
    private bool Serve(WaitingJob job, PlaceRequest request, List<RoomClaim> claims, EndingWork work)
    {
        var missing = request.Groups.Sum(group => group.Slots.Count);
        var reserved = _table.CountReserved(request.EvaluationId);
        var claim = new Lazy<RoomClaim>(() => new RoomClaim(_table, work, _scratch, job.Ticket, job.Groups), LazyThreadSafetyMode.None);
        var isDeferred = job.Ticket.IsBatch && _reservations >= MaxReservations;
        if (reserved == 0 && !isDeferred && (MayFreeRoom(job, request) || claim.Value.HasRoom()))
        {
            reserved = PlaceBehind(job.Ticket.IsBatch ? claims : [], request, job.Job, work.Now).Placed.Count;
            if (reserved > 0 && job.Evaluation.Status == EvaluationStatus.Blocked) _woken.Add(request.EvaluationId);
        }

        if (reserved > 0) _reservations++;
        if (reserved >= missing) return true;
        if (IsOverQuota(job, request) || (request.AllAtOnce && !FitsAfterBatchWork(job, request, work))) return false;
        claim.Value.TakesAll = reserved > 0 || isDeferred || request.AllAtOnce;
        claims.Add(claim.Value);
        return false;
    }

    private PlaceResult PlaceBehind(List<RoomClaim> ahead, PlaceRequest request, Job job, DateTimeOffset now)
    {
        var granted = _table.FindReservedRows(request.EvaluationId);
        var kept = ahead.Count == 0 ? null : new KeptRoom(_table, request.JobId, ahead, granted);
        var result = _table.Place(request, job, _state, now, _newId, kept);
        var isNewStart = result.Placed.Count > 0 && granted.Count == 0 && !request.DryRun;
        if (isNewStart && job.Type == JobTypes.Batch)
        {
            Order.RecordStart(QueueTicket.Of(job), ahead.Select(claim => claim.Ticket));
            _runs.Recount(_state, request.JobId);
        }

        return result;
    }

    private bool MayFreeRoom(WaitingJob job, PlaceRequest request) => request.Stopping.Count > 0 || _table.MayPreempt(job.Job);

    private bool IsOverQuota(WaitingJob job, PlaceRequest request) =>
        QuotaRoom.Of(_state, _table, request) is { } quota && job.Groups.All(group => quota.FindMissing(group.Wanted).Count > 0);

    private bool FitsAfterBatchWork(WaitingJob job, PlaceRequest request, EndingWork work)
    {
        var trial = request with { DryRun = true, Stopping = [] };
        return work.Without(work.AllSlots(), () => _table.Place(trial, job.Job, _state, work.Now, _newId).Placed.Count > 0);
    }

    // The job needs no node any more, and its evaluation must end.
    private void WakeIdle(WaitingJob job, DateTimeOffset now)
    {
        if (job.Evaluation.Status != EvaluationStatus.Blocked || now - job.WokenAt < ReservationTime) return;
        job.WokenAt = now;
        _woken.Add(job.Evaluation.Id);
    }

    private void AddAll(IEnumerable<Evaluation> evaluations)
    {
        foreach (var evaluation in evaluations) Add(evaluation);
    }

    private void Add(Evaluation evaluation)
    {
        if (!WaitingJob.HoldsPlace(evaluation) || _state.FindJob(evaluation.JobId)?.Job is not { } job) return;
        if (_waiting.TryGetValue(evaluation.JobId, out var known) && known.Evaluation.CreateIndex >= evaluation.CreateIndex) return;
        Remove(evaluation.JobId);
        var waiting = new WaitingJob(_state, job, evaluation);
        _waiting.Add(evaluation.JobId, waiting);
        _jobByEvaluation.Add(evaluation.Id, evaluation.JobId);
        Order.Add(waiting);
        if (waiting.Ticket.IsBatch) _batchJobs++;
    }

    private WaitingJob? Remove(JobId job)
    {
        if (!_waiting.Remove(job, out var waiting)) return null;
        _jobByEvaluation.Remove(waiting.Evaluation.Id);
        Order.Remove(waiting);
        if (waiting.Ticket.IsBatch) _batchJobs--;
        return waiting;
    }
}
