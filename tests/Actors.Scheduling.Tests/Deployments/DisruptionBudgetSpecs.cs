using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Log;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Deployments;

/// <summary>Each test begins with a service that has two instances on two nodes, and may lose one at a time.</summary>
public class DisruptionBudgetSpecs
{
    private readonly Region _region = new();
    private readonly Job _job;
    private readonly Allocation _first;
    private readonly Allocation _second;

    public DisruptionBudgetSpecs()
    {
        _region.Add(Any.Node(1), Any.Node(2));
        _job = _region.Deploy(Any.Job(count: 2, memory: 6000));
        _first = _region.Live(_job)[0];
        _second = _region.Live(_job)[1];
        _region.Add(Any.Node(3), Any.Node(4));
    }

    [Fact]
    public void Of_two_drains_that_were_decided_at_once_the_log_stores_one()
    {
        var late = _region.Decide(Drain(_second)).Events;
        _region.SendToNode(Drain(_first));

        Assert.False(_region.Admits(PersistenceIds.Of(_second.NodeId), late));

        _region.SendToNode(Drain(_second));
        Assert.False(IsMarked(_second));
    }

    [Fact]
    public void Stored_events_are_applied_even_if_they_exceed_the_budget()
    {
        var late = Assert.Single(_region.Decide(Drain(_second)).Events);
        _region.SendToNode(Drain(_first));

        _region.Append(PersistenceIds.Of(_second.NodeId), late);

        Assert.True(IsMarked(_first) && IsMarked(_second));
    }

    [Fact]
    public void A_forced_drain_and_a_person_override_the_budget()
    {
        _region.SendToNode(Drain(_first));

        AssertTakesSecond(Drain(_second, TimeSpan.Zero));
        AssertTakesSecond(new StopAllocation(_region.Context, _second.NodeId, _second.Id));
    }

    [Fact]
    public void The_deadline_of_a_drain_overrides_the_budget()
    {
        _region.SendToNode(Drain(_first));
        _region.SendToNode(Drain(_second, TimeSpan.FromMinutes(1)));

        _region.Now += TimeSpan.FromMinutes(1);

        AssertTakesSecond(new ContinueDrain(_region.Context, _second.NodeId));
    }

    [Fact]
    public void An_instance_that_is_down_costs_nothing()
    {
        _region.SendToNode(Drain(_first));
        _region.ReportCheck(_second, isReady: false);

        AssertTakesSecond(Drain(_second));
    }

    [Fact]
    public void A_drain_waits_for_an_instance_with_a_failing_check_only_until_its_healthy_deadline()
    {
        _region.ReportCheck(_first, isReady: false);
        _region.SendToNode(Drain(_second));
        Assert.False(IsMarked(_second));

        _region.Now += TimeSpan.FromMinutes(5);

        AssertTakesSecond(new ContinueDrain(_region.Context, _second.NodeId));
    }

    [Fact]
    public void A_move_waits_until_an_instance_has_used_its_turn_to_restart()
    {
        _region.SendToNode(new ReserveRestart(_region.Context, _first.NodeId, _first.Id));
        var move = new MigrateAllocation(_region.Context, _second.NodeId, _second.Id, IsCancelled: false);
        Assert.Equal(RefusalKind.Conflict, Assert.IsType<CommandRefused>(_region.Decide(move).Reply(0)).Kind);

        _region.Start(_first, isReady: true);

        AssertTakesSecond(move);
    }

    [Fact]
    public void A_deployment_waits_for_an_instance_that_restarts_and_then_continues()
    {
        _region.Register(_job with { Meta = EquatableMap.Of(("build", "2")) });
        _region.Settle(clients: false);
        var updated = _region.Live(_job)[0];
        _region.Start(updated, isReady: true);
        _region.SendToNode(new ReserveRestart(_region.Context, updated.NodeId, updated.Id));
        _region.ReportCheck(updated, isReady: true, isHealthy: true);
        Assert.Equal(_second.Id, _region.Live(_job)[1].Id);

        _region.Now += TimeSpan.FromSeconds(5);
        _region.Start(updated, isReady: true);
        _region.Settle();

        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(_job)!.Status);
    }

    [Fact]
    public void A_deployment_that_lowers_the_count_leaves_no_instance_that_moved_meanwhile()
    {
        var group = _job.TaskGroups[0] with { Count = 1, Update = new UpdateStrategy { MaxParallel = 2 } };
        _region.Migrate(_first, _second);

        _region.Register(_job with { Meta = EquatableMap.Of(("build", "2")), TaskGroups = [group] });
        _region.Settle();

        Assert.Single(_region.Live(_job));
    }

    private SetNodeDrain Drain(Allocation instance, TimeSpan? deadline = null) =>
        new(_region.Context, instance.NodeId, new DrainStrategy(deadline, false, _region.Now), MarkEligible: false);

    private bool IsMarked(Allocation instance) => _region.State.FindAllocation(instance.Id)!.Migrate;

    private void AssertTakesSecond(INodeCommand command)
    {
        var happened = Assert.Single(_region.Decide(command).Events);
        var taken = happened is NodeDrainChanged drain ? drain.Migrating : ((NodeEvaluated)happened).Stopping;
        Assert.Equal([_second.Id], taken!);
        Assert.True(_region.Admits(PersistenceIds.Of(command.NodeId), [happened]));
    }
}
