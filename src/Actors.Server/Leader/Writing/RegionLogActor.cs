using Actors.Contracts;
using Actors.Contracts.Log;
using Actors.Server.Entities;
using Actors.Server.RegionLog;
using Actors.Server.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace Actors.Server.Leader.Writing;

/// <summary>
/// The one place where a region's events get their order: the leader's. At most one row is being stored; what arrives meanwhile is the next row.
/// It checks (<see cref="LogSequencer"/>), has rows stored (<see cref="RegionLogWriter"/>), then answers and pushes the row to all replicas.
/// When storing fails, everything is refused with the reason until the writer has read the log again and stored the begin of a new term.
/// When storing takes long, the database is probed: nobody waits for one that can't be reached, but the row may be stored yet.
/// </summary>
internal sealed class RegionLogActor : UntypedActor, IWithTimers
{
    private readonly RegionLogExtension _extension;
    private readonly RegionLogOptions _options;
    private readonly ILoggingAdapter _logger = Context.GetLogger();
    private readonly RequestQueue _queue;
    private readonly RequestAssembler _parts;
    private readonly AnswerBook _answers = new();
    private readonly List<(LogRequest Request, IActorRef Asker, LogAnswer? Answer)> _inFlight = [];
    private readonly RowBudget _position;
    private readonly CancellationTokenSource _stopped = new();
    private readonly ReadConfirmations _reads;
    private readonly StorageWatch _watch;
    private readonly ILogStorage _storage;
    private readonly IndexAdvance _advance;

    private LogSequencer? _sequencer;
    private RowRehearsal? _rehearsal;
    private IActorRef _writer = ActorRefs.Nobody;
    private IActorRef _replicas = ActorRefs.Nobody;
    private IActorRef _snapshots = ActorRefs.Nobody;
    private long _term;
    private LogPhase _phase = new LogPhase.Starting();
    private bool _isStopping;
    private bool _hasWrittenLast;
    private string? _reported;
    private WitnessedRow? _witnessed;
    private ulong _lostIndex;
    private ulong _overtakenAt;
    private TimeSpan _pause;
    private int _writers;
    private long _rowNr;

