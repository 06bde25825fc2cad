using System.Diagnostics;
using Actors.Contracts;
using Actors.State;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;

namespace Actors.Server.Entities;

/// <summary>
/// The shell around the pure decisions of one aggregate: receive, decide on the replica, persist, answer. It holds no state of its own but
/// the index of its last event: the replica at or after that index has everything else, so the two can't disagree.
/// </summary>
/// <typeparam name="TCommand">The aggregate's commands.</typeparam>
internal abstract class EntityActor<TCommand> : UntypedPersistentActor where TCommand : class, IRegionCommand
{
    /// <summary>How many commands may wait for their turn, before more are refused.</summary>
    private const int MaxWaiting = 1000;

    private static readonly TimeSpan ReplicaWithin = TimeSpan.FromSeconds(10);

    private Activity? _handling;
    private Pending? _pending;
    private int _stashed;
    private TCommand? _confirmed;
    private CommandRefused? _unrecovered;

    /// <param name="persistenceId">Its name in the log.</param>
    /// <param name="entity">What every entity shares.</param>
    protected EntityActor(string persistenceId, EntityContext entity)
    {
        PersistenceId = persistenceId;
        Entity = entity;
    }

    public override string PersistenceId { get; }

    /// <summary>What every entity shares.</summary>
    protected EntityContext Entity { get; }

    /// <summary>The index of its last event; 0 before the first.</summary>
    protected ulong LastIndex { get; private set; }

    /// <summary>The log of this entity.</summary>
    protected new ILoggingAdapter Log { get; } = Context.GetLogger();

    /// <summary>The trace context of the command that is being handled; null when it is not traced.</summary>
    protected string? Trace => _handling?.Id;

    /// <summary>What a decision about a command may know beside the state.</summary>
    protected DecisionContext DecidingOn(TCommand command) => new(Entity.Now, Entity.NewId, command.Context.Traceparent) { Supports = Entity.Log.Supports };

    /// <summary>Its turn: the state is at or after the entity's last event. Ends in <see cref="Answer"/> or <see cref="Commit"/>, at once or, after <see cref="Hold"/>, later.</summary>
    protected abstract void Handle(RegionState state, TCommand command, IActorRef sender);

    /// <summary>Handles the result that the entity waits for after <see cref="Hold"/>.</summary>
    protected virtual void OnMessage(object message) => Unhandled(message);

    /// <summary>A write was refused or failed, and its command answered.</summary>
    protected virtual void OnRefused(TCommand command, CommandRefused refusal)
    {
    }

    /// <summary>What a refused or failed write is answered with.</summary>
    protected virtual ICommandReply AnswerRefused(TCommand command, CommandRefused refusal) => refusal;

    protected override void OnRecover(object message)
    {
        // A snapshot offer carries the entity's state as the replica has it: nothing to keep. There is nothing to replay after it.
        if (message is SnapshotOffer { Snapshot: RegionLog.RecoveryRefused refused })
            _unrecovered = new CommandRefused(refused.Kind, refused.Message);
        else if (message is RecoveryCompleted)
            LastIndex = Math.Max(LastIndex, Entity.Replica.State.PositionOf(PersistenceId).Index);
    }

    /// <summary>The state in which the entity is ready for a command.</summary>
    protected override void OnCommand(object message)
    {
        if (message is TCommand command)
            Take(command);
        else if (message is EntityStop)
            Context.Stop(Self);
        else
            Unhandled(message);
    }

    /// <summary>The state in which a command waits for the replica or the scheduler. Later commands and a stop keep their order behind it.</summary>
    private void Waiting(object message)
    {
        switch (message)
        {
            case TCommand when _stashed >= MaxWaiting:
                Sender.Tell(OverloadedConfigurator.Refusal);
                break;
            case TCommand or EntityStop:
                _stashed++;
                Stash.Stash();
                break;
            case Confirmed confirmed:
                Release();
                _confirmed = confirmed.Command;
                Take(confirmed.Command);
                _confirmed = null;
                break;
            case Unconfirmed unconfirmed:
                Release();
                Answer(unconfirmed.Command, Sender, new CommandRefused(RefusalKind.Unavailable, unconfirmed.Problem));
                break;
            case ReplicaReached:
                Release();
                break;
            case ReplicaLate late:
                Log.Warning("{PersistenceId}: the replica did not reach index {Index} in time: {Problem}", PersistenceId, late.Index, late.Cause.Message);
                Context.Stop(Self);
                break;
            default:
                OnMessage(message);
                break;
        }
    }

    /// <summary>The state in which the parent gets all commands back, for the next incarnation.</summary>
    private void Passivating(object message)
    {
        if (message is TCommand)
            Context.Parent.Forward(message);
        else
            OnCommand(message);
    }

