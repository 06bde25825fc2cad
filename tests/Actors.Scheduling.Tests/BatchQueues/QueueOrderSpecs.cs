using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Operators;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Tests.Support;
using static Actors.Scheduling.Tests.Support.BatchRegion;

namespace Actors.Scheduling.Tests.BatchQueues;

public sealed class QueueOrderSpecs
{
    private readonly Region _region = new();
    private readonly Node _node = Any.Node(1, memory: 1000);

    public QueueOrderSpecs()
    {
        _region.Add(_node);
        _region.Append("operator", new NamespaceApplied(new Namespace { Name = "other" }, "", _region.Now));
        _region.Submit(Batch("block", 900));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Jobs_start_by_priority_and_then_by_age(bool changesLeader)
    {
        _region.Submit(Enumerable.Range(1, 10).Select(number => Batch($"{number}", 900, priority: number is 5 or 8 ? 90 : 50)));
        if (changesLeader) _region.ChangeLeader();

        Assert.Equal("block 5 8 1 2 3 4 6 7 9 10", string.Join(' ', _region.CompleteAll().Select(job => job.Id)));
    }

    [Fact]
    public void Only_the_job_that_gets_the_room_is_evaluated_again()
    {
        _region.Submit(Enumerable.Range(1, 20).Select(number => Batch($"{number}", 900)));
        var plans = _region.Plans.Count;

        _region.Complete("block");

        Assert.Equal(plans + 1, _region.Plans.Count);
    }

    [Fact]
    public void Namespaces_take_turns_also_when_each_start_has_another_leader()
    {
        _region.Submit(Enumerable.Range(1, 4).Select(number => Batch($"a{number}", 900)));
        _region.Submit(Enumerable.Range(1, 2).Select(number => Batch($"b{number}", 900, jobNamespace: "other")));
        string[] expected = ["b1", "a1", "b2", "a2", "a3", "a4"];

        Assert.Equal([1, 2, 3, 4, 5, 6], expected.Select(PositionOf));
        foreach (var next in expected)
        {
            _region.ChangeLeader();
            _region.Complete(_region.Running());
            Assert.Equal([next], _region.Running());
        }
    }

    [Fact]
    public void A_job_that_waited_for_a_closed_node_is_explained_by_what_it_waits_for_now()
    {
        _region.SendToNode(new SetNodeEligibility(_region.Context, _node.Id, NodeEligibility.Ineligible));
        var late = Batch("late", 900);
        _region.Submit(late);
        _region.SendToNode(new SetNodeEligibility(_region.Context, _node.Id, NodeEligibility.Eligible));
        _region.Settle();

        Assert.Equal("memory", QueueStatus.Of(_region.State, Any.IdOf(late), _region.Now)!.Blocked["app"].Verdicts.Single().Check);
        Assert.True(BlockedPlacements.Of(_region.State, Any.IdOf(late))["app"].WaitsForTurn());
    }

    [Fact]
    public void A_stopped_job_leaves_the_queue()
    {
        var stopped = Batch("stopped", 900);
        _region.Submit(stopped, Batch("next", 900));
        _region.Stop(stopped);
        _region.Settle();

        _region.Complete("block");

        Assert.Equal(["next"], _region.Running());
        Assert.Equal(JobStatuses.Dead, _region.State.FindJob(Any.IdOf(stopped))!.Job.Status);
    }

    private int PositionOf(string name)
    {
        var job = _region.State.Jobs.Single(found => found.Id.Id == name);
        return QueueStatus.Of(_region.State, job.Id, _region.Now)!.Position;
    }
}