    /// <summary>The log's actor of a server.</summary>
    public RegionLogActor(RegionLogExtension extension, RegionLogOptions options)
    {
        _extension = extension;
        _options = options;
        _queue = new RequestQueue(options.MaxQueuedBytes, options.Time);
        _parts = new RequestAssembler(options.MaxAppendBytes + (1 << 20));
        _position = new RowBudget(options.PositionEveryRows, options.PositionEveryBytes);
        _pause = options.MinRetryPause;
        _storage = extension.Storage;
        _reads = new ReadConfirmations(options, _answers);
        _watch = new StorageWatch(options);
        _advance = new IndexAdvance(options);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsOpen => _phase is LogPhase.Open;

    private bool IsStalled => _phase is LogPhase.Closed { Cause: CloseCause.Stalled };

    /// <summary>Ends after the row that is being stored.</summary>
    internal sealed record Stop : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StartWriter : INoSerializationVerificationNeeded;

    /// <summary>Every lease of an earlier leader has ended.</summary>
    private sealed record Accept(ulong Index) : INoSerializationVerificationNeeded;

    private sealed record Beat : INoSerializationVerificationNeeded;

    private sealed record Probed(string? Problem) : INoSerializationVerificationNeeded;

    private sealed record ReplicaReached(RegionLogWriter.Recovered Recovered, bool NeedsIndexAdvance) : INoSerializationVerificationNeeded;

    private sealed record ReplicaFailed(Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>How to make one.</summary>
    public static Props Props(RegionLogExtension extension, RegionLogOptions options) =>
        Akka.Actor.Props.Create(() => new RegionLogActor(extension, options));

    // A writer that failed is started again by a timer, never by its supervisor.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void PreStart()
    {
        _replicas = Context.ActorOf(ReplicaPusher.Props(_extension.ReplicaActor, _options), "replicas");
        if (!_storage.FeedsReplicas)
            _snapshots = Context.ActorOf(RegionSnapshotter.Props(_extension.Replica, _options), "snapshots");
        Timers.StartPeriodicTimer("beat", new Beat(), _options.BeatInterval);
        Self.Tell(new StartWriter());
    }

    protected override void PostStop()
    {
        _extension.Writer = null;
        Context.Parent.Tell(new TermEnded());
        _stopped.Cancel();
        _stopped.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LogRequests requests:
                Receive(requests);
                break;
            case LogRequestPart part when _parts.Add(part, Sender) is { } requests:
                Receive(requests);
                break;
            case LogRequestPart:
                break;
            case LogHello when _phase is not LogPhase.Starting:
                Sender.Tell(new LogReady(_term));
                break;
            case LogHello:
                break;
            case Beat:
                TellReplicas();
                WatchStorage();
                Next();
                break;
            case Probed probed:
                _watch.EndProbe();
                if (probed.Problem is { } problem)
                    Unreachable(problem);
                break;
            case Accept accept:
                Open(accept.Index);
                AnswerReads();
                Next();
                break;
            case ReplayedMessage { Persistent: { Payload: LogBatch batch } } when batch.Term > _term:
                Overtaken(batch.Term, batch.LastIndex);
                break;
            case ReplayedMessage:
                break;
            case RecoverySuccess:
                Confirmed();
                break;
            case ReplayMessagesFailure failure:
                _reads.FailLook($"the storage of region {_options.Region} cannot be read: {StorageFault.Describe(failure.Cause)}");
                _answers.Send(Self);
                break;
            case RegionLogWriter.Written written when Sender.Equals(_writer):
                Written(written);
                break;
            case StartWriter:
                // Before the log is read: another server may go on writing meanwhile.
                _witnessed = _options.Witness?.Read();
                _lostIndex = _options.Witness?.LostIndex ?? 0;
                _writer = Context.Watch(Context.ActorOf(_storage.Writer(Self), $"writer-{++_writers}"));
                break;
            case RegionLogWriter.Recovered recovered when Sender.Equals(_writer):
                Recovered(recovered);
                break;
            case ReplicaReached reached:
                _advance.IsNeeded = reached.NeedsIndexAdvance;
                Begin(reached.Recovered);
                break;
            case ReplicaFailed failed:
                Fail($"this server's replica cannot follow it: {StorageFault.Describe(failed.Cause)}", failed.Cause);
                break;
            case RegionLogWriter.Failed failed when Sender.Equals(_writer) && StorageFault.IsCollision(failed.Cause):
                // After a leader was cut off, it writes until it knows that it was removed, and its successor has begun by then. Whose row came second has to read the log again.
                _logger.Info("Another server wrote to the log of region {Region} at the same time", _options.Region);
                Close("another server has written to its log", CloseCause.Overtaken, _options.MinRetryPause);
                break;
            case RegionLogWriter.Failed failed when Sender.Equals(_writer):
                Fail($"its storage cannot be {(failed.WhileReading ? "read" : "written")}: {StorageFault.Describe(failed.Cause)}", failed.Cause);
                break;
            case Terminated terminated when terminated.ActorRef.Equals(_writer):
                Fail("its writer stopped", null);
                break;
            case Terminated terminated:
                _parts.Forget(terminated.ActorRef);
                break;
            case RegionSnapshotter.Stored stored:
                _writer.Tell(new RegionLogWriter.Compact(stored.Manifest.RowNr - _options.KeepRows));
                break;
            case Stop:
                _isStopping = true;
                if (!_watch.IsWriting || IsStalled)
                    Context.Stop(Self);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Receive(LogRequests requests)
    {
        foreach (var request in requests.Requests)
        {
            if (_phase is LogPhase.Starting)
            {
                Sender.Tell(new LogNotReady());
                return;
            }

            if (_phase is LogPhase.Closed closed)
                _answers.Add(Sender, AnswerWhileClosed(request, closed));
            else if (request is CommittedRequest)
                _reads.Add(request, Sender);
            else if (request is AppendRequest append && append.Bytes > _options.MaxAppendBytes)
                _answers.Add(Sender, LogAnswer.Reject(request.Id, RefusalKind.Invalid, RegionJournal.TooLarge(append.Events[0], append.Bytes, _options)));
            else if (_queue.Add(request, Sender) is { } refusal)
                _answers.Add(Sender, refusal);
        }

        AnswerReads();
        Next();
    }

    /// <summary>
    /// Reads continue while the database is down, if nobody can have written after this leader. The database cannot confirm that now, so all servers must be
    /// in this cluster: one that was removed while it led still writes until it finds out.
    /// </summary>
    private LogAnswer AnswerWhileClosed(LogRequest request, LogPhase.Closed closed)
    {
        var mayRead = request is CommittedRequest && _options.Raft is null && _hasWrittenLast;
        return mayRead && _extension.Replica.IsSureOfLeader && _options.ReachesAllServers()
            ? new LogAnswer(request.Id, LogOutcome.Done, _sequencer!.Index)
            : LogAnswer.Reject(request.Id, RefusalKind.Unavailable, closed.Refusal);
    }

    private void AnswerReads()
    {
        if (IsOpen && _reads.AnswerOrLook(() => _sequencer!.Index))
            _storage.ReadAfter(_rowNr, Self);
        _answers.Send(Self);
    }

    private void Confirmed()
    {
        _reads.Confirm(() => _sequencer!.Index);
        if (_extension.Writer is { } writer)
            _extension.Writer = writer with { ConfirmedAt = _reads.ConfirmedAt };
        AnswerReads();
    }

    private void Next()
    {
        if (!IsOpen || _watch.IsWriting || TryAdvanceIndex())
            return;

        while (!_sequencer!.EndsTerm && _queue.TryPeek(out var next) && HasRoomFor(next.Request))
        {
            _queue.Take();
            if (_queue.IsLate(next))
                continue;

            var answer = next.Request is AppendRequest append ? _sequencer!.Stage(append) : null;
            if (answer is null or { Outcome: LogOutcome.Done })
                _inFlight.Add((next.Request, next.Asker, answer));
            else
                _answers.Add(next.Asker, answer);
        }

        _answers.Send(Self);
        if (_sequencer!.Staged == 0)
            AnswerInFlight();
        else
            Store(_sequencer.ToBatch(_term));
    }

    private bool HasRoomFor(LogRequest request) => request is not AppendRequest append || _sequencer!.Staged == 0
        || (_sequencer.Staged + append.Events.Count <= _options.MaxBatchEvents && _sequencer.StagedBytes + append.Bytes <= _options.MaxBatchBytes);

    private void Store(LogBatch batch)
    {
        _watch.BeginWrite(AppendRequest.Size(batch.Events));
        _rehearsal!.Prepare(batch);
        _writer.Tell(new RegionLogWriter.Write(batch));
    }

    private void Written(RegionLogWriter.Written written)
    {
        var begun = _watch.EndWrite();
        Traced.LogWritten(_options.Time.GetElapsedTime(begun), written.Batch.Events.Count);
        _pause = _options.MinRetryPause;
        var endsTerm = _sequencer!.EndsTerm;
        _sequencer.Commit(written.Batch);
        _rehearsal!.Commit();
        if (!_storage.FeedsReplicas)
            _replicas.Tell(new LogPush(written.RowNr, written.Batch));
        (_rowNr, _reads.ConfirmedAt) = (written.RowNr, begun);
        var beginsTerm = !IsOpen && !endsTerm;
        if (beginsTerm && (TryAdvanceIndex() || SkipLost()))
            return;

        // Reads must wait until the indexes are skipped, because callers take an answer as the end of a restore.
        _hasWrittenLast = true;
        if (IsOpen)
            PublishWriter();
        else
            BeginOpening(written.Batch.LastIndex);

        AnswerInFlight();
        _snapshots.Tell(written);
        _sequencer.Forget(_extension.Replica.State.Index);
        if (_position.Spend(AppendRequest.Size(written.Batch.Events)))
            _writer.Tell(new RegionLogWriter.SavePosition(_sequencer.Position));
        if (_isStopping)
            Context.Stop(Self);
        else if (endsTerm)
            BeginAnew();
        else
            Next();
    }

    /// <summary>The scheduler and the other parts of the leader know the state of before: they end, and begin again with a new term.</summary>
    private void BeginAnew()
    {
        _logger.Info("The restored state of region {Region} continues at index {Index}", _options.Region, _sequencer!.Index);
        Close("its state was restored", CloseCause.Overtaken, _options.MinRetryPause);
    }

    /// <returns>True if a row is being stored that skips the indexes of a restored state.</returns>
    private bool TryAdvanceIndex()
    {
        if (_advance.Take(_rehearsal!.State) is not { } advanced)
            return false;
        _sequencer!.Stage(new AppendRequest(0, 0, [advanced]));
        Store(_sequencer.ToBatch(_term));
        return true;
    }

    /// <summary>Clients remember indexes whose loss was accepted, and would take what happens under them again for old news: empty events take their place.</summary>
    private bool SkipLost()
    {
        var sequencer = _sequencer!;
        sequencer.Forget(_extension.Replica.State.Index);
        var empty = new AppendRequest(0, 0, [RegionLogExtension.OwnEvent(new StateCollected(_term, [], [], [], _options.Time.GetUtcNow()))]);
        while (sequencer.Staged < _options.MaxBatchEvents && sequencer.Index + (ulong)sequencer.Staged < _lostIndex && sequencer.Stage(empty).Outcome == LogOutcome.Done)
        {
            // One event for each index.
        }

        if (sequencer.Staged == 0)
            return false;
        Store(sequencer.ToBatch(_term));
        return true;
    }

    private void AnswerInFlight()
    {
        foreach (var (request, asker, answer) in _inFlight)
            _answers.Add(asker, answer ?? PositionAnswer((PositionRequest)request));
        _inFlight.Clear();
        _answers.Send(Self);
    }

    private LogAnswer PositionAnswer(PositionRequest request)
    {
        var (sequenceNr, index) = _sequencer!.PositionOf(request.PersistenceId);
        return new LogAnswer(request.Id, LogOutcome.Done, index, sequenceNr);
    }

    private void Recovered(RegionLogWriter.Recovered recovered)
    {
        var position = recovered.Position;
        if (_term > 0 && position.Term > _term && position.Index != _overtakenAt)
        {
            Overtaken(position.Term, position.Index);
            return;
        }

        if (StorageCheck.MissingEnd(_witnessed, _options.LogPersistenceId, recovered.RowNr, position.Index) is { } missing)
        {
            Fail($"its storage has lost data: {missing}. Restore the database, or restart this server with -accept-data-loss", null);
            return;
        }

        _rowNr = recovered.RowNr;

        // Nobody may have told the replica of the last rows: their writer is gone.
        _extension.ReplicaActor.Tell(_phase is LogPhase.Closed { Cause: not CloseCause.Overtaken } closed ? new LogClosed(position.Index, closed.Refusal) : new LogBeat(position.Term, position.Index));
        var (replica, stopped) = (_extension.Replica, _stopped.Token);
        Task.Run(async () => (await replica.WaitForIndexAsync(position.Index, stopped).ConfigureAwait(false)).NeedsIndexAdvance())
            .PipeTo(Self, Self, needsAdvance => new ReplicaReached(recovered, needsAdvance), cause => new ReplicaFailed(cause));
    }

    private void Overtaken(long term, ulong index)
    {
        _overtakenAt = index;
        Close($"another server has begun term {term}", CloseCause.Overtaken, _options.DeposedPause);
        _logger.Warning("Term {Term} was replaced by term {NewTerm}. This writer waits until the other one is silent", _term, term);
    }

    private void Begin(RegionLogWriter.Recovered recovered)
    {
        var state = _extension.Replica.State;
        if (state.Index != recovered.Position.Index)
        {
            Close("another server has written to its log", CloseCause.Overtaken, _options.MinRetryPause);
            return;
        }

        var rehearsal = _rehearsal = new RowRehearsal(state);
        _sequencer = new LogSequencer(recovered.Position, () => rehearsal.State, _options.RememberedEvents, rehearsal.TryApply);
        _term = Math.Max(Math.Max(_term, recovered.Position.Term) + 1, recovered.LeastTerm);
        _sequencer.Stage(new AppendRequest(0, 0, [RegionLogExtension.OwnEvent(new TermStarted(_term, _options.Server, _options.Time.GetUtcNow()))]));
        Store(_sequencer.ToBatch(_term));
    }

    private void Fail(string reason, Exception? cause)
    {
        if (_isStopping)
        {
            Context.Stop(Self);
            return;
        }

        Report(reason);
        _logger.Debug(cause, "Region log failure");
        Close(reason, CloseCause.Failed, _pause);
        TellReplicas();
        _pause = new Backoff(_options.MinRetryPause, _options.MaxRetryPause).After(_pause);
    }

    private void Close(string reason, CloseCause cause, TimeSpan pause)
    {
        Context.Unwatch(_writer);
        Context.Stop(_writer);
        _writer = ActorRefs.Nobody;
        _watch.EndWrite();
        _hasWrittenLast &= cause != CloseCause.Overtaken;
        RefuseAll(reason, cause);
        _sequencer?.Abandon();
        Timers.StartSingleTimer("start-writer", new StartWriter(), pause);
    }

    private void RefuseAll(string reason, CloseCause cause)
    {
        Timers.Cancel("accept");
        if (IsOpen)
            Context.Parent.Tell(new TermEnded());
        var refusal = $"Region {_options.Region} does not accept changes now, because {reason}";
        _phase = new LogPhase.Closed(refusal, cause);
        _extension.Writer = null;
        foreach (var waiting in _queue.TakeAll())
            _answers.Add(waiting.Asker, LogAnswer.Reject(waiting.Request.Id, RefusalKind.Unavailable, refusal));
        foreach (var (request, asker, _) in _inFlight)
            _answers.Add(asker, LogAnswer.Fail(request.Id, RefusalKind.Unavailable, $"{refusal}. It is not known whether this change was stored"));
        _inFlight.Clear();
        _reads.RefuseAll(refusal);
        _answers.Send(Self);
    }

    private void BeginOpening(ulong index)
    {
        if (!IsStalled)
            _logger.Info("Term {Term} of region {Region} begins at index {Index}", _term, _options.Region, index);
        _phase = new LogPhase.Opening();
        Timers.StartSingleTimer("accept", new Accept(index), _options.LeaderLease);
    }

    private void Open(ulong index)
    {
        if (_reported is not null)
            _logger.Info("Region {Region} accepts changes again", _options.Region);
        _reported = null;
        _phase = new LogPhase.Open();
        Context.Parent.Tell(new TermBegan(_term, index));
        PublishWriter();
    }

    private void PublishWriter() => _extension.Writer = new LocalWriter(Self, _term, _sequencer!.Index, _reads.ConfirmedAt);

    // Only what has changed: a database that is gone for an hour is one line, not thousands.
    private void Report(string reason)
    {
        if (_reported == reason)
            return;
        _reported = reason;
        _logger.Error("Region {Region} does not accept changes, because {Reason}. Reads and running tasks are not affected. Retrying", _options.Region, reason);
    }

    private void TellReplicas()
    {
        if (IsOpen)
            _replicas.Tell(new LogBeat(_term, _sequencer!.Index));
        else if (_phase is LogPhase.Closed { Cause: not CloseCause.Overtaken } closed)
            _replicas.Tell(new LogClosed(_sequencer?.Index ?? 0, closed.Refusal));
    }

    private void WatchStorage()
    {
        if (!_watch.CheckInTime() || IsStalled)
            return;
        if (_watch.IsWriteOverdue)
            Stall($"its storage has not finished a write for {_watch.WriteTime.TotalSeconds:0} s: check the disk of the database");
        else
            _watch.ProbeIfDue(IsOpen)?.PipeTo(Self, Self, problem => new Probed(problem), cause => new Probed(StorageFault.Describe(cause)));
    }

    private void Unreachable(string problem)
    {
        if (_watch.IsWriteSlow && !IsStalled)
            Stall(problem);
        else if (IsOpen && !_watch.IsWriting)
            Fail(problem, null);
    }

    // The writer goes on: its row may be stored yet, and what it becomes must be known before the next one.
    private void Stall(string reason)
    {
        Report(reason);
        RefuseAll(reason, CloseCause.Stalled);
        TellReplicas();
    }
}
