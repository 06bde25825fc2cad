using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Queues;
using Actors.Server.Entities;
using Actors.Server.Evaluations;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;

namespace Actors.Server.Leader;

/// <summary>The batch queue has reserved room for a blocked evaluation. If this is lost, the reservation expires and is made again.</summary>
internal sealed record WakeEvaluation(EvaluationId Id) : INoSerializationVerificationNeeded;

/// <summary>
/// Gives evaluations their turns: by priority, one of a job at a time, only so many at once; cancels those that a later one made needless,
/// wakes those that wait for room when there may be some, and gives up those that fail again and again. The queues are built from the replica.
/// </summary>
internal sealed class EvaluationBrokerActor(LeaderTerm term) : LeaderWorker(term)
{
    private static readonly BrokerLimits Limits = new();

    private static readonly TimeSpan CommandWithin = TimeSpan.FromSeconds(10);

    /// <summary>An evaluation's actor that has not answered after this time is probably out of reach: see <see cref="StandIn"/>.</summary>
    private static readonly TimeSpan TurnWithin = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>How often the broker looks at the clock while a delay or a turn is about to end.</summary>
    private static readonly TimeSpan DeadlineInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A command that got lost (its server died, say) leaves an evaluation out of the queues: so often they are compared with the state.</summary>
    private static readonly TimeSpan CompareInterval = TimeSpan.FromSeconds(30);

