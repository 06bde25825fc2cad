using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Tests.Support;
using static Actors.Scheduling.Tests.Support.BatchRegion;

namespace Actors.Scheduling.Tests.BatchQueues;

public sealed class KeptRoomSpecs
{
    private readonly Region _region = new();

    public KeptRoomSpecs() => _region.Add(Any.Node(1, memory: 1000));

    [Fact]
    public void Room_that_becomes_free_is_kept_for_a_large_job()
    {
        var small = Batch("s4", 300, priority: 10);
        _region.Submit(Batch("s1", 300, 10), Batch("s2", 300, 10), Batch("s3", 300, 10), Batch("big", 900, priority: 90), small);

        _region.Complete("s1", "s2");
        _region.Submit(Batch("newcomer", 300, priority: 10));

        Assert.Equal(["s3"], _region.Running());
        var verdict = QueueStatus.Of(_region.State, Any.IdOf(small), _region.Now)!.Blocked["app"].Verdicts.Single();
        Assert.Equal((QueueVerdicts.Kept, "job big (priority 90)"), (verdict.Check, verdict.Needed));

        _region.Complete("s3");
        Assert.Equal(["big"], _region.Running());
    }

    [Fact]
    public void A_newcomer_with_a_higher_priority_takes_the_kept_room()
    {
        _region.Submit(Batch("running", 500), Batch("big", 900), Batch("urgent", 400, priority: 80));

        Assert.Equal(["running", "urgent"], _region.Running());
    }

    [Theory]
    [InlineData(400, true)]
    [InlineData(401, false)]
    public void A_smaller_job_may_use_room_that_the_head_does_not_need(int memory, bool starts)
    {
        _region.Submit(Batch("running", 500), Batch("head", 600), Batch("small", memory));

        Assert.Equal(starts, _region.Running().Contains("small"));
        _region.Complete("running");
        Assert.Contains("head", _region.Running());
    }

    [Theory]
    [InlineData(10, 10, true)]
    [InlineData(10, 11, false)]
    [InlineData(10, null, false)]
    [InlineData(null, 1, false)]
    public void A_smaller_job_may_use_room_that_it_leaves_in_time(int? runningMinutes, int? smallMinutes, bool starts)
    {
        var running = Batch("running", 500, maxRun: runningMinutes * TimeSpan.FromMinutes(1));
        _region.Submit(running, Batch("head", 900), Batch("small", 400, maxRun: smallMinutes * TimeSpan.FromMinutes(1)));

        Assert.Equal(starts, _region.Running().Contains("small"));
    }

    [Fact]
    public void A_smaller_job_may_use_a_node_that_is_too_small_for_the_head()
    {
        _region.Submit(Batch("running", 500), Batch("head", 900), Batch("small", 400));

        _region.Add(Any.Node(2, memory: 500));
        _region.Settle();

        Assert.Equal("n2", _region.RunningBatch().Single(allocation => allocation.JobId.Id == "small").NodeName);
    }

    [Fact]
    public void A_job_that_can_never_fit_holds_nothing_up()
    {
        var elsewhere = Batch("elsewhere", 900, priority: 90) with { Datacenters = ["none"] };
        var gang = Batch("gang", 600, priority: 90, count: 2) with { AllAtOnce = true };
        _region.Submit(Batch("running", 500), Batch("huge", 1001, priority: 90), elsewhere, gang, Batch("small", 500));

        Assert.Equal(["running", "small"], _region.Running());
    }

    [Fact]
    public void A_job_that_waits_for_the_room_of_a_service_holds_nothing_up()
    {
        _region.Submit(Any.Job("web", memory: 300), Batch("running", 300), Batch("big", 900, priority: 90), Batch("small", 400));

        Assert.Equal(["running", "small"], _region.Running());
    }

    [Fact]
    public void Kept_room_does_not_delay_a_service()
    {
        var web = Any.Job("web", memory: 400) with { Priority = 1 };
        _region.Submit(Batch("running", 500), Batch("big", 900, priority: 100), web);

        Assert.Single(_region.Live(web));
    }

    [Fact]
    public void A_waiting_service_gets_free_room_before_the_queue()
    {
        var web = Any.Job("web", memory: 900) with { Priority = 1 };
        _region.Submit(Batch("a", 500), Batch("b", 500), Batch("c", 500, priority: 100), web);

        _region.Complete("a", "b");

        Assert.Single(_region.Live(web));
        Assert.Empty(_region.Running());
    }

