using Actors.Api.Explaining;
using Actors.Contracts.Evaluations;
using Actors.Web.Tests.Hosting;
using Actors.Web.Why;

namespace Actors.Web.Tests.Models;

public sealed class WhyModelTests
{
    [Fact]
    public void Nodes_drop_out_one_check_after_the_other()
    {
        var why = WhyModel.Of("app", Placements.Failed(Regions.NoMemory(6)));

        Assert.Equal([5, 2, 0], why.Steps.Select(s => s.Left));
        Assert.Equal(["3 are elsewhere", "2 are too full"], why.Steps.Skip(1).Select(s => s.Lost));
        Assert.True(why.Steps[^1].IsEnd);
        Assert.Equal(6, why.Unplaced);
    }

    [Fact]
    public void The_answer_names_the_nearest_node_and_what_it_lacks()
    {
        var why = WhyModel.Of("app", Placements.Failed(Regions.NoMemory()));

        Assert.Equal("No node has 24 GiB of memory free. The nearest, node-1, lacks 2.5 GiB.", why.Answer.Text);
        Assert.Equal(Samples.NodeId(1), why.Answer.Node);
        Assert.Equal("2.5 GiB", why.Nearest[0].Lacks);
        Assert.Equal(89.6, why.Nearest[0].Percent!.Value, 0.1);
    }

    [Theory]
    [InlineData("driver", "driver java", "not detected", "No node has driver java.")]
    [InlineData("constraint", "${attr.kernel.name} = windows", "linux", "No node fulfils ${attr.kernel.name} = windows. node-1 has linux.")]
    [InlineData("constraint", "${attr.gpu.model} = a10", "not set", "No node fulfils ${attr.gpu.model} = a10: none has such a value.")]
    [InlineData("datacenter", "datacenter fra1", "ams1", "No node is in datacenter fra1. node-1 is in ams1.")]
    [InlineData("status", "status ready", "down", "All suitable nodes are down.")]
    [InlineData("cores", "cores 4", "3 cores free", "No node has 4 cores free. The nearest, node-1, lacks 1 core.")]
    public void Every_check_has_an_answer(string check, string needed, string had, string answer)
    {
        var metric = new AllocationMetric { Verdicts = [new NodeVerdict(check, needed, 1, [new NodeShortfall(Samples.NodeId(1), "node-1", had)])] };

        Assert.Equal(answer, WhyModel.Of("app", Placements.Failed(metric)).Answer.Text);
    }

    [Fact]
    public void A_node_that_is_too_small_is_not_called_too_full()
    {
        var small = new NodeShortfall(Samples.NodeId(1), "node-1", "4096 MiB free") { Never = "has 4096 MiB of memory in all" };
        var why = WhyModel.Of("app", Placements.Failed(new AllocationMetric { Verdicts = [new NodeVerdict("memory", "memory 8192 MiB", 1, [small])] }));

        Assert.Equal("No node has 8 GiB of memory. The largest, node-1, has 4 GiB of memory in all.", why.Answer.Text);
        Assert.Equal("1 is too small", why.Steps[^1].Lost);
    }

    [Fact]
    public void A_region_without_nodes_is_told_how_to_get_one()
    {
        var why = WhyModel.Of("app", Placements.Failed(new AllocationMetric()));

        Assert.Equal("The region has no nodes yet.", why.Answer.Text);
        Assert.NotEmpty(why.Help);
    }
}
