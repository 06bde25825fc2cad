using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Deployments;
using Actors.Server.Hosting;
using Akka.Actor;
using Akka.Event;

namespace Actors.Server.Leader;

/// <summary>An allocation wants to restart because of something that has changed for its whole group. Answered with <see cref="RestartTurnAnswer"/>.</summary>
internal sealed record TakeRestartTurn(AllocationId Allocation, bool MayBeReplaced = false) : IServerMessage;

/// <param name="WaitsFor">What has to happen first; "": the turn is taken.</param>
internal sealed record RestartTurnAnswer(string WaitsFor) : IServerMessage;

/// <summary>Gives the allocations of a group their turns to restart. The turn of a service is stored first, so that drains and deployments count it.</summary>
internal sealed class RestartTurnKeeper(LeaderTerm term) : LeaderWorker(term)
{
    /// <summary>Longer than any allocation may take to restart.</summary>
    private static readonly TimeSpan KeepFor = TimeSpan.FromHours(1);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<AllocationId, InstanceRun> _runs = [];

    protected override void Handle(object message)
    {
        switch (message)
        {
            case TakeRestartTurn take:
                TakeTurn(take, Sender);
                break;
            case TurnReserved reserved:
                Answer(reserved);
                break;
            case CommandRefused refused:
                Log.Warning("Cannot replace an allocation whose variable has changed: {Problem}", refused.Message);
                break;
            case ICommandReply:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void TakeTurn(TakeRestartTurn take, IActorRef asker)
    {
        if (State.FindAllocation(take.Allocation) is not { } allocation)
        {
            asker.Tell(new RestartTurnAnswer(""));
            return;
        }

        var now = Now;
        foreach (var expired in _runs.Where(run => now - run.Value.StableSince > KeepFor).ToList())
            _runs.Remove(expired.Key);
        foreach (var instance in RestartTurns.InstancesOf(State, allocation).Append(allocation))
            _runs[instance.Id] = InstanceRun.Observe(_runs.GetValueOrDefault(instance.Id), instance, now);

        var context = ContextFor($"restart-{allocation.Id}-{State.Index}", CommandTimeout);
        var decision = new RestartTurns(State, _runs, context, now).Decide(allocation, take.MayBeReplaced);
        var before = _runs[allocation.Id];
        if (decision.Blocker is null) _runs[allocation.Id] = before with { HasTurn = true, StableSince = now };

        // COMPAT(0.5): its servers cannot store a turn, so only this actor knows of it.
        if (decision.Command is ReserveRestart && Term.Log.Supports(ReserveRestart.Feature))
        {
            Send(decision.Command, reply => new TurnReserved(allocation.Id, before, asker, reply as CommandRefused));
            return;
        }

        if (decision.Command is { } command and not ReserveRestart) Send(command, reply => reply);
        asker.Tell(new RestartTurnAnswer(decision.Blocker ?? ""));
    }

    private void Answer(TurnReserved reserved)
    {
        if (reserved.Refusal is not null) _runs[reserved.Allocation] = reserved.Before;
        reserved.Asker.Tell(new RestartTurnAnswer(reserved.Refusal?.Message ?? ""));
    }

    /// <param name="Before">The allocation's run without the turn.</param>
    /// <param name="Refusal">Why the turn was not stored, or null.</param>
    private sealed record TurnReserved(AllocationId Allocation, InstanceRun Before, IActorRef Asker, CommandRefused? Refusal) : INoSerializationVerificationNeeded;
}