    /// <summary>Later commands wait until <see cref="Release"/>.</summary>
    protected void Hold() => Become(Waiting);

    protected void Release()
    {
        Become(OnCommand);
        _stashed = 0;
        Stash.UnstashAll();
    }

    /// <summary>Ends this actor. What comes meanwhile waits, and is the next one's.</summary>
    protected virtual void Leave() => Context.Parent.Tell(new Passivate(EntityStop.Instance));

    /// <summary>Carries a decision out: writes its events and answers when they are in the log; without events, answers when the state is known to be current.</summary>
    protected void Carry(RegionState state, TCommand command, IActorRef sender, Decision decision)
    {
        if (decision.Events.Count > 0)
            Commit(command, sender, decision.Events, decision.Reply);
        else if (ReferenceEquals(command, _confirmed) || !NeedsCurrentState(command) || ConfirmOrRepeat(state, command, sender))
            Answer(command, sender, decision.Reply(state.Index));
    }

    /// <summary>
    /// Whether an answer without events must come from the current state. The log refuses the events of an entity that was paused or cut off while another took its place,
    /// but nothing else keeps it from saying "stopped already" of a job that runs again.
    /// </summary>
    protected virtual bool NeedsCurrentState(TCommand command) => true;

    /// <summary>Answers without an event.</summary>
    protected void Answer(TCommand command, IActorRef sender, ICommandReply reply)
    {
        Traced.Answered(command, reply, TimeSpan.Zero);
        EndTrace(reply);
        sender.Tell(reply);
    }

    /// <summary>Writes events, all or none, and answers when they are in the log: never before.</summary>
    /// <param name="command">The command that they come of.</param>
    /// <param name="sender">Who gets the answer.</param>
    /// <param name="events">At least one.</param>
    /// <param name="reply">Makes the answer from the index of the last event.</param>
    protected void Commit(TCommand command, IActorRef sender, IReadOnlyList<IRegionEvent> events, Func<ulong, ICommandReply> reply)
    {
        _pending = new Pending(command, sender, reply, Traced.Begin("write log", Trace), Stopwatch.GetTimestamp(), events.Count);
        PersistAll(events, _ => OnPersisted());
    }

    /// <summary>Whether a command is decided anew when the region has changed before its events came into the log. Else it is refused.</summary>
    protected virtual bool CanDecideAgain(TCommand command) => true;

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        if (TryDecideAgain(cause))
            return;

