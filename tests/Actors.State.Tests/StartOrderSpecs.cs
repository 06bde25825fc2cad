using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.State.Collection;
using Actors.State.Jobs;
using Xunit;

namespace Actors.State.Tests;

public class StartOrderSpecs
{
    private readonly TestRegion region = new();

    [Fact]
    public void A_replacement_that_took_another_name_starts_once_the_node_of_that_name_is_silent()
    {
        var (first, second) = (region.AddNode("n1"), region.AddNode("n2"));
        var old = region.Run(TestRegion.NewJob(count: 2), first, second);
        foreach (var allocation in old) region.Report(allocation, AllocationClientStatus.Running);

        // The new version replaces web[1] under the name web[0], whose holder has not stopped yet.
        var evaluation = region.Register(TestRegion.NewJob(count: 1)).EvaluationId!.Value;
        region.Write(region.PlanFor(evaluation) with
        {
            Stops = [.. old.Select(allocation => new AllocationStop(allocation.Id, "replaced"))],
            Placements = [region.Placement(second) with { Previous = old[1].Id }],
        });
        region.Report(old[1], AllocationClientStatus.Complete);
        var replacement = Assert.Single(region.State.AllocationsOfEvaluation(evaluation));
        Assert.Equal(old[0].Id, StartOrder.Blocker(region.State, replacement)?.Id);

        region.Send(new UpdateNodeStatus(region.Context(), first, NodeStatus.Down, "no heartbeat"));

        Assert.Null(StartOrder.Blocker(region.State, replacement));
        Assert.Contains(replacement.Id, StartOrder.Freed(region.State, region.Changes).Select(allocation => allocation.Id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_writer_waits_for_the_writer_of_a_stopped_job_before_the_plan_that_ends_it(bool purge)
    {
        var node = region.AddNode("n1");
        var volumes = new Dictionary<string, HostVolumeInfo> { ["data"] = new("/data", ReadOnly: false) };
        region.Send(new RegisterNode(region.Context(), region.State.FindNode(node)! with { HostVolumes = volumes }));
        var job = TestRegion.NewJob(count: 1);
        job = job with { TaskGroups = [job.TaskGroups[0] with { Volumes = EquatableMap.Of(("data", new VolumeRequest { Type = "host", Source = "data" })) }] };
        var old = Assert.Single(region.Run(job, node));
        region.Report(old, AllocationClientStatus.Running);
        var renamed = Assert.Single(region.Run(job with { Id = "renamed", Name = "renamed" }, node));
        Assert.Null(StartOrder.Blocker(region.State, renamed));

        region.Send(new DeregisterJob(region.Context(), old.JobId, purge));
        Assert.Equal(old.Id, StartOrder.Blocker(region.State, renamed)?.Id);

        region.Report(old, AllocationClientStatus.Complete);
        Assert.Null(StartOrder.Blocker(region.State, renamed));
        Assert.Contains(renamed.Id, StartOrder.Freed(region.State, region.Changes).Select(allocation => allocation.Id));
    }

    [Fact]
    public void A_collection_keeps_the_link_between_a_replacement_and_what_it_waits_for()
    {
        var (first, second) = (region.AddNode("n1"), region.AddNode("n2"));
        var old = Assert.Single(region.Run(TestRegion.NewJob(count: 1), first));
        region.Report(old, AllocationClientStatus.Running);
        var neverStarted = Replace(old, second, count: 2);
        var last = Replace(neverStarted, first, count: 1);
        region.Report(neverStarted, AllocationClientStatus.Complete);

        Collect();
        Assert.Equal(old.Id, StartOrder.Blocker(region.State, last)?.Id);

        region.Report(old, AllocationClientStatus.Complete);
        Assert.Contains(last.Id, StartOrder.Freed(region.State, region.Changes).Select(allocation => allocation.Id));
        Collect();
        Assert.Null(region.State.FindAllocation(neverStarted.Id));
    }

    private Allocation Replace(Allocation old, NodeId node, int count)
    {
        var evaluation = region.Register(TestRegion.NewJob(count: count)).EvaluationId!.Value;
        region.Write(region.PlanFor(evaluation) with
        {
            Stops = [new AllocationStop(old.Id, "replaced")],
            Placements = [region.Placement(node) with { Previous = old.Id }],
        });
        return Assert.Single(region.State.AllocationsOfEvaluation(evaluation));
    }

    private void Collect()
    {
        foreach (var happened in StateGc.Collectable(region.State, region.Now, GcThresholds.None).Events(region.State.Term, region.Now))
            region.Write(happened);
    }
}
