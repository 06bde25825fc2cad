using System.Buffers;
using System.Buffers.Binary;
using Actors.Contracts.Log;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using Actors.Server.Serialization;
using Actors.State;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Extensions.Logging;
using RaftEntry = DotNext.Net.Cluster.Consensus.Raft.StateMachine.LogEntry;

namespace Actors.Server.Storage.Raft;

/// <summary>
/// Takes the committed entries in their order, the same on every server, and gives them to this server's replica. An entry is a row of the region's log. One that
/// comes from a writer of an earlier term, or doesn't follow on the last row, is skipped by all, and its writer hears of it.
/// </summary>
internal sealed class RegionStateMachine : IStateMachine, IAsyncDisposable
{
    private const byte RowEntry = 1;
    private const int HeadSize = 9;
    private const long MaxBacklog = 20_000;
    private const int SnapshotEveryRows = 50_000;

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly RegionReplica _replica;
    private readonly Action<RaftSnapshot> _want;
    private readonly RegionLogOptions _options;
    private readonly ILogger _log;
    private readonly ReplicaApplier _applier;
    private readonly SnapshotBudget _budget;
    private readonly Queue<RecentEvent> _recent = new();
    private readonly Queue<RaftSnapshot> _unpublished = new();
    private readonly List<(long FromRow, long Term)> _raftTerms = [];
    private readonly CancellationTokenSource _stopped = new();
    private readonly IClusterConfigurationStorage _members;
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The replica may be ahead of a log that is read again: what is committed never changes.</summary>
    private readonly ulong _known;
    private ulong _index;
    private long _term;
    private long _row;
    private long _lastWrite;
    private PendingWrite? _pending;
    private RaftSnapshot? _latest;
    private volatile RaftSnapshot? _published;
    private Task _saving = Task.CompletedTask;
    private bool _isSnapshotDue;
    private LoadedSnapshot? _fetched;

    /// <param name="start">The state to begin with; null: none.</param>
    /// <param name="want">Hears of a snapshot that the leader offers, and that this server needs and doesn't have yet.</param>
    public RegionStateMachine(RegionReplica replica, SnapshotFolder snapshots, RaftMembers members, LoadedSnapshot? start, Action<RaftSnapshot> want, RegionLogOptions options, ILogger log)
    {
        _members = members;
        (_replica, Snapshots, _want, _options, _log) = (replica, snapshots, want, options, log);
        _applier = new ReplicaApplier(replica, (cause, fault) => log.LogError(cause, "{Fault}", fault), ReportSkipped);
        _budget = new SnapshotBudget(SnapshotEveryRows, options.SnapshotEveryBytes, options.Time);
        _known = replica.State.Index;
        if (start is not null)
            Begin(start);
    }

    private sealed record PendingWrite(long Id, LogBatch Batch, TaskCompletionSource<long?> Outcome);

    /// <summary>Where this server keeps its snapshots.</summary>
    public SnapshotFolder Snapshots { get; }

    /// <summary>The last snapshot that is offered to others.</summary>
    public RaftSnapshot? Latest => _published;

    /// <summary>The log is deleted up to here, so a snapshot is shown late: servers that were away for a moment need only the entries after it.</summary>
    ISnapshot? ISnapshotManager.Snapshot => _published;

    /// <summary>Where the log stands after the last entry.</summary>
    public (LogPosition Position, long Row) Position
    {
        get
        {
            lock (_lock)
                return (new LogPosition(_index, _term, [.. _recent]), _row);
        }
    }

    /// <summary>The last event's index.</summary>
    public ulong Index
    {
        get
        {
            lock (_lock)
                return _index;
        }
    }

    /// <summary>Calls back when the replica has all that was applied so far.</summary>
    public void Then(Action reached) => _applier.Then(reached);

