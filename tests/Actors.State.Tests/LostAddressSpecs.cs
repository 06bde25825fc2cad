using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Xunit;

namespace Actors.State.Tests;

public sealed class LostAddressSpecs
{
    [Theory]
    [InlineData("192.0.2.10", JobTypes.Service, true)]
    [InlineData("192.0.2.10", JobTypes.System, true)]
    [InlineData("192.0.2.1", JobTypes.Service, false)]
    [InlineData("192.0.2.10", JobTypes.Batch, false)]
    public void A_service_with_a_port_on_an_address_that_its_node_has_lost_is_replaced(string address, string type, bool isReplaced)
    {
        var region = new TestRegion();
        var node = region.AddNode();
        var job = TestRegion.NewJob(type: type);
        var evaluation = region.Register(job).EvaluationId!.Value;
        var placement = region.Placement(node) with { Ports = [new AllocatedPort("http", 20001, 0, address)] };
        region.Write(region.PlanFor(evaluation) with { Placements = [placement] });

        var attributes = new Dictionary<string, string> { ["unique.network.lost-addresses"] = "192.0.2.10,192.0.2.12" };
        region.Send(new RegisterNode(region.Context(), region.State.FindNode(node)! with { Attributes = attributes }));

        Assert.Equal(isReplaced, region.State.AllocationsOfNode(node).Single().Migrate);
        Assert.Equal(isReplaced, region.State.EvaluationsOfJob(TestRegion.IdOf(job)).Any(e => e.TriggeredBy == "alloc-stop"));
    }
}
