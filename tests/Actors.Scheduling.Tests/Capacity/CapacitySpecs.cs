using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Operations.Capacity;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Capacity;

/// <summary>Nodes have 4,000 MHz and 8,192 MB.</summary>
public class CapacitySpecs
{
    private readonly Region _region = new();

    [Fact]
    public void System_jobs_take_their_room_on_new_nodes_too()
    {
        _region.Add(Any.Node(1));
        Run(Any.Job("logs", memory: 3000, type: JobTypes.System));
        Run(Any.Job(count: 3, memory: 3000));

        Assert.Equal(2, Advise().Missing);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(7, 3)]
    public void The_missing_nodes_are_just_enough_for_the_waiting_work(int count, int missing)
    {
        _region.Add(Any.Node(1));
        var job = Run(Any.Job(count: count, memory: 3000));

        for (; missing > 0; missing--)
        {
            Assert.Equal(missing, Advise().Missing);
            _region.Add(Any.Node(1 + missing));
            _region.Settle();
        }

        Assert.Equal((count, 0), (_region.Live(job).Count, Advise().Missing));
    }

    [Fact]
    public void Work_that_no_new_node_would_take_asks_for_none()
    {
        _region.Add(Any.Node(1));
        Run(Any.Job("huge", memory: 9000));
        Run(Any.Job("pinned", count: 2, memory: 5000, constraints: new Constraint { LeftTarget = "${node.unique.name}", Operand = "=", RightTarget = "n1" }));

        Assert.Equal((0, 2), (Advise().Missing, Advise().Unplaceable));
    }

    [Fact]
    public void An_empty_pool_asks_for_copies_of_its_last_node_or_else_for_one()
    {
        Run(Any.Job(count: 5, memory: 3000));

        Assert.Equal(1, Advise(new PoolLimits { Min = 0 }).Missing);
        var advice = Advise(template: CapacityRules.TemplateOf(_region.State, Any.Node(1)));
        Assert.Equal((3, "there is no room for 5 instances with 2500 MHz and 15000 MB in all, and a new node has 4000 MHz and 8192 MB"), (advice.Missing, advice.Reason));
    }

    [Fact]
    public void The_node_that_a_target_asks_for_is_not_superfluous_afterwards()
    {
        var limits = new PoolLimits { TargetPercent = 70 };
        _region.Add(Any.Node(1));
        Run(Any.Job(cpu: 3200));
        Assert.Equal((1, "80 % of it is reserved, target 70 %"), (Advise(limits).Missing, Advise(limits).Reason));

        _region.Add(Any.Node(2));
        Assert.Equal((0, 0), (Advise(limits).Missing, Advise(limits).Spare.Count));
        Assert.Single(Advise().Spare);
    }

    [Fact]
    public void Two_nodes_do_not_count_on_the_same_room()
    {
        RunOnOwnNodes([.. Enumerable.Range(1, 3).Select(n => (Any.Node(n), Any.Job($"job{n}", cpu: 1800)))]);

        var spare = Assert.Single(Advise().Spare);
        Assert.StartsWith("45 % of it is reserved, and its 1 allocation can move to n", spare.Reason);
        Assert.Empty(Advise(new PoolLimits { Min = 3 }).Spare);
    }

    [Theory]
    [InlineData("it is a server")]
    [InlineData("it has a host volume")]
    [InlineData("its metadata has keep_node")]
    [InlineData("batch work runs on it")]
    [InlineData("an allocation keeps data on it")]
    [InlineData("the other nodes cannot take its 1 allocation")]
    public void A_node_stays_because(string reason)
    {
        var (node, job) = (Any.Node(1), Any.Job(cpu: 400));
        (node, job) = reason switch
        {
            "it is a server" => (node with { Name = "server" }, job),
            "it has a host volume" => (node with { HostVolumes = new Dictionary<string, HostVolumeInfo> { ["data"] = new("/data", false) } }, job),
            "its metadata has keep_node" => (node with { Meta = new Dictionary<string, string> { ["keep_node"] = "true" } }, job),
            "batch work runs on it" => (node, Any.Job(cpu: 400, type: JobTypes.Batch)),
            "an allocation keeps data on it" => (node, job with { TaskGroups = [job.TaskGroups[0] with { EphemeralDisk = new EphemeralDisk { Sticky = true } }] }),
            _ => (node with { Datacenter = "far" }, job with { Datacenters = ["far"] }),
        };
        RunOnOwnNodes((Any.Node(2), Any.Job("other", cpu: 2500)), (node, job));

        Assert.Empty(Advise().Spare);
        Assert.Equal([$"{node.Name} stays with 10 % reserved, because {reason}."], Advise().Kept);
    }

    private void RunOnOwnNodes(params (Node Node, Job Job)[] pairs)
    {
        foreach (var (node, job) in pairs)
        {
            _region.Add(node);
            Run(job);
            _region.Add(node with { Eligibility = NodeEligibility.Ineligible });
        }

        _region.Add([.. pairs.Select(pair => pair.Node)]);
    }

    private Job Run(Job job)
    {
        job = _region.Register(job);
        _region.Settle(clients: job.Type != JobTypes.Batch);
        return job;
    }

    private PoolAdvice Advise(PoolLimits? limits = null, Node? template = null) =>
        CapacityRules.Advise(_region.State, [new PoolFacts("default", limits ?? new(), template)], new HashSet<string> { "server" }, _region.Now).Single();
}
