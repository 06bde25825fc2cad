using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Operations.Health;
using Actors.Operations.Releases;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Tests.Support;
using Actors.State.Nodes;

namespace Actors.Scheduling.Tests;

/// <summary>Nodes that answer, but cannot write to their disks.</summary>
public class FailedNodeSpecs
{
    private const string Fault = "/var/lib/actors: Read-only file system";

    private readonly Region _region = new();

    public FailedNodeSpecs() => _region.Add(Any.Node(1));

    private Node First => _region.State.FindNode(Any.Node(1).Id)!;

    [Fact]
    public void Work_waits_with_the_fault_as_its_reason_until_the_node_recovers()
    {
        Fail(1);
        var job = _region.Register(Any.Job());
        _region.Settle();

        var failure = Assert.Single(BlockedPlacements.Of(_region.State, Any.IdOf(job))).Value;
        Assert.Contains(Fault, Shortfalls.Describe(Assert.Single(failure.Verdicts)));

        _region.Add(Any.Node(1));
        _region.Settle();
        Assert.Single(_region.Live(job));
    }

    [Fact]
    public void A_service_leaves_only_after_its_replacement_is_healthy_on_another_node()
    {
        var job = Run(canaries: 1);
        _region.Add(Any.Node(2));
        Fail(1);

        var leaving = Assert.Single(FailedNodes.FindLeaving(_region.State, First, _region.Now));
        _region.SendToNode(new MigrateAllocation(_region.Context, leaving.NodeId, leaving.Id, IsCancelled: false));
        _region.ProcessAll();
        Assert.Equal(2, _region.Live(job).Count);

        _region.Report(AllocationClientStatus.Running, healthy: true, _region.Live(job)[1]);
        _region.Evaluate(job);
        _region.Settle();
        Assert.Equal(Any.Node(2).Id, Assert.Single(_region.Live(job)).NodeId);
    }

    [Fact]
    public void Nothing_leaves_if_all_nodes_fail()
    {
        Run(canaries: 1);
        Fail(1);
        Fail(2);

        Assert.Empty(FailedNodes.FindLeaving(_region.State, First, _region.Now));
    }

    [Fact]
    public void An_instance_that_must_stop_before_its_replacement_stays_while_it_serves()
    {
        var job = Run(canaries: 0);
        _region.Add(Any.Node(2));
        Fail(1);
        Assert.Empty(FailedNodes.FindLeaving(_region.State, First, _region.Now));

        _region.Report(AllocationClientStatus.Pending, healthy: null, [.. _region.Live(job)]);

        Assert.Single(FailedNodes.FindLeaving(_region.State, First, _region.Now));
    }

    [Fact]
    public void The_disk_explains_errors_so_that_no_release_is_blamed()
    {
        var id = Any.IdOf(Run(canaries: 0));
        var job = _region.State.FindJob(id)!;
        Assert.Null(ReleaseEvidence.FindDoubt(_region.State, job, previous: null, _region.Now));

        Fail(1);

        Assert.NotNull(ReleaseEvidence.FindDoubt(_region.State, job, previous: null, _region.Now));
        var cause = Assert.Single(Assert.Single(ServiceHealth.Of(_region.State, job.Job, _region.Now)).Causes);
        Assert.Equal((CauseKind.Disk, First.Name), (cause.Kind, cause.Origin!.Node));
    }

    private Job Run(int canaries)
    {
        var plain = Any.Job();
        var job = _region.Register(plain with { TaskGroups = [plain.TaskGroups[0] with { Update = new UpdateStrategy { MaxParallel = 1, Canary = canaries } }] });
        _region.Settle();
        return job;
    }

    private void Fail(int number)
    {
        var attributes = Any.Node(number).Attributes.ToDictionary();
        NodeKeys.StorageFault.Write(attributes, Fault);
        _region.Add(Any.Node(number) with { Attributes = attributes });
    }
}
