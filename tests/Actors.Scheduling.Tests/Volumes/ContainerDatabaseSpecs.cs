using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.Operations.Health;
using Actors.Scheduling.Tests.Support;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Volumes;

/// <summary>Each test begins with an application with canaries, whose only instance has a database in its container. A second node is empty.</summary>
public class ContainerDatabaseSpecs
{
    private const string Database = "/app/app.db";

    private readonly Region _region = new();
    private readonly Node _home = Any.Node(1);
    private readonly Job _job;
    private readonly Allocation _original;

    public ContainerDatabaseSpecs()
    {
        _region.Add(_home);
        _job = _region.Deploy(WithTask(Any.Job() with { Application = ApplicationKinds.Source }, task => task with { Driver = "docker" }), canaries: 1);
        _original = Assert.Single(Live);
        _region.Add(Any.Node(2, cpu: 1000, memory: 512));

        var report = new TaskEvent(UnsavedFiles.EventType, _region.Now, "", new UnsavedFiles([new(Database, "/app")]).ToDetails());
        var tasks = new Dictionary<string, TaskState> { ["main"] = _original.TaskStates["main"] with { Events = [report] } };
        _region.SendToNode(new ReportAllocations(_region.Context, _home.Id, [new(_original.Id, AllocationClientStatus.Running, "", tasks, null, _region.Now)]));
    }

    private IReadOnlyList<Allocation> Live => _region.Live(_job);

    [Fact]
    public void An_update_stops_the_instance_first_and_replaces_it_on_its_node()
    {
        _region.Register(WithTask(_job, task => task with { Env = EquatableMap.Of(("V", "2")) }));
        _region.Settle(clients: false);

        var next = Assert.Single(Live);
        Assert.False(next.Canary);
        Assert.Equal(_original.Id, next.PreviousAllocation);
        Assert.Equal(_home.Id, next.NodeId);
    }

    [Fact]
    public void A_drain_does_not_move_it()
    {
        _region.Drain(_home, isDraining: true);
        _region.Migrate(_original);
        _region.Settle(clients: false);

        Assert.Equal(_original.Id, Assert.Single(Live).Id);
    }

    [Fact]
    public void It_waits_for_a_lost_node_until_the_database_is_disposable()
    {
        _region.Set(_home, NodeStatus.Down, [_job]);
        _region.Settle();
        _region.Now += TimeSpan.FromDays(2);
        _region.Collect();
        _region.Evaluate(_job);
        _region.Settle();

        Assert.Empty(Live);
        Assert.Contains("has the database", Assert.Single(VolumeHealth.Obstacles(_region.State, _job, _job.TaskGroups[0], _region.Now)).Text);

        _region.Register(WithTask(_job, task => task with { Meta = TaskMeta.Disposable.With(task.Meta, [Database]) }));
        _region.Settle();
        Assert.Equal(Any.Node(2).Id, Assert.Single(Live).NodeId);
    }

    [Theory]
    [InlineData(KeptState.SetAside, 1)]
    [InlineData(KeptState.Discarded, 2)]
    public void After_a_count_of_0_it_returns_to_the_node_that_has_set_its_database_aside(KeptState state, int expectedNode)
    {
        _region.Scale(_job, 0);
        _region.Settle();
        var run = new KeptRun("abc", Any.IdOf(_job), "app", "main", _original.Id) { JobCreateIndex = _job.CreateIndex, Databases = [Database], State = state };
        _region.Add(_home with { KeptRuns = [run] });

        _region.Scale(_job, 1);
        _region.Settle();

        Assert.Equal(Any.Node(expectedNode).Id, Assert.Single(Live).NodeId);
    }

    [Fact]
    public void A_version_that_cannot_get_the_database_is_refused()
    {
        var renamed = _job with { TaskGroups = _job.TaskGroups.Map(group => group with { Name = "site" }) };
        var gated = WithTask(_job, task => task with { User = "app" });
        gated = gated with { TaskGroups = gated.TaskGroups.Map(group => group with { Update = group.Update! with { AutoPromote = false } }) };

        Assert.Contains("seems to be renamed", Refusal(renamed));
        Assert.Contains("its canary would run beside", Refusal(gated));
        Assert.Contains("no longer runs in the container", Refusal(WithTask(_job, task => task with { Driver = "exec" })));
        Assert.Null(Refusal(WithTask(gated, task => task with { Meta = TaskMeta.Disposable.With(task.Meta, ["/app"]) })));
    }

    private static Job WithTask(Job job, Func<JobTask, JobTask> change) =>
        job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(change) }) };

    private string? Refusal(Job next)
    {
        var id = Any.IdOf(_job);
        var decision = JobDecisions.Decide(_region.State.FindJob(id), _region.State, new RegisterJob(_region.Context, id, next), new DecisionContext(_region.Now, Guid.NewGuid));
        return (decision.Reply(0) as CommandRefused)?.Message;
    }
}
