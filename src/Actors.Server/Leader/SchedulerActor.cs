using System.Diagnostics;
using Actors.Contracts;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Nodes;
using Actors.Server.Entities;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Leader;

/// <summary>
/// The one place where room is given out: holds the nodes in columns, answers evaluations that ask for room, and reserves what it answers.
/// Nothing of it is stored: a new leader builds it from its replica. Which evaluation has its turn is <see cref="EvaluationBrokerActor"/>'s affair.
/// </summary>
/// <param name="broker">Wakes the evaluations for which the batch queue has reserved room.</param>
internal sealed class SchedulerActor(LeaderTerm term, IActorRef broker) : LeaderWorker(term)
{
    /// <summary>How long a request waits for the replica to reach the state that it was made from.</summary>
    private static readonly TimeSpan WaitForState = TimeSpan.FromSeconds(5);

    private readonly List<(PlaceRequest Request, IActorRef Asker, DateTimeOffset Until)> _early = [];
    private NodeTable? _table;
    private BatchQueue? _queue;

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer("tick", Tick.Instance, TimeSpan.FromSeconds(1));
    }

    protected override void Handle(object message)
    {
        switch (message)
        {
            case PlaceRequest request:
                Take(request, Sender, Now + WaitForState);
                break;
            case ReleaseReservation release:
                if (_table?.Release(release.EvaluationId) == true) _queue?.Advance(Now);
                break;
            case Tick:
                _table?.Expire(Now);
                _queue?.Advance(Now);
                TakeEarly();
                break;
            default:
                Unhandled(message);
                break;
        }

        WakeEvaluations();
    }

    protected override void Follow(ReplicaUpdate update)
    {
        if (_table is null || _queue is null || update.Changes is null)
        {
            _table = NodeTable.Build(State);
            _queue = new BatchQueue(_table, State, RandomIds.Next);
        }
        else
        {
            _table.Apply(State, update.Changes);
            _queue.Apply(State, update.Changes);
        }

        _queue.Advance(Now);
        TakeEarly();
        WakeEvaluations();
    }

    private void WakeEvaluations()
    {
        foreach (var id in _queue?.TakeWoken() ?? []) broker.Tell(new WakeEvaluation(id));
    }

    private void TakeEarly()
    {
        if (_early.Count == 0)
            return;

        var early = _early.ToList();
        _early.Clear();
        foreach (var (request, asker, until) in early)
            Take(request, asker, until);
    }

    private void Take(PlaceRequest request, IActorRef asker, DateTimeOffset until)
    {
        var now = Now;
        if (!IsCurrent)
            asker.Tell(new CommandRefused(RefusalKind.Unavailable, "another server is the leader now"));
        else if (_queue is { } queue && State.Index >= request.AtIndex)
            asker.Tell(Place(queue, request, now));
        else if (now < until)
            _early.Add((request, asker, until));
        else
            asker.Tell(new CommandRefused(RefusalKind.Unavailable, $"the scheduler's replica is at index {State.Index}, and did not reach {request.AtIndex} in time"));
    }

    private object Place(BatchQueue queue, PlaceRequest request, DateTimeOffset now)
    {
        if ((request.Job ?? State.FindJobVersion(request.JobId, request.JobVersion)) is not { } job)
            return new CommandRefused(RefusalKind.NotFound, $"there is no version {request.JobVersion} of job {request.JobId}");

        try
        {
            using var activity = Traced.Begin("find nodes", request.Traceparent);
            var begun = Stopwatch.GetTimestamp();
            var result = queue.Place(request, job, now);
            activity?.SetTag("actors.job.id", request.JobId.Id).SetTag("actors.nodes", State.Nodes.Count).SetTag("actors.placed", result.Placed.Count).SetTag("actors.failed_groups", string.Join(",", result.Failed.Keys));
            Traced.PlacementDone(result.Placed.Count, Stopwatch.GetElapsedTime(begun));
            return result;
        }
        catch (ArgumentException e)
        {
            Log.Error(e, "Evaluation {EvaluationId} does not match its job", request.EvaluationId);
            return new CommandRefused(RefusalKind.Invalid, e.Message);
        }
    }

    private sealed record Tick : INoSerializationVerificationNeeded
    {
        public static Tick Instance { get; } = new();
    }
}
