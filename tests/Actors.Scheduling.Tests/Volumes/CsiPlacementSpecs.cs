using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;
using Actors.State.Csi;
using Actors.State.Nodes;
using static Actors.Scheduling.Tests.Volumes.CsiRegion;

namespace Actors.Scheduling.Tests.Volumes;

public sealed class CsiPlacementSpecs
{
    private readonly CsiRegion _csi = new();

    private Region Region => _csi.Region;

    [Theory]
    [InlineData(JobTypes.Service)]
    [InlineData(JobTypes.Batch)]
    [InlineData(JobTypes.System)]
    public void A_job_waits_for_its_volume_and_starts_when_that_is_registered(string type)
    {
        var job = JobOn("data") with { Type = type };
        _csi.AddNode(1);
        Assert.Empty(_csi.Run(job));
        Assert.Equal("CSI volume data cannot be used on n1: missing CSI volume data", _csi.WhyBlocked(job));

        _csi.AddVolume("data");
        Region.Settle();

        Assert.Single(Region.Live(job));
    }

    [Fact]
    public void Only_a_node_with_a_healthy_plugin_in_the_zone_of_the_volume_is_chosen()
    {
        var job = JobOn("data");
        Region.Add(Any.Node(1));
        _csi.AddNode(2, zone: "b", isHealthy: false);
        _csi.AddNode(3, zone: "a");
        _csi.AddVolume("data", zone: "b");
        Assert.Empty(_csi.Run(job));
        string[] reasons = ["CSI plugin disks is missing from client n1", "CSI plugin disks is unhealthy on client n2", "did not meet topology requirement"];
        Assert.Equal(reasons, Region.Plans[^1].FailedGroups["app"].ConstraintFiltered.Keys.Order(StringComparer.Ordinal));

        _csi.AddNode(2, zone: "b");
        Region.Settle();

        Assert.Equal("n2", Assert.Single(Region.Live(job)).NodeName);
    }

    [Fact]
    public void An_access_mode_that_the_volume_lacks_is_named()
    {
        var job = JobOn("data", CsiModes.SingleNodeReader, isReadOnly: true);
        _csi.AddNode(1);
        _csi.AddVolume("data");

        Assert.Empty(_csi.Run(job));
        Assert.Contains("no capability with access_mode single-node-reader-only", _csi.WhyBlocked(job));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("alias")]
    public void A_second_job_is_told_who_has_the_volume_and_gets_it_afterwards(string source)
    {
        var (first, second) = (JobOn("data"), JobOn(source, id: "rival"));
        _csi.AddNode(1);
        _csi.AddVolume("data");
        _csi.AddVolume("alias", externalId: "data");
        var holder = Assert.Single(_csi.Run(first));
        Assert.Empty(_csi.Run(second));
        Assert.EndsWith($"writer claims: allocation {holder.Id.Short} of job db uses it", _csi.WhyBlocked(second));

        Region.Stop(first);
        Region.Settle();

        Assert.Single(Region.Live(second));
    }

    [Theory]
    [InlineData(CsiModes.MultiNodeSingleWriter, false, 1)]
    [InlineData(CsiModes.MultiNodeSingleWriter, true, 3)]
    [InlineData(CsiModes.MultiNodeMultiWriter, false, 3)]
    [InlineData(CsiModes.MultiNodeReader, true, 3)]
    public void The_access_mode_limits_the_instances_of_one_plan(string mode, bool isReadOnly, int placed)
    {
        _csi.AddNode(1);
        _csi.AddVolume("data");

        Assert.Equal(placed, _csi.Run(JobOn("data", mode, count: 3, isReadOnly: isReadOnly)).Count);
    }

    [Fact]
    public void Each_instance_gets_its_own_volume_within_the_limit_of_its_node()
    {
        var job = JobOn("db[]", count: 6);
        _csi.AddNode(1, maxVolumes: 2);
        _csi.AddNode(2, maxVolumes: 2);
        foreach (var index in Enumerable.Range(1, 5)) _csi.AddVolume($"db[{index}]");

        var placed = _csi.Run(job);

        Assert.Equal([1, 2, 3, 4], placed.Select(allocation => allocation.NameIndex));
        Assert.Equal([2, 2], placed.CountBy(allocation => allocation.NodeId).Select(node => node.Value));
    }