    private EvaluationBroker _broker = new(Limits);
    private BlockedEvaluations _blocked = new();
    private DateTimeOffset _compared;
    private long _sent;
    private int _turns;

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer("tick", Tick.Instance, TickInterval);
    }

    protected override void PostStop()
    {
        base.PostStop();
        Traced.Evaluations.Set(0, 0, 0, 0, 0);
    }

    protected override void Handle(object message)
    {
        var now = Now;
        switch (message)
        {
            case WakeEvaluation wake:
                if (IsCurrent) Unblock(wake.Id, "its turn in the queue has come");
                break;
            case Unanswered unanswered:
                StandIn(unanswered.Command);
                break;
            case Passivate or TurnOver { IsTurn: false }:
                break;
            case TurnOver over:
                _turns--;
                EndTurn(over, now);
                break;
            case Tick when _compared - now > CompareInterval:
                // The clock was set back: what the queues wait for would come too late.
                BeginAnew(now);
                break;
            case Tick when now - _compared >= CompareInterval:
                Compare(now);
                break;
            case Tick:
                Traced.Evaluations.Set(_broker.ReadyCount, _broker.WaitingCount, _broker.DelayedCount, _broker.InFlightCount, _blocked.Count);
                break;
            case DeadlineNear:
                break;
            default:
                Unhandled(message);
                return;
        }

        GiveTurns(now);
    }

    protected override void Follow(ReplicaUpdate update)
    {
        var now = Now;
        Follow(update, now);
        GiveTurns(now);
    }

    private void Follow(ReplicaUpdate update, DateTimeOffset now)
    {
        if (update.Changes is not { } changes)
        {
            BeginAnew(now);
            return;
        }

        // What waits for room for an older version of a job waits for the wrong thing.
        foreach (var job in changes.Entries.Select(e => e.Event).Where(e => e is JobRegistered or JobDeregistered).Cast<IJobEvent>())
        {
            if (_blocked.RemoveJob(job.JobId) is { } outdated)
                Cancel(outdated, "the job changed");
        }

        foreach (var id in changes.Evaluations)
        {
            if (State.FindEvaluation(id) is { Status: EvaluationStatus.Pending } evaluation)
                _broker.Enqueue(evaluation, now);
            else
                _broker.Remove(id);
        }

        foreach (var followUp in FollowUps.NotNeeded(State, changes))
            Cancel(followUp, "its allocations were already replaced or stopped");
        foreach (var woken in _blocked.Apply(State, changes))
            Unblock(woken.Evaluation.Id, woken.Reason);
    }

    private void BeginAnew(DateTimeOffset now)
    {
        (_broker, _blocked) = (new EvaluationBroker(Limits), new BlockedEvaluations(State.Index));
        Compare(now);
    }

    private void Compare(DateTimeOffset now)
    {
        _compared = now;
        foreach (var evaluation in State.Evaluations)
        {
            if (evaluation.Status == EvaluationStatus.Pending && !_broker.Contains(evaluation.Id))
                _broker.Enqueue(evaluation, now);
            else if (evaluation.Status == EvaluationStatus.Blocked && !_blocked.Contains(evaluation.Id) && _blocked.Block(State, evaluation))
                Unblock(evaluation.Id, "resources may be available now");
        }
    }

    private void GiveTurns(DateTimeOffset now)
    {
        if (!IsCurrent)
            return;

        foreach (var exhausted in _broker.Tick(now))
            Fail(exhausted, now);
        while (!State.SchedulerConfiguration.PauseEvaluations && _turns < Term.Options.EvaluationParallelism && _broker.Dequeue(now) is { } evaluation)
        {
            _turns++;
            var id = evaluation.Id;
            var turn = new ProcessEvaluation(ContextNow($"turn-{Term.Number}", TurnWithin) with { Traceparent = evaluation.Traceparent }, id, Term.Number, State.Index);
            Send(turn, reply => reply is CommandRefused { Kind: RefusalKind.Timeout } ? new Unanswered(turn) : new TurnOver(id, reply));
        }

        foreach (var superseded in _broker.TakeSuperseded().Concat(_blocked.TakeSuperseded()))
            Cancel(superseded, IsJobStopped(superseded) ? "the job was stopped" : "a later evaluation of the job replaced it");

        if (_broker.NextDeadline - now < 2 * TickInterval && !Timers.IsTimerActive("deadline"))
            Timers.StartSingleTimer("deadline", DeadlineNear.Instance, DeadlineInterval);
    }

    private bool IsJobStopped(EvaluationId id) => State.FindEvaluation(id) is { } evaluation && State.FindJob(evaluation.JobId) is not { Job.Stop: not true };

    private void EndTurn(TurnOver over, DateTimeOffset now)
    {
        if (over.Reply is EvaluationFinished { Status: not EvaluationStatus.Pending })
        {
            _broker.Acknowledge(over.Id);
            return;
        }

        var problem = over.Reply is EvaluationFinished finished ? finished.Problem : (over.Reply as CommandRefused)?.Message;
        Log.Info("Retrying evaluation {EvaluationId}: {Problem}", over.Id, problem);
        if (_broker.Refuse(over.Id, now) is { } exhausted)
            Fail(exhausted, now);
    }

    private void Fail(Evaluation evaluation, DateTimeOffset now)
    {
        var followUp = new Evaluation
        {
            Id = new EvaluationId(Guid.NewGuid()),
            JobId = evaluation.JobId,
            Type = evaluation.Type,
            Priority = evaluation.Priority,
            TriggeredBy = EvaluationTriggers.FailedFollowUp,
            PreviousEvaluation = evaluation.Id,
            JobModifyIndex = evaluation.JobModifyIndex,
            WaitUntil = now + EvaluationBroker.FollowUpDelay(evaluation.Id),
            CreateTime = now,
            ModifyTime = now,
        };
        Send(new FailEvaluation(ContextNow("fail", CommandWithin), evaluation.Id, $"no plan could be committed in {Limits.Deliveries} attempts", followUp), "failed");
    }

    private void Cancel(EvaluationId id, string reason) => Send(new CancelEvaluation(ContextNow("cancel", CommandWithin), id, reason), "cancelled");

    private void Unblock(EvaluationId id, string reason) => Send(new UnblockEvaluation(ContextNow("unblock", CommandWithin), id, reason), "unblocked");

    /// <summary>
    /// Carries out a command on this server when the evaluation's actor does not answer. Its shard may be between two servers, for good if messages
    /// about that got lost, and the evaluation would be pending until the servers restart. Should both work, the log accepts only one of them.
    /// </summary>
    private void StandIn(IEvaluationCommand command)
    {
        var id = command.EvaluationId;
        IEvaluationCommand again = command switch
        {
            ProcessEvaluation turn => turn with { Context = ContextNow($"turn-{Term.Number}", TurnWithin) with { Traceparent = turn.Context.Traceparent } },
            CancelEvaluation cancel => cancel with { Context = ContextNow("cancel", CommandWithin) },
            UnblockEvaluation unblock => unblock with { Context = ContextNow("unblock", CommandWithin) },
            FailEvaluation fail => fail with { Context = ContextNow("fail", CommandWithin) },
            _ => throw new InvalidOperationException($"the broker sends no {command.GetType().Name}"),
        };
        Log.Warning("The actor of evaluation {EvaluationId} does not respond. The leader executes {Command} itself", id, command.GetType().Name);
        var actor = Context.ActorOf(EvaluationActor.Props($"{id}", new EntityContext(Term.Log, Term.Time, RandomIds.Next), Context.Parent));
        actor.Ask<ICommandReply>(again, again.Context.Deadline - Now).PipeTo(
            Self,
            success: reply => new TurnOver(id, reply) { IsTurn = command is ProcessEvaluation },
            failure: e => new TurnOver(id, new CommandRefused(RefusalKind.Timeout, e.Message)) { IsTurn = command is ProcessEvaluation });
        actor.Tell(EntityStop.Instance);
    }

    /// <summary>What doesn't get there is sent again when the queues are compared with the state.</summary>
    private void Send(IEvaluationCommand command, string what)
    {
        var (log, self) = (Log, Self);
        Term.Commands.SendAsync(command, CancellationToken.None).ContinueWith(
            sent =>
            {
                if (sent is { IsCompletedSuccessfully: true, Result: CommandRefused { Kind: RefusalKind.Timeout } })
                    self.Tell(new Unanswered(command));
                else if (sent.IsFaulted || (sent.IsCompletedSuccessfully && sent.Result is CommandRefused { Kind: not (RefusalKind.Conflict or RefusalKind.NotFound) }))
                    log.Warning("Evaluation {EvaluationId} could not be {Action}: {Problem}", command.EvaluationId, what, sent.Exception?.InnerException?.Message ?? ((CommandRefused)sent.Result).Message);
            },
            TaskScheduler.Default);
    }

    private CommandContext ContextNow(string what, TimeSpan within) => ContextFor($"{Term.Options.Name}-{what}-{State.Index}-{++_sent}", within);

    private sealed record Tick : INoSerializationVerificationNeeded
    {
        public static Tick Instance { get; } = new();
    }

    private sealed record DeadlineNear : INoSerializationVerificationNeeded
    {
        public static DeadlineNear Instance { get; } = new();
    }

    private sealed record TurnOver(EvaluationId Id, ICommandReply Reply) : INoSerializationVerificationNeeded
    {
        /// <summary>False: it is the answer to another command.</summary>
        public bool IsTurn { get; init; } = true;
    }

    private sealed record Unanswered(IEvaluationCommand Command) : INoSerializationVerificationNeeded;
}
