using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Operations.Health;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests;

/// <summary>Nodes whose agents are older than the last release. They stay ready, but get no orders.</summary>
public class RefusedNodeSpecs
{
    private const string OldVersion = "0.4.1548";

    private readonly Region _region = new();

    [Fact]
    public void Work_goes_to_the_other_nodes()
    {
        AddOldNode(1);
        _region.Add(Any.Node(2));
        var plain = Any.Job();

        var job = _region.Register(plain with { TaskGroups = [plain.TaskGroups[0] with { Count = 4 }] });
        _region.Settle();

        Assert.Equal(Enumerable.Repeat(Any.Node(2).Id, 4), _region.Live(job).Select(allocation => allocation.NodeId));
    }

    [Fact]
    public void Work_waits_with_the_version_as_its_reason_until_the_node_is_upgraded()
    {
        AddOldNode(1);
        var job = _region.Register(Any.Job());
        _region.Settle();

        var verdict = Assert.Single(Assert.Single(BlockedPlacements.Of(_region.State, Any.IdOf(job))).Value.Verdicts);
        Assert.Contains(OldVersion, Shortfalls.Describe(verdict));
        Assert.Equal($"upgrade {Any.Node(1).Name}", Shortfalls.Remedy(verdict));

        _region.Add(Any.Node(1));
        _region.Settle();
        Assert.Single(_region.Live(job));
    }

    [Fact]
    public void An_instance_that_runs_there_stays_and_counts_as_healthy()
    {
        _region.Add(Any.Node(1));
        var job = _region.Register(Any.Job());
        _region.Settle();
        var running = Assert.Single(_region.Live(job));

        AddOldNode(1);
        _region.Add(Any.Node(2));
        _region.Settle();

        Assert.Equal(running.Id, Assert.Single(_region.Live(job)).Id);
        Assert.Null(InstanceHealth.Of(_region.State, running, now: null).Cause);
    }

    [Fact]
    public void An_instance_that_has_not_started_there_names_the_version()
    {
        _region.Add(Any.Node(1));
        var job = _region.Register(Any.Job());
        _region.Settle();
        var waiting = Assert.Single(_region.Live(job)) with { ClientStatus = AllocationClientStatus.Pending };

        AddOldNode(1);

        Assert.Contains(OldVersion, InstanceHealth.Of(_region.State, waiting, now: null).Cause!.Text);
    }

    private void AddOldNode(int number)
    {
        var attributes = Any.Node(number).Attributes.ToDictionary();
        NodeKeys.Version.Write(attributes, OldVersion);
        _region.Add(Any.Node(number) with { Attributes = attributes });
    }
}