    [Fact]
    public void A_plan_that_is_not_in_the_log_yet_counts_against_the_limit()
    {
        _csi.AddNode(1, maxVolumes: 1);
        _csi.AddVolume("a");
        _csi.AddVolume("b");
        var (first, second) = (Region.Register(JobOn("a", id: "a")), Region.Register(JobOn("b", id: "b")));

        Assert.Single(Region.Place(Region.Request(first, count: 1, evaluation: 1), first).Placed);
        Assert.Empty(Region.Place(Region.Request(second, count: 1, evaluation: 2), second).Placed);
    }

    [Theory]
    [InlineData("old")]
    [InlineData("new")]
    public void An_update_is_placed_although_its_predecessor_fills_the_node(string source)
    {
        _csi.AddNode(1, maxVolumes: 1);
        _csi.AddVolume("old");
        _csi.AddVolume("new");
        var before = Assert.Single(_csi.Run(JobOn("old")));
        var next = JobOn(source);
        var group = next.TaskGroups[0];

        var after = _csi.Run(next with { TaskGroups = [group with { Tasks = [group.Tasks[0] with { User = "other" }] }] });

        Assert.Equal(before.Id, Assert.Single(after).PreviousAllocation);
    }

    [Fact]
    public void A_group_with_an_exclusive_volume_cannot_be_scaled_to_two()
    {
        var job = Region.Register(JobOn("data"));

        Assert.Contains("Only one instance", Assert.Throws<InvalidOperationException>(() => Region.Scale(job, 2)).Message);
    }

    [Theory]
    [InlineData(null, false, true)]
    [InlineData("/a", false, true)]
    [InlineData("/b", false, false)]
    [InlineData("/b", true, true)]
    public void Only_another_share_tells_two_registrations_of_an_external_ID_apart(string? share, bool attaches, bool isAlias)
    {
        var created = _csi.AddVolume("data") with { Context = EquatableMap.Of(("share", "/a"), ("pool", "fast")), NeedsController = attaches };
        var registered = _csi.AddVolume("again", externalId: "data") with { Context = share is null ? EquatableMap<string>.Empty : EquatableMap.Of(("share", share)) };

        Assert.Equal((isAlias, isAlias), (created.IsAliasOf(registered), registered.IsAliasOf(created)));
    }

    [Fact]
    public void A_canary_that_would_wait_for_its_predecessor_is_refused()
    {
        var job = JobOn("data");
        job = job with { TaskGroups = [job.TaskGroups[0] with { Update = new UpdateStrategy { Canary = 1 } }] };

        var refusal = Assert.Throws<InvalidOperationException>(() => Region.Send(new RegisterJob(Region.Context, Any.IdOf(job), job)));

        Assert.Contains("Set canary to 0", refusal.Message);
    }

    [Fact]
    public void A_drain_stops_a_plugin_when_its_volumes_are_unmounted_or_two_minutes_after_the_deadline()
    {
        var node = _csi.AddNode(1);
        _csi.AddVolume("data");
        var plugin = Assert.Single(_csi.Run(PluginJob()));
        var user = Assert.Single(_csi.Run(JobOn("data")));
        _csi.Show(user, CsiMountState.Granted);
        var drain = new DrainStrategy(TimeSpan.FromHours(1), IgnoreSystemJobs: false, Region.Now);
        Assert.Equal([user.Id], Moving(afterMinutes: 0));
        Assert.Equal([user.Id], Moving(afterMinutes: 61));

        Region.Report(AllocationClientStatus.Complete, null, user);
        Assert.Empty(Moving(afterMinutes: 61));
        Assert.Equal([plugin.Id], Moving(afterMinutes: 62));

        _csi.Show(user, state: null);
        Assert.Equal([plugin.Id], Moving(afterMinutes: 0));

        IEnumerable<Contracts.AllocationId> Moving(int afterMinutes) =>
            DrainRules.Next(Region.State, node.Id, drain, Region.Now.AddMinutes(afterMinutes)).Migrating.Select(allocation => allocation.Id);
    }

    private static Job PluginJob()
    {
        var job = Any.Job("plugin", type: JobTypes.System);
        var group = job.TaskGroups[0];
        var task = group.Tasks[0] with { CsiPluginConfig = new CsiPluginConfig { Id = Plugin, Type = "node" } };
        return job with { TaskGroups = [group with { Tasks = [task] }] };
    }
}