    /// <summary>Makes an entry of a row, and remembers who waits for it. One at a time: the log has one writer.</summary>
    /// <returns>The entry, and what becomes of it: its number, or null when it was skipped.</returns>
    public (byte[] Entry, Task<long?> Outcome) Expect(LogBatch batch)
    {
        var row = LogFormat.WriteBatch(batch);
        var entry = new byte[HeadSize + row.Length];
        entry[0] = RowEntry;
        row.CopyTo(entry, HeadSize);
        lock (_lock)
        {
            // Not a count: after a restart, entries of before may still come.
            _lastWrite = Random.Shared.NextInt64();
            _pending = new PendingWrite(_lastWrite, batch, new TaskCompletionSource<long?>(TaskCreationOptions.RunContinuationsAsynchronously));
            BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(1), _lastWrite);
            return (entry, _pending.Outcome.Task);
        }
    }

    /// <summary>The log applies its entries from the moment when it is made. They wait here until the stored members are right.</summary>
    public void StartApplying() => _begun.TrySetResult();

    public async ValueTask<long> ApplyAsync(RaftEntry entry, CancellationToken token)
    {
        await _begun.Task.WaitAsync(token).ConfigureAwait(false);

        // The log itself stores a change of the members, unless it read the entry before it had its storage for them.
        if (entry.IsConfiguration)
        {
            await _members.SaveConfigurationAsync(entry, entry.Index, token).ConfigureAwait(false);
            return entry.Index;
        }

        if (entry.IsSnapshot)
            return Install(RaftSnapshot.Read(await entry.ToByteArrayAsync(token: token).ConfigureAwait(false)));
        if (!entry.TryGetPayload(out var payload) || payload.IsEmpty)
            return entry.Index;

        while (_applier.Backlog > MaxBacklog)
            await Task.Delay(ShortPause, token).ConfigureAwait(false);
        Apply(entry.Index, entry.Term, payload);
        return entry.Index;
    }

    public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token)
    {
        Snapshots.DeleteBefore(watermark);
        return ValueTask.CompletedTask;
    }

    /// <summary>A snapshot that was wanted is there, whole and read: it is used when the leader offers it again.</summary>
    public void Fetched(LoadedSnapshot snapshot)
    {
        lock (_lock)
            _fetched = snapshot;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync().ConfigureAwait(false);
        await _saving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _applier.Complete();
        await _applier.Ended.ConfigureAwait(false);
        _stopped.Dispose();
    }

    private void Apply(long row, long raftTerm, ReadOnlySequence<byte> payload)
    {
        Span<byte> head = stackalloc byte[HeadSize];
        payload.Slice(0, HeadSize).CopyTo(head);
        if (head[0] != RowEntry)
            throw new NotSupportedException($"entry {row} of the region's log is of kind {head[0]}, this version knows {RowEntry}: a newer version wrote it. Update this server");
        var id = BinaryPrimitives.ReadInt64LittleEndian(head[1..]);
        lock (_lock)
        {
            var pending = _pending?.Id == id ? _pending : null;

            // The entry's memory is the log's: it is read or copied here.
            var batch = pending?.Batch ?? LogFormat.ReadBatch(payload.Slice(HeadSize).ToArray());
            var isNext = batch.FirstIndex == _index + 1 && batch.Term >= _term;
            if (isNext)
                Accept(row, raftTerm, batch);
            else
                _log.LogWarning("Row {Row} of the region's log is skipped: its writer of term {Term} did not know term {Latest}, or index {Index}", row, batch.Term, _term, _index);
            if (pending is null)
                return;
            _pending = null;
            pending.Outcome.TrySetResult(isNext ? row : null);
        }
    }

    private void Accept(long row, long raftTerm, LogBatch batch)
    {
        for (var i = 0; i < batch.Events.Count; i++)
        {
            var e = batch.Events[i];
            _recent.Enqueue(new RecentEvent(e.PersistenceId, e.SequenceNr, batch.FirstIndex + (ulong)i, Fingerprint.Of(e)));
        }

        while (_recent.Count > _options.RememberedEvents)
            _recent.Dequeue();
        (_index, _term, _row) = (batch.LastIndex, batch.Term, row);
        if (_raftTerms is [] || _raftTerms[^1].Term != raftTerm)
            _raftTerms.Add((row, raftTerm));
        if (_index > _known)
            _applier.Apply(new LogPush(row, batch));

        // With large rows, the next snapshot comes before the last one is old enough.
        while (_unpublished.TryPeek(out var oldest) && row >= oldest.Row + _options.KeepRows)
            _published = _unpublished.Dequeue();
        _isSnapshotDue |= _budget.Spend(AppendRequest.Size(batch.Events));
        if (!_isSnapshotDue || !_saving.IsCompleted)
            return;
        _isSnapshotDue = false;
        _saving = Task.Run(Save);
    }

    private void ReportSkipped(SkippedEvent skipped) => _log.LogError(
        "Skipped event {Index} of the region's log ({Manifest} of {PersistenceId}), which cannot be applied: {Reason}. The region continues without it", skipped.Index, skipped.Manifest, skipped.PersistenceId, skipped.Reason);

    private void Save()
    {
        try
        {
            var version = _replica.Version;
            LogPosition position;
            long raftTerm;
            lock (_lock)
            {
                position = new LogPosition(version.State.Index, version.State.Term, [.. _recent.Where(e => e.Index <= version.State.Index)]);
                raftTerm = _raftTerms.FindLast(t => t.FromRow <= version.RowNr).Term;
            }

            if (version.RowNr <= (_latest?.Row ?? 0))
                return;
            var snapshot = Snapshots.Save(version, raftTerm, position, _stopped.Token);
            _log.LogInformation("The region's state at index {Index} is stored: {Size} KiB", snapshot.LastIndex, snapshot.Bytes >> 10);
            lock (_lock)
            {
                _latest = snapshot;
                _unpublished.Enqueue(snapshot);
                _raftTerms.RemoveRange(0, Math.Max(0, _raftTerms.FindLastIndex(t => t.FromRow <= snapshot.Row)));
                _budget.Stored(snapshot.Bytes);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log.LogError(e, "The region's state was not stored: {Reason}. The next attempt follows after the same number of events", e.Message);
        }
        catch (OperationCanceledException)
        {
            // The server stops: its last snapshot is still there.
        }
    }

    private long Install(RaftSnapshot offered)
    {
        lock (_lock)
        {
            if (_fetched is { } fetched && fetched.Snapshot == offered)
            {
                Snapshots.Keep(offered);
                _fetched = null;
                Begin(fetched);
                _log.LogInformation("The region's state at index {Index} was taken over from another server", offered.LastIndex);
                return offered.Row;
            }
        }

        // Answered at once: while Raft waits for this server, it can't vote.
        _want(offered);
        throw new IOException($"the region's state at index {offered.LastIndex} is still being fetched");
    }

    private void Begin(LoadedSnapshot start)
    {
        (_index, _term, _row) = (start.Position.Index, start.Position.Term, start.Snapshot.Row);
        _recent.Clear();
        foreach (var e in start.Position.Recent)
            _recent.Enqueue(e);
        _raftTerms.Clear();
        _raftTerms.Add((start.Snapshot.Row, start.Snapshot.RaftTerm));
        _unpublished.Clear();
        _latest = _published = start.Snapshot;
        if (_index > _known)
            _applier.Reset(start.Version);
    }
}
