using Actors.Contracts.Nodes;
using Actors.Server.Admission;
using Actors.State.Access;
using Actors.Web.Access;
using Actors.Web.Overview;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Models;

public sealed class NeedsTests
{
    private readonly InMemoryRegion _region = new(new JobAdmission("global"), new FixedTime());

    [Fact]
    public void What_runs_as_it_should_needs_nobody()
    {
        FilledRegion.In(_region);

        Assert.Empty(Found(null));
        Assert.Equal("No problems", OverviewModel.Of(_region.State, new PageAccess(_region.State, Rights.Management), [], FixedTime.Now).Title);
    }

    [Fact]
    public void The_worst_comes_first_with_its_reason()
    {
        Regions.Fill(_region);

        var needs = Found("no server leads");

        Assert.Equal([NeedKind.NoLeader, NeedKind.Failed, NeedKind.Unplaced], needs.Select(n => n.Kind));
        Assert.Equal(["The region", "mailer", "checkout"], needs.Select(n => n.Subject));
        Assert.Contains("connection refused", needs[1].Reason, StringComparison.Ordinal);
        Assert.Equal("could not place 6 of 6", needs[2].What);
        Assert.Contains("24 GiB", needs[2].Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Jobs_that_lack_the_same_are_one_need()
    {
        FilledRegion.In(_region);
        foreach (var name in (string[])["a", "b", "c"]) Regions.AddPending(_region, name, Regions.NoMemory(), 1);

        var need = Assert.Single(Found(null));

        Assert.Equal("3 jobs", need.Subject);
        Assert.Contains("a, b and c", need.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_is_down_is_named()
    {
        FilledRegion.In(_region);
        _region.Append(new NodeRegistered(Samples.Node(7, NodeStatus.Down), [], FixedTime.Now));

        var need = Assert.Single(Found(null));

        Assert.Equal((NeedKind.NodeDown, "node-7"), (need.Kind, need.Subject));
    }

    [Fact]
    public void A_node_that_has_not_been_heard_from_is_named_with_its_services()
    {
        _ = new RunningShop(_region);
        _region.Append(new NodeStatusChanged(RunningShop.Node.Id, NodeStatus.Initializing, "no heartbeat", [], FixedTime.Now));

        Assert.Equal([("shop", "is down: 0 of 1 healthy"), ("node-1", "has not been heard from")], Found(null).Select(need => (need.Subject, need.What)));
    }

    [Theory]
    [InlineData("check", RunningShop.CheckProblem)]
    [InlineData("crash", "Exit code 3: out of ideas")]
    [InlineData("engine", "Driver docker is unhealthy on node node-1")]
    [InlineData("node", "the data of volume shop-data is on that node")]
    public void A_service_that_breaks_after_its_deployment_is_named_with_the_cause(string how, string cause)
    {
        var shop = new RunningShop(_region);
        Assert.Empty(Found(null));

        shop.Break(how);

        var need = Found(null)[0];
        Assert.Equal(("shop", "is down: 0 of 1 healthy"), (need.Subject, need.What));
        Assert.Contains(cause, need.Reason, StringComparison.Ordinal);
        var page = Jobs.JobModel.Of(_region.State, _region.State.FindJob(RunningShop.Id)!, withTags: false, FixedTime.Now);
        Assert.Equal(("Failing", need.Reason), (page.Head.State, Assert.Single(page.Failing).Reason));
    }

    private IReadOnlyList<Need> Found(string? problem) => Needs.VisibleTo(new PageAccess(_region.State, Rights.Management), Needs.Of(_region.State, problem, FixedTime.Now));
}
