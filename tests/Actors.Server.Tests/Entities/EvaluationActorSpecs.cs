using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Scheduling;
using Actors.Server.Entities;
using Actors.Server.Evaluations;
using Actors.Server.Leader;
using Actors.Server.RegionLog;
using Actors.Server.Tests.Hosting;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.TestKit;
using Xunit;

namespace Actors.Server.Tests.Entities;

/// <summary>In its turn an evaluation asks the leader for room, commits the plan, replies and passivates.</summary>
public sealed class EvaluationActorSpecs : RegionKit
{
    private readonly TestProbe _shard;
    private readonly TestProbe _leader;
    private readonly IActorRef _scheduler;
    private readonly EvaluationId _id;

    public EvaluationActorSpecs()
    {
        _shard = CreateTestProbe();
        _leader = CreateTestProbe();
        GivenNode();
        _id = GivenJob(Samples.Service("web"));
        var term = FirstTerm(ActorRefs.Nobody);
        _scheduler = Sys.ActorOf(Props.Create(() => new SchedulerActor(term, ActorRefs.Nobody)));
    }

    [Fact]
    public async Task A_turn_that_is_repeated_while_the_scheduler_works_places_nothing_twice()
    {
        var evaluation = await BeginTurnAsync();
        Caller.Send(evaluation, NewTurn());

        await PlaceAsync();
        await CommitAsync();

        await ExpectFinishedAsync(EvaluationStatus.Complete);
        await ExpectFinishedAsync(EvaluationStatus.Complete);
        await _shard.ExpectMsgAsync<Passivate>();
        Assert.Single(Stored.AllocationsOfEvaluation(_id));
        Assert.False(_leader.HasMessages);
    }

    [Fact]
    public async Task A_silent_scheduler_is_asked_again_and_its_late_reply_is_ignored()
    {
        await BeginTurnAsync();
        var request = await _leader.ExpectMsgAsync<PlaceRequest>();
        var firstAsker = _leader.LastSender;

        Advance(TimeSpan.FromSeconds(10));
        await _leader.ExpectMsgAsync<PlaceRequest>();
        _scheduler.Tell(request, firstAsker);
        await LogWriter.ExpectNoMsgAsync(Moment);

        _leader.Forward(_scheduler);
        await CommitAsync();
        await ExpectFinishedAsync(EvaluationStatus.Complete);
    }

    [Fact]
    public async Task After_five_refusals_the_evaluation_releases_its_room_and_stays_pending()
    {
        await BeginTurnAsync();

        for (var attempt = 0; attempt < 5; attempt++)
        {
            await _leader.ExpectMsgAsync<PlaceRequest>();
            _leader.Reply(new CommandRefused(RefusalKind.Unavailable, "no scheduler"));
        }

        await _leader.ExpectMsgAsync(new ReleaseReservation(_id));
        await ExpectFinishedAsync(EvaluationStatus.Pending);
        await _shard.ExpectMsgAsync<Passivate>();
    }

    [Fact]
    public async Task A_plan_that_the_next_leader_rejects_releases_its_room_and_stays_pending()
    {
        var evaluation = await BeginTurnAsync();
        await PlaceAsync();

        var append = await LogWriter.ExpectMsgAsync<AppendRequest>(append => append.Events[0].Term == 1);
        GivenTerm(2);
        Answer(LogAnswer.Reject(append.Id, RefusalKind.Conflict, "the plan is of term 1") with { Index = Stored.Index });

        await ExpectFinishedAsync(EvaluationStatus.Pending);
        await _leader.ExpectMsgAsync(new ReleaseReservation(_id));
        await ExpectTerminatedAsync(evaluation);
    }

    [Fact]
    public async Task A_stop_that_arrives_while_the_scheduler_works_lets_the_turn_finish()
    {
        var evaluation = await BeginTurnAsync();
        evaluation.Tell(EntityStop.Instance);
        await _leader.ExpectMsgAsync<PlaceRequest>();
        await SettleAsync(evaluation);

        _leader.Forward(_scheduler);
        await CommitAsync();

        await ExpectFinishedAsync(EvaluationStatus.Complete);
        await ExpectTerminatedAsync(evaluation);
    }

    private ProcessEvaluation NewTurn() => new(NewRequest(), _id, Term: 1, Stored.Index);

    private async Task<IActorRef> BeginTurnAsync()
    {
        var evaluation = await WatchAsync(await _shard.ChildActorOfAsync(EvaluationActor.Props($"{_id}", Entity, _leader.Ref)));
        Caller.Send(evaluation, NewTurn());
        await RecoverAsync();
        return evaluation;
    }

    private async Task PlaceAsync()
    {
        await _leader.ExpectMsgAsync<PlaceRequest>();
        _leader.Forward(_scheduler);
    }

    private async Task ExpectFinishedAsync(EvaluationStatus status) => Assert.Equal(status, (await Caller.ExpectMsgAsync<EvaluationFinished>()).Status);
}
