using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Scheduling;
using Actors.Server.Leader;
using Actors.Server.Tests.Hosting;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace Actors.Server.Tests.Leader;

/// <summary>The broker sends <see cref="ProcessEvaluation"/> to the pending evaluations of its replica, and follows up on the replies.</summary>
public sealed class EvaluationBrokerActorSpecs : RegionKit
{
    private readonly TestProbe _shards;
    private readonly TestProbe _parent;
    private readonly LeaderTerm _term;
    private readonly EvaluationId _web;

    public EvaluationBrokerActorSpecs()
    {
        _shards = CreateTestProbe();
        _parent = CreateTestProbe();
        _term = FirstTerm(_shards.Ref, parallelism: 1);
        GivenNode();
        _web = GivenJob(Samples.Service("web"));
    }

    [Fact]
    public async Task The_next_turn_begins_when_the_one_in_flight_is_over()
    {
        var broker = await StartAsync();
        await ExpectTurnAsync(_web);

        var api = GivenJob(Samples.Service("api"));
        await SettleAsync(broker);
        Assert.False(_shards.HasMessages);

        _shards.Reply(new EvaluationFinished(_web, EvaluationStatus.Complete, Stored.Index));
        await ExpectTurnAsync(api);
    }

    [Fact]
    public async Task An_evaluation_for_which_the_queue_has_room_is_unblocked()
    {
        var broker = await StartAsync();
        await ExpectTurnAsync(_web);
        var waiting = new EvaluationId(Guid.NewGuid());

        broker.Tell(new WakeEvaluation(waiting));

        await _shards.ExpectMsgAsync<UnblockEvaluation>(unblock => unblock.EvaluationId == waiting);
    }

    [Fact]
    public async Task A_turn_without_a_plan_is_repeated_after_a_delay_and_the_third_one_fails_the_evaluation()
    {
        var broker = await StartAsync();
        foreach (var delay in (TimeSpan[])[TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20)])
        {
            await ExpectTurnAsync(_web);
            await EndTurnWithoutPlanAsync(broker);
            Assert.False(_shards.HasMessages);
            Advance(delay);
        }

        await ExpectTurnAsync(_web);
        await EndTurnWithoutPlanAsync(broker);

        await _shards.ExpectMsgAsync<FailEvaluation>(fail => fail.FollowUp!.PreviousEvaluation == _web);
    }

    [Fact]
    public async Task A_reply_that_comes_after_a_leader_change_begins_no_further_turn()
    {
        var broker = await StartAsync();
        await ExpectTurnAsync(_web);
        GivenJob(Samples.Service("api"));

        GivenTerm(2);
        await EndTurnWithoutPlanAsync(broker);
        Advance(TimeSpan.FromSeconds(1));

        await SettleAsync(broker);
        Assert.False(_shards.HasMessages);
    }

    [Fact]
    public async Task A_broker_that_restarts_finds_its_evaluations_in_the_replica()
    {
        var restarting = new OneForOneStrategy(_ => Directive.Restart);
        var broker = await _parent.ChildActorOfAsync(Props.Create(() => new EvaluationBrokerActor(_term)), restarting);
        await ExpectTurnAsync(_web);

        broker.Tell(Kill.Instance);

        await ExpectTurnAsync(_web);
    }

    [Fact]
    public async Task An_evaluation_whose_shard_is_out_of_reach_is_placed_by_a_child_of_the_broker()
    {
        var scheduler = Sys.ActorOf(Props.Create(() => new SchedulerActor(_term, ActorRefs.Nobody)));
        var broker = await StartAsync();
        await ExpectTurnAsync(_web);
        await SettleAsync(broker);

        Advance(TimeSpan.FromSeconds(30));
        await RecoverAsync();
        await _parent.ExpectMsgAsync<PlaceRequest>();
        _parent.Forward(scheduler);
        await CommitAsync();

        Assert.Equal(EvaluationStatus.Complete, Stored.FindEvaluation(_web)!.Status);
        Assert.Single(Stored.AllocationsOfEvaluation(_web));
    }

    [Fact]
    public async Task A_child_that_cancels_an_evaluation_in_place_of_its_shard_stops_afterwards()
    {
        var broker = await StartAsync();
        await ExpectTurnAsync(_web);
        var superseded = GivenJob(Samples.Service("web", count: 2));
        GivenJob(Samples.Service("web", count: 3));
        await _shards.ExpectMsgAsync<CancelEvaluation>(cancel => cancel.EvaluationId == superseded);
        await SettleAsync(broker);

        Advance(TimeSpan.FromSeconds(10));
        await RecoverAsync();
        var child = await WatchAsync(await Sys.ActorSelection(broker.Path / "*").ResolveOne(RemainingOrDefault));
        await CommitAsync();

        Assert.Equal(EvaluationStatus.Cancelled, Stored.FindEvaluation(superseded)!.Status);
        await ExpectTerminatedAsync(child);
    }

    private Task<IActorRef> StartAsync() => _parent.ChildActorOfAsync(Props.Create(() => new EvaluationBrokerActor(_term)));

    private async Task ExpectTurnAsync(EvaluationId id) => await _shards.ExpectMsgAsync<ProcessEvaluation>(turn => turn.EvaluationId == id && turn.Term == 1);

    // The reply reaches the broker through a task, so only its log tells when it has arrived.
    private async Task EndTurnWithoutPlanAsync(IActorRef broker)
    {
        await EventFilter.Info(contains: "no room").ExpectOneAsync(() =>
        {
            _shards.Reply(new EvaluationFinished(_web, EvaluationStatus.Pending, Stored.Index, "no room"));
            return Task.CompletedTask;
        });
        await SettleAsync(broker);
    }
}
