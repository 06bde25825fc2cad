using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Server.Leader;
using Actors.Server.Tests.Hosting;
using Akka.Actor;
using Akka.TestKit;
using Xunit;

namespace Actors.Server.Tests.Leader;

/// <summary>The scheduler answers a <see cref="PlaceRequest"/> when its replica has the request's state, and reserves the room that it gives.</summary>
public sealed class SchedulerActorSpecs : RegionKit
{
    private readonly IActorRef _scheduler;
    private readonly TestProbe _broker;

    public SchedulerActorSpecs()
    {
        GivenNode(cpu: 1000);
        var term = FirstTerm(ActorRefs.Nobody);
        _broker = CreateTestProbe();
        _scheduler = Sys.ActorOf(Props.Create(() => new SchedulerActor(term, _broker.Ref)));
    }

    [Fact]
    public async Task Room_is_reserved_for_one_evaluation_until_it_is_released()
    {
        var web = await GivenRequestAsync("web");
        var api = await GivenRequestAsync("api");

        Assert.True(await IsPlacedAsync(web));
        Assert.False(await IsPlacedAsync(api));

        _scheduler.Tell(new ReleaseReservation(web.EvaluationId));
        Assert.True(await IsPlacedAsync(api));
    }

    [Fact]
    public async Task A_repeated_request_replaces_its_own_reservation()
    {
        var web = await GivenRequestAsync("web");

        Assert.True(await IsPlacedAsync(web));
        Assert.True(await IsPlacedAsync(web));
    }

    [Fact]
    public async Task The_reservation_of_an_evaluation_that_has_died_ends_at_its_deadline()
    {
        var web = await GivenRequestAsync("web");
        Assert.True(await IsPlacedAsync(web));

        Advance(TimeSpan.FromSeconds(31));

        Assert.True(await IsPlacedAsync(await GivenRequestAsync("api")));
    }

    [Fact]
    public async Task A_request_that_is_ahead_of_the_replica_waits_for_it()
    {
        await SendEarlyRequestAsync();

        Replicate();

        await Caller.ExpectMsgAsync<PlaceResult>(result => result.Placed.Count == 1);
    }

    [Fact]
    public async Task A_request_waits_five_seconds_at_most()
    {
        await SendEarlyRequestAsync();

        Advance(TimeSpan.FromSeconds(4));
        await SettleAsync(_scheduler);
        Assert.False(Caller.HasMessages);

        Advance(TimeSpan.FromSeconds(1));
        await Caller.ExpectMsgAsync<CommandRefused>(refused => refused.Kind == RefusalKind.Unavailable);
    }

    [Fact]
    public async Task A_waiting_request_is_refused_when_another_server_becomes_the_leader()
    {
        await SendEarlyRequestAsync();

        GivenTerm(2);

        await Caller.ExpectMsgAsync<CommandRefused>(refused => refused.Kind == RefusalKind.Unavailable);
    }

    [Fact]
    public async Task A_waiting_batch_job_is_woken_when_room_is_released_and_again_if_that_message_is_lost()
    {
        var web = await GivenRequestAsync("web");
        Assert.True(await IsPlacedAsync(web));
        var service = Samples.Service("report", cpu: 600);
        var waiting = GivenJob(service with { Type = JobTypes.Batch, Update = null, TaskGroups = service.TaskGroups.Map(group => group with { Update = null, Migrate = null }) });
        Given([new EvaluationStatusChanged(waiting, EvaluationStatus.Blocked, "", FollowUp: null, Time.GetUtcNow())]);
        await SettleAsync(_scheduler);
        Assert.False(_broker.HasMessages);

        _scheduler.Tell(new ReleaseReservation(web.EvaluationId));
        await _broker.ExpectMsgAsync(new WakeEvaluation(waiting));

        Advance(TimeSpan.FromSeconds(31));
        await _broker.ExpectMsgAsync(new WakeEvaluation(waiting));
    }

    /// <summary>Stores a job that takes more than half of the node.</summary>
    private PlaceRequest StoreRequest(string job)
    {
        var evaluation = StoreJob(Samples.Service(job, cpu: 600));
        var group = new GroupPlacement("group", [new PlacementSlot(NameIndex: 0)]);
        return new PlaceRequest(evaluation, Samples.Id(job), JobVersion: 0, Stored.Index, [group], Stopping: [], AllAtOnce: false, Time.GetUtcNow().AddSeconds(30));
    }

    private async Task<PlaceRequest> GivenRequestAsync(string job)
    {
        await SettleAsync(_scheduler);
        var request = StoreRequest(job);
        Replicate();
        return request;
    }

    private async Task SendEarlyRequestAsync()
    {
        await SettleAsync(_scheduler);
        Caller.Send(_scheduler, StoreRequest("web"));
        await SettleAsync(_scheduler);
        Assert.False(Caller.HasMessages);
    }

    private async Task<bool> IsPlacedAsync(PlaceRequest request)
    {
        Caller.Send(_scheduler, request);
        return (await Caller.ExpectMsgAsync<PlaceResult>()).Placed.Count == 1;
    }
}