        // Unless they contradicted the log, the events may have been stored.
        var refusal = RefusalOf(cause);
        RefusePending(refusal.Kind == RefusalKind.Conflict ? refusal : refusal with { Kind = RefusalKind.Timeout });
    }

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr)
    {
        if (TryDecideAgain(cause))
            return;
        RefusePending(RefusalOf(cause));

        // Its count of its events is ahead of the log's now: it starts anew with the next command.
        Context.Stop(Self);
    }

    /// <returns>True: the state is current. False: the command comes again when the replica is.</returns>
    private bool ConfirmOrRepeat(RegionState state, TCommand command, IActorRef sender)
    {
        var current = ReadCurrentAsync();
        if (current.IsCompletedSuccessfully && current.Result.Index == state.Index)
            return true;

        // Hold later commands, so that a resent command cannot undo the caller's next one.
        Hold();
        current.PipeTo(
            Self,
            sender,
            _ => new Confirmed(command),
            cause => new Unconfirmed(command, cause is RegionUnavailableException ? cause.Message : "this server cannot find out whether its state is current"));
        return false;
    }

    private async Task<RegionState> ReadCurrentAsync()
    {
        using var timeout = new CancellationTokenSource(ReplicaWithin, Entity.Time);
        return await Entity.Replica.ReadAcknowledgedAsync(timeout.Token).ConfigureAwait(false);
    }

    private void Take(TCommand command)
    {
        if (command.Context.Deadline <= Entity.Time.GetUtcNow())
        {
            Traced.Expired(command);
            return;
        }

        if (_unrecovered is { } refusal)
        {
            Answer(command, Sender, AnswerRefused(command, refusal));
            Leave();
            return;
        }

        var needed = Math.Max(LastIndex, command.Context.SeenIndex);
        var state = Entity.Replica.State;
        if (state.Index < needed)
            StashUntil(needed);
        else if (LastIndex > 0 && (state.PositionOf(PersistenceId).Index == 0 || LastIndex < state.RestoredIndex))
            BeginAnew(command);
        else
            Begin(state, command);
    }

    private void Begin(RegionState state, TCommand command)
    {
        // A turn that waited for the replica comes a second time.
        _handling?.Dispose();
        _handling = Traced.Begin(command.GetType().Name, command.Context.Traceparent);
        Handle(state, command, Sender);
    }

    private void EndTrace(ICommandReply reply)
    {
        if (reply is CommandRefused refused)
            _handling?.SetStatus(ActivityStatusCode.Error, refused.Message);
        _handling?.Dispose();
        _handling = null;
    }

    /// <summary>The region has forgotten the entity, or was restored, and counts its events anew; this actor counts on from where it was. The next one, which is given the command as soon as this one has ended, begins as the region does.</summary>
    private void BeginAnew(TCommand command) => PassOn(command, Sender, 0);

    /// <summary>Ends this actor, and gives a command to the next one when the replica has reached an index.</summary>
    private void PassOn(TCommand command, IActorRef sender, ulong index)
    {
        Become(Passivating);
        AfterAsync(command, index, Self.WatchAsync()).PipeTo(Context.Parent, sender);
        Leave();
    }

    private async Task<TCommand> AfterAsync(TCommand command, ulong index, Task ended)
    {
        try
        {
            await Task.WhenAll(ended, WaitAsync(index)).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or RegionUnavailableException)
        {
            // The next one waits for what it needs, or refuses.
        }

        return command;
    }

    /// <summary>Others have changed the region between the decision and the log, such as its last allocation that ended after a job was purged.</summary>
    private bool TryDecideAgain(Exception cause)
    {
        if (_pending is not { } pending || cause is not RegionLog.RegionLogException { DecideAfter: > 0 and var index } || !CanDecideAgain(pending.Command))
            return false;

        _pending = null;
        pending.Activity?.SetStatus(ActivityStatusCode.Error, cause.Message);
        pending.Activity?.Dispose();
        _handling?.Dispose();
        _handling = null;
        PassOn(pending.Command, pending.Sender, index);
        return true;
    }

    /// <summary>The current command comes again when the replica has reached an index.</summary>
    protected void StashUntil(ulong index)
    {
        Stash.Stash();
        Hold();
        WaitAsync(index).PipeTo(Self, failure: e => new ReplicaLate(index, e));
    }

    private async Task<ReplicaReached> WaitAsync(ulong index)
    {
        using var timeout = new CancellationTokenSource(ReplicaWithin, Entity.Time);
        await Entity.Replica.WaitForIndexAsync(index, timeout.Token).ConfigureAwait(false);
        return ReplicaReached.Instance;
    }

    private void OnPersisted()
    {
        if (_pending is not { } pending || --pending.Left > 0)
            return;

        _pending = null;
        LastIndex = Entity.Log.IndexOf(PersistenceId, LastSequenceNr);
        var reply = pending.Reply(LastIndex);
        Traced.Answered(pending.Command, reply, Stopwatch.GetElapsedTime(pending.Begun));
        pending.Activity?.Dispose();
        EndTrace(reply);
        pending.Sender.Tell(reply);
    }

    private void RefusePending(CommandRefused refusal)
    {
        if (_pending is not { } pending)
            return;

        _pending = null;
        var reply = AnswerRefused(pending.Command, refusal);
        Traced.Answered(pending.Command, refusal, Stopwatch.GetElapsedTime(pending.Begun));
        pending.Activity?.SetStatus(ActivityStatusCode.Error, refusal.Message);
        pending.Activity?.Dispose();
        EndTrace(refusal);
        pending.Sender.Tell(reply);
        OnRefused(pending.Command, refusal);
    }

    private static CommandRefused RefusalOf(Exception cause) => cause switch
    {
        RegionLog.RegionLogException refused => new CommandRefused(refused.Kind, refused.Message),
        _ => new CommandRefused(RefusalKind.Unavailable, $"cannot write to the region's log: {cause.Message}"),
    };

    private sealed record ReplicaReached : INoSerializationVerificationNeeded
    {
        public static ReplicaReached Instance { get; } = new();
    }

    private sealed record ReplicaLate(ulong Index, Exception Cause) : INoSerializationVerificationNeeded;

    /// <summary>The replica has all that was acknowledged when the command came.</summary>
    private sealed record Confirmed(TCommand Command) : INoSerializationVerificationNeeded;

    private sealed record Unconfirmed(TCommand Command, string Problem) : INoSerializationVerificationNeeded;

    private sealed class Pending(TCommand command, IActorRef sender, Func<ulong, ICommandReply> reply, Activity? activity, long begun, int left)
    {
        public TCommand Command { get; } = command;

        public IActorRef Sender { get; } = sender;

        public Func<ulong, ICommandReply> Reply { get; } = reply;

        public Activity? Activity { get; } = activity;

        public long Begun { get; } = begun;

        public int Left { get; set; } = left;
    }
}
