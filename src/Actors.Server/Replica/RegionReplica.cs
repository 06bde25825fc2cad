using System.Collections.Immutable;
using Actors.Server.RegionLog;
using Actors.State;
using Akka.Actor;

namespace Actors.Server.Replica;

/// <summary>
/// The replica of this process. It outlives the actor systems that feed it one after the other, so whoever reads or waits need not know which one does.
/// Everything here is thread-safe, and nothing blocks.
/// </summary>
public sealed class RegionReplica(TimeProvider time) : IReplica
{
    /// <summary>The leader repeats a problem with each beat: one that is no longer repeated is over, or its leader is.</summary>
    private static readonly TimeSpan ProblemLasts = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RenewalPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Long enough for an election, or two.</summary>
    private static readonly TimeSpan SuccessorWithin = TimeSpan.FromSeconds(5);

    private readonly IndexWaiters _indexWaiters = new();
    private readonly ChangeWaiters _changeWaiters = new();
    private volatile TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _publishing = new();
    private ImmutableArray<Action<ReplicaUpdate>> _subscribers = [];
    private volatile ReplicaVersion _version = new(RegionState.Empty, 0);
    private volatile RegionLogExtension? _log;
    private volatile string? _fault;
    private volatile WriteProblem? _problem;
    private readonly LeaderContact _leader = new(time);
    private long _confirmedAt;

    public RegionState State => _version.State;

    /// <summary>Completes when everything that was in the database at start is in <see cref="State"/>.</summary>
    public Task Started => _started.Task;

    /// <summary>Why the replica can't follow the log any more, or null: an event that this version can't read or apply. Only a restart (with another version) helps.</summary>
    public string? Fault => _fault;

    public WriteProblem? WriteProblem => _problem is { } problem && time.GetElapsedTime(problem.HeardAt) < ProblemLasts ? problem : null;

    public TimeSpan LastContact => _log is { IsLeader: true } ? TimeSpan.Zero : _leader.Silence;

    internal ReplicaVersion Version => _version;

    /// <inheritdoc cref="LeaderContact.IsSure"/>
    internal bool IsSureOfLeader => _leader.IsSure;

    internal int Waiting => _changeWaiters.Count;

    public Task<RegionState> WaitForIndexAsync(ulong index, CancellationToken cancellationToken = default)
    {
        var state = State;
        if (state.Index >= index)
            return Task.FromResult(state);

        var waiting = _indexWaiters.Add(index, () => State, cancellationToken);
        if (_fault is { } fault)
            _indexWaiters.Fail(new RegionUnavailableException(fault));
        return waiting;
    }

