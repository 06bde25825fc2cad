using System.Collections.Concurrent;
using System.Globalization;
using Actors.AkkaSupport;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Server.Entities;
using Actors.State;

namespace Actors.Server.Admission;

/// <summary>
/// Accepts submissions no faster than the region places them. A submission counts from its acceptance until its evaluation has been processed, so
/// the queues behind it (evaluations, plans, the log) stay short, and heartbeats, reports and reads are not kept waiting by them.
/// </summary>
internal sealed class SubmissionControl : IDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(2);

    /// <summary>The share of the last measured delay that still counts at the next check: a busy server is busy between two checks, too.</summary>
    private const double DelayMemory = 0.7;

    private readonly AdmissionOptions _options;
    private readonly TimeProvider _time;
    private readonly AdmissionGate _gate;
    private readonly ConcurrentDictionary<EvaluationId, long> _unplaced = new();
    private readonly Func<RegionState> _state;
    private readonly IDisposable _subscription;
    private readonly ITimer _timer;
    private long _checkedAt;
    private volatile bool _isIdle;

    /// <param name="options">The limits.</param>
    /// <param name="state">The state of this server's replica.</param>
    /// <param name="subscribe">Subscribes to the changes of the replica.</param>
    /// <param name="time">The clock.</param>
    public SubmissionControl(AdmissionOptions options, Func<RegionState> state, Func<Action<ReplicaUpdate>, IDisposable> subscribe, TimeProvider time)
    {
        (_options, _state, _time) = (options, state, time);
        _gate = new AdmissionGate(options, time);
        _checkedAt = time.GetTimestamp();
        _subscription = subscribe(Follow);
        _timer = time.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);
    }

    /// <summary>The load as the admission sees it.</summary>
    public AdmissionStatus Status => _gate.Status;

    /// <summary>Sends a command once it may be sent.</summary>
    /// <returns>The reply, or a refusal that says when to try again.</returns>
    public async Task<ICommandReply> SendAsync(IRegionCommand command, Func<Task<ICommandReply>> send, CancellationToken cancellationToken)
    {
        if (!command.IsSubmission())
            return await send().ConfigureAwait(false);

        // Half of the time that the caller has is left for the work itself.
        var left = (command.Context.Deadline - _time.GetUtcNow()) / 2;
        if (await EnterAsync(left, cancellationToken).ConfigureAwait(false) is { } refusal)
            return refusal;

        EvaluationId? evaluation = null;
        try
        {
            var reply = await send().ConfigureAwait(false);
            evaluation = reply switch
            {
                JobChanged changed => changed.EvaluationId,
                ChildLaunched launched => launched.EvaluationId,
                _ => null,
            };
            return reply;
        }
        finally
        {
            if (evaluation is { } id)
                AwaitPlacement(id);
            else
                _gate.Leave();
        }
    }

    /// <summary>Does work that takes the scheduler's time but changes nothing.</summary>
    /// <exception cref="RegionBusyException">There is too much to do.</exception>
    public async Task<T> RunAsync<T>(Func<Task<T>> work, CancellationToken cancellationToken)
    {
        if (await EnterAsync(_options.MaxWait, cancellationToken).ConfigureAwait(false) is { } refusal)
            throw new RegionBusyException(refusal.Message);

        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            _gate.Leave();
        }
    }

    public void Dispose()
    {
        _subscription.Dispose();
        _timer.Dispose();
    }

    private async Task<CommandRefused?> EnterAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        if (_isIdle)
        {
            _isIdle = false;
            Volatile.Write(ref _checkedAt, _time.GetTimestamp());
            _timer.Change(CheckInterval, CheckInterval);
        }

        var wait = patience < TimeSpan.Zero ? TimeSpan.Zero : patience < _options.MaxWait ? patience : _options.MaxWait;
        if (await _gate.EnterAsync(wait, cancellationToken).ConfigureAwait(false))
            return null;

        Traced.Admission.Rejected.Add(1);
        var status = Status;
        return new CommandRefused(
            RefusalKind.Overloaded,
            string.Create(CultureInfo.InvariantCulture, $"The region is busy: {status.Unplaced} submissions are being placed and {status.Waiting} are waiting. Try again in {status.RetryAfter.TotalSeconds:0} s."));
    }

    private void AwaitPlacement(EvaluationId id)
    {
        // A repeated request is answered with the evaluation of the first one, which has a place already.
        if (!_unplaced.TryAdd(id, _time.GetTimestamp()))
            _gate.Leave();

        // It may have been placed before it was added.
        else if (!IsUnplaced(_state(), id))
            Placed(id);
    }

    private void Follow(ReplicaUpdate update)
    {
        if (_unplaced.IsEmpty)
            return;

        if (update.Changes is not { } changes)
        {
            foreach (var id in _unplaced.Keys.Where(id => !IsUnplaced(update.State, id)))
                Placed(id);
            return;
        }

        foreach (var id in changes.Evaluations.Where(id => !IsUnplaced(update.State, id)))
            Placed(id);
    }

    private void Placed(EvaluationId id)
    {
        if (_unplaced.TryRemove(id, out _))
            _gate.Leave();
    }

    private void Check()
    {
        var now = _time.GetTimestamp();
        var late = _time.GetElapsedTime(Interlocked.Exchange(ref _checkedAt, now), now) - (_isIdle ? IdleInterval : CheckInterval);
        var remembered = _gate.Status.Delay * DelayMemory;
        _gate.Adapt(late > remembered ? late : remembered);
        Traced.Admission.Set(Status);
        foreach (var (id, since) in _unplaced)
        {
            if (_time.GetElapsedTime(since, now) >= _options.MaxPlacement)
                Placed(id);
        }

        if (!_isIdle && _gate.Status is { Unplaced: 0, Waiting: 0 } status && status.Delay < CheckInterval)
        {
            _isIdle = true;
            _timer.Change(IdleInterval, IdleInterval);
        }
    }

    private static bool IsUnplaced(RegionState state, EvaluationId id) => state.FindEvaluation(id) is { Status: EvaluationStatus.Pending, WaitUntil: null };
}

/// <summary>What a server has accepted and not yet placed.</summary>
/// <param name="Unplaced">Accepted submissions whose placement is pending.</param>
/// <param name="Waiting">Submissions that wait to be accepted.</param>
/// <param name="Delay">How long work waits for a thread.</param>
/// <param name="RetryAfter">When a caller that is rejected now should try again.</param>
public sealed record AdmissionStatus(int Unplaced, int Waiting, TimeSpan Delay, TimeSpan RetryAfter)
{
    /// <summary>Whether new submissions have to wait.</summary>
    public bool IsBusy => Waiting > 0;

    /// <summary>A server without load.</summary>
    public static AdmissionStatus Idle { get; } = new(0, 0, TimeSpan.Zero, TimeSpan.FromSeconds(1));
}