    [Fact]
    public void The_room_of_a_failed_service_is_kept_for_its_replacement()
    {
        var web = Any.Job("web", memory: 600);
        _region.Submit(web, Batch("large", 600));

        _region.End(AllocationClientStatus.Failed, _region.Live(web));
        _region.Submit(Batch("small", 400));
        _region.ChangeLeader();
        _region.Settle();
        Assert.Equal(["small"], _region.Running());

        _region.Now += TimeSpan.FromSeconds(30);
        _region.Settle();
        Assert.Single(_region.Live(web));
    }

    [Fact]
    public void A_service_that_stays_failed_gives_its_room_up()
    {
        var group = Any.Group("app", memory: 600) with { ReschedulePolicy = new ReschedulePolicy { Attempts = 0, Unlimited = false } };
        var web = Any.Job("web") with { TaskGroups = [group] };
        _region.Submit(web, Batch("large", 600));
        _region.End(AllocationClientStatus.Failed, _region.Live(web));

        _region.Now += TimeSpan.FromMinutes(4);
        _region.Settle();

        Assert.Equal(["large"], _region.Running());
    }

    [Fact]
    public void A_job_with_many_allocations_keeps_its_place_until_all_have_started()
    {
        _region.Submit(Batch("many", 500, count: 5), Batch("later", 500));

        Assert.Equal("many many many many many later", string.Join(' ', _region.CompleteAll().Select(job => job.Id)));
    }

    [Fact]
    public void Room_is_kept_until_all_allocations_of_a_gang_fit()
    {
        var gang = Batch("gang", 300, count: 3) with { AllAtOnce = true };
        _region.Submit(Batch("a", 500), Batch("b", 500), gang, Batch("later", 300));

        _region.Complete("a");
        Assert.Equal(["b"], _region.Running());

        _region.Complete("b");
        Assert.Equal(["gang", "gang", "gang"], _region.Running());
    }

    [Fact]
    public void A_device_that_becomes_free_is_kept_for_a_job_that_needs_two()
    {
        var node = Any.Node(2);
        var gpus = new NodeDevice("nvidia", "gpu", "t4", [new DeviceInstance("0"), new DeviceInstance("1")], EquatableMap<string>.Empty);
        _region.Add(node with { Resources = node.Resources with { Devices = [gpus] } });
        _region.Submit(WithGpus("a", 1), WithGpus("b", 1), WithGpus("both", 2), WithGpus("later", 1));

        _region.Complete("a");
        _region.Submit(Batch("without", 2000));
        Assert.Equal(["b", "without"], _region.Running());

        _region.Complete("b");
        Assert.Equal(["without", "both"], _region.Running());
    }

    [Fact]
    public void A_new_device_is_kept_for_the_service_whose_device_has_failed()
    {
        var node = Any.Node(2);
        SetGpus(new DeviceInstance("0"));
        _region.Submit(WithGpus("web", 1) with { Type = JobTypes.Service }, WithGpus("queued", 1));

        SetGpus(new DeviceInstance("0", Healthy: false), new DeviceInstance("1"));
        Assert.DoesNotContain("queued", _region.Running());

        SetGpus(new DeviceInstance("0"), new DeviceInstance("1"));
        Assert.Contains("queued", _region.Running());

        void SetGpus(params DeviceInstance[] instances)
        {
            var gpus = new NodeDevice("nvidia", "gpu", "t4", [.. instances], EquatableMap<string>.Empty);
            _region.Add(node with { Resources = node.Resources with { Devices = [gpus] } });
            _region.Settle();
        }
    }

    [Fact]
    public void A_reservation_whose_evaluation_is_not_woken_is_made_again()
    {
        _region.Submit(Batch("running", 900), Batch("next", 900));
        var state = _region.State;
        var table = Nodes.NodeTable.Build(state);
        var queue = new BatchQueue(table, state, Any.Ids());
        table.Remove(_region.RunningBatch()[0].Id);

        queue.Advance(_region.Now);
        var woken = Assert.Single(queue.TakeWoken());
        queue.Advance(_region.Now);
        Assert.Empty(queue.TakeWoken());

        table.Expire(_region.Now.AddMinutes(1));
        queue.Advance(_region.Now.AddMinutes(1));
        Assert.Equal([woken], queue.TakeWoken());
    }

    private static Job WithGpus(string id, ulong count)
    {
        var job = Batch(id, 100);
        var task = job.TaskGroups[0].Tasks[0];
        var resources = task.Resources! with { Devices = [new RequestedDevice { Name = "gpu", Count = count }] };
        return job with { TaskGroups = [job.TaskGroups[0] with { Tasks = [task with { Resources = resources }] }] };
    }
}
