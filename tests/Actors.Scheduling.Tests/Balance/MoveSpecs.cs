using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using static Actors.Scheduling.Tests.Support.BalancedRegion;

namespace Actors.Scheduling.Tests.Balance;

/// <summary>One move from n1 to n2, and what can go wrong on the way.</summary>
public sealed class MoveSpecs
{
    private static readonly Job Web = Any.Job(count: 2).Overlapping();

    private readonly Region _region = new();
    private readonly Node _source = Any.Node(1);
    private readonly Node _target = Any.Node(2);

    public MoveSpecs() => _region.Add(_source);

    public static IEnumerable<object[]> Faults =>
        from fault in (string[])["leader", "source", "target"] from step in Enumerable.Range(0, 4) select new object[] { fault, step };

    private Allocation Replacement => _region.Live(Web).Single(instance => instance.NodeId == _target.Id);

    [Fact]
    public void The_original_serves_until_its_replacement_is_healthy()
    {
        Begin(Web);
        _region.ProcessAll();
        Assert.Equal("n1 n1 n2", _region.Layout(Web));

        _region.FinishMoves();

        Assert.Equal("n1 n2", _region.Layout(Web));
        Assert.Equal("moved to n2, because both instances run on n1", _region.AllocationsOf(Web).Single(instance => instance.Terminal).DesiredDescription);
    }

    [Theory]
    [InlineData(AllocationClientStatus.Failed, false)]
    [InlineData(AllocationClientStatus.Running, false)]
    [InlineData(AllocationClientStatus.Running, true)]
    public void A_failed_replacement_is_stopped_and_its_node_avoided_for_ever_longer(AllocationClientStatus status, bool survivesDisconnects)
    {
        var disconnect = survivesDisconnects ? new DisconnectStrategy { LostAfter = TimeSpan.FromHours(1), Reconcile = "keep_replacement" } : null;
        Begin(Web with { TaskGroups = [Web.TaskGroups[0] with { Disconnect = disconnect }] });
        var originals = _region.Live(Web).Select(instance => instance.Id).ToList();
        var deployments = _region.State.Deployments.ToList();

        foreach (var hours in (int[])[1, 2, 4])
        {
            _region.ProcessAll();
            _region.Report(status, healthy: false, Replacement);
            _region.ProcessAll();
            _region.WithdrawFailedMoves();
            _region.Settle();
            Assert.Equal(originals, _region.Live(Web).Select(instance => instance.Id));

            _region.ChangeLeader();
            _region.Now += TimeSpan.FromHours(hours) - TimeSpan.FromSeconds(1);
            _region.Settle();
            Assert.Equal(0, _region.StartMoves(Requested));
            _region.Now += TimeSpan.FromSeconds(1);
            Assert.Equal(1, _region.StartMoves(Requested));
        }

        Assert.Equal(deployments.Select(deployment => deployment.Status), _region.State.Deployments.Select(deployment => deployment.Status));
        Assert.All(_region.AllocationsOf(Web), instance => Assert.Empty(instance.Reschedules));
    }

    [Fact]
    public void A_retry_forgives_only_the_failures_from_before_it()
    {
        Begin(Web);
        _region.ProcessAll();
        _region.Report(AllocationClientStatus.Failed, healthy: false, Replacement);
        _region.ProcessAll();
        _region.WithdrawFailedMoves();
        _region.Settle();
        _region.Now += TimeSpan.FromSeconds(10);

        Assert.Empty(_region.Plan(Requested with { MaxPause = TimeSpan.FromSeconds(11) }).Moves);
        Assert.Single(_region.Plan(Requested with { MaxPause = TimeSpan.Zero }).Moves);
    }

    [Fact]
    public void A_target_that_was_drained_meanwhile_is_not_avoided()
    {
        Begin(Web);
        _region.ProcessAll();
        _region.Drain(_target, isDraining: true);
        _region.WithdrawFailedMoves();
        _region.Settle();

        _region.SendToNode(new SetNodeDrain(_region.Context, _target.Id, Drain: null, MarkEligible: true));

        Assert.Equal(1, _region.StartMoves(Requested));
    }

    [Fact]
    public void A_replacement_that_never_starts_is_withdrawn_after_its_deadline()
    {
        Begin(Web);
        _region.ProcessAll();

        _region.Now += TimeSpan.FromMinutes(7);
        _region.WithdrawFailedMoves();
        _region.ProcessAll();

        Assert.Equal("n1 n1", _region.Layout(Web));
    }

    [Fact]
    public void A_move_preempts_nothing_and_is_withdrawn_if_its_room_is_gone()
    {
        _region.Table.Configuration = _region.Table.Configuration with { PreemptForService = true };
        Begin(Web with { Priority = 100 });
        var filler = _region.Register(Any.Job("filler", cpu: 4000) with { Priority = 1 });
        _region.Process(_region.State.EvaluationsOfJob(Any.IdOf(filler)).Single());

        _region.Settle();
        _region.WithdrawFailedMoves();
        _region.Settle();

        Assert.Equal(("n1 n1", "n2"), (_region.Layout(Web), _region.Layout(filler)));
        Assert.All(_region.State.Evaluations, evaluation => Assert.True(evaluation.Terminal));
    }

    [Fact]
    public void A_group_without_handovers_stops_one_instance_first_and_avoids_a_node_where_it_failed()
    {
        var job = Any.Job(count: 2);
        Begin(job);
        _region.ProcessAll();
        Assert.Equal("n1 n2", _region.Layout(job));

        _region.Report(AllocationClientStatus.Failed, healthy: false, Replacement);
        _region.Now += TimeSpan.FromMinutes(1);
        _region.Settle();

        Assert.Equal("n1 n1", _region.Layout(job));
        Assert.Empty(_region.Plan(Requested).Moves);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void The_group_recovers_from_a_fault_at_any_step(string fault, int at)
    {
        Begin(Web);
        _region.Add(Any.Node(3));
        Action[] steps = [() => _region.ProcessAll(), () => _region.Converge(), () => _region.Evaluate(Web), () => _region.ProcessAll()];
        foreach (var step in steps.Take(at)) step();

        if (fault == "leader") _region.ChangeLeader();
        else _region.Set(fault == "source" ? _source : _target, NodeStatus.Down, [Web]);
        for (var round = 0; round < 3; round++)
        {
            _region.Settle();
            _region.WithdrawFailedMoves();
            _region.Evaluate(Web);
            Assert.Contains(_region.Live(Web), instance => instance.Serves());
        }

        _region.Settle();
        Assert.Equal([0, 1], _region.Live(Web).Select(instance => instance.NameIndex));
        Assert.All(_region.Live(Web), instance => Assert.True(instance.Serves() && !instance.Migrate));
    }

    private void Begin(Job job)
    {
        _region.Submit(job);
        _region.Add(_target);
        Assert.Equal(1, _region.StartMoves(Requested));
    }
}