    public async Task<RegionState> ReadConsistentAsync(CancellationToken cancellationToken = default)
    {
        var begun = time.GetTimestamp();
        while (true)
        {
            var log = _log is { HasClient: true } started ? started : throw new RegionUnavailableException("this server is not started yet");
            try
            {
                var committed = await CommittedAsync(log, cancellationToken).ConfigureAwait(false);

                // This server would not catch up, and its caller can ask another one.
                if (State.Index < committed && log.Options.Raft?.RecentFault is { } fault)
                    throw new RegionUnavailableException($"server {log.Options.Server} cannot store the region's log: {fault}");
                return await WaitForIndexAsync(committed, cancellationToken).ConfigureAwait(false);
            }
            catch (RegionLogException) when (log.Options is { Raft: not null, IsOnlyServer: false } && time.GetElapsedTime(begun) < SuccessorWithin)
            {
                // A leader that has just lost its office refuses at once. Its successor can answer.
                await Task.Delay(RenewalPause, time, cancellationToken).ConfigureAwait(false);
            }
            catch (RegionLogException e)
            {
                throw new RegionUnavailableException(e.Message, e);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && log.Ended.IsCancellationRequested)
            {
                // This server was removed from its cluster, and joins it again.
                await Task.Delay(RenewalPause, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public Task<RegionState> ReadAcknowledgedAsync(CancellationToken cancellationToken = default) =>
        // Whoever changes something is answered when it is in the state of the server that was asked. If that is the only one, nobody waits for a burst of placements.
        _log is { IsLeader: true, Options.IsOnlyServer: true } && _fault is null && _started.Task.IsCompletedSuccessfully ? Task.FromResult(State) : ReadConsistentAsync(cancellationToken);

    public async Task<RegionState> ReadRecentAsync(TimeSpan maxAge, CancellationToken cancellationToken)
    {
        var confirmedAt = Volatile.Read(ref _confirmedAt);
        if (confirmedAt != 0 && time.GetElapsedTime(confirmedAt) < maxAge)
            return State;

        var asked = time.GetTimestamp();
        var state = await ReadAcknowledgedAsync(cancellationToken).ConfigureAwait(false);
        Volatile.Write(ref _confirmedAt, asked);
        return state;
    }

    private async Task<ulong> CommittedAsync(RegionLogExtension log, CancellationToken cancellationToken)
    {
        // A replica that has not loaded the log cannot catch up while the storage is down.
        if (WriteProblem is { } problem && !_started.Task.IsCompletedSuccessfully)
            throw new RegionUnavailableException(problem.Reason);

        var asked = log.CommittedIndexAsync(CancellationToken.None);
        if (asked.IsCompletedSuccessfully)
            return asked.Result;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, log.Ended);
        return await asked.WaitAsync(either.Token).ConfigureAwait(false);
    }

    public async Task<RegionState> WaitForChangeAsync(WatchTarget target, ulong afterIndex, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        var begun = time.GetTimestamp();
        while (true)
        {
            if (Changed(target, afterIndex) is { } already)
                return already;

            var left = wait - time.GetElapsedTime(begun);
            if (left <= TimeSpan.Zero)
                return State;

            var waiter = _changeWaiters.Add(target);
            try
            {
                // It may have changed between the look above and the waiter's entry.
                if (Changed(target, afterIndex) is { } state)
                    return state;

                await using var timer = time.CreateTimer(w => ((ChangeWaiters.Waiter)w!).TimeOut(), waiter, left, Timeout.InfiniteTimeSpan);
                await using var gone = cancellationToken.UnsafeRegister((w, token) => ((ChangeWaiters.Waiter)w!).Cancel(token), waiter);
                await waiter.Woken.ConfigureAwait(false);
            }
            finally
            {
                _changeWaiters.Remove(waiter);
            }
        }
    }

    public IDisposable Subscribe(Action<ReplicaUpdate> subscriber)
    {
        lock (_publishing)
        {
            _subscribers = _subscribers.Add(subscriber);
            subscriber(new ReplicaUpdate(State, null));
        }

        return new Subscription(this, subscriber);
    }

    /// <summary>What is being applied: the next actor system begins after it.</summary>
    internal Task Applying { get; set; } = Task.CompletedTask;

    /// <summary>From now on this actor system's log feeds the replica. It continues where the one before ended, or anew if that one could not go on.</summary>
    internal void Follow(RegionLogExtension log)
    {
        // A replicated log is read once, when the process starts.
        if (_fault is not null && log.Options.Raft is null)
        {
            Publish(new ReplicaVersion(RegionState.Empty, 0), null);
            _started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _fault = null;
        }

        _log = log;
    }

    internal void Publish(ReplicaVersion version, StateChanges? changes)
    {
        lock (_publishing)
        {
            _version = version;
            var update = new ReplicaUpdate(version.State, changes);
            foreach (var subscriber in _subscribers)
                subscriber(update);
        }

        _indexWaiters.Reach(version.State);
        _changeWaiters.Wake(changes);
    }

    /// <param name="closed">Why the log takes no changes; null: it does.</param>
    /// <param name="leader">The server that says so.</param>
    internal void Know(LogClosed? closed, Address leader)
    {
        _leader.Hear(leader);
        _problem = closed is null ? null : new WriteProblem(closed.Reason, time.GetTimestamp());
    }

    internal void Start() => _started.TrySetResult();

    internal void Break(string fault)
    {
        _fault = fault;
        var cause = new RegionUnavailableException(fault);
        _started.TrySetException(cause);
        _indexWaiters.Fail(cause);
    }

    private RegionState? Changed(WatchTarget target, ulong afterIndex) =>
        State is var state && state.IndexOf(target) > afterIndex ? state : null;

    private sealed class Subscription(RegionReplica replica, Action<ReplicaUpdate> subscriber) : IDisposable
    {
        public void Dispose()
        {
            lock (replica._publishing)
                replica._subscribers = replica._subscribers.Remove(subscriber);
        }
    }
}

/// <summary>A state, and the row of the log that holds its last event.</summary>
internal sealed record ReplicaVersion(RegionState State, long RowNr);
