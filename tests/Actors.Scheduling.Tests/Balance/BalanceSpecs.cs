using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Operations.Balance;
using Actors.Operations.Capacity;
using Actors.Scheduling.Tests.Support;
using static Actors.Scheduling.Tests.Support.BalancedRegion;

namespace Actors.Scheduling.Tests.Balance;

/// <summary>Which instances move, and where to. Each job starts on n1, and further nodes join later.</summary>
public sealed class BalanceSpecs
{
    private static readonly BalanceScope Automatic = new();
    private static readonly Job Web = Any.Job(count: 2).Overlapping();
    private static readonly Job App = Web with { Application = ApplicationKinds.Source };

    private readonly Region _region = new();

    public BalanceSpecs() => _region.Add(Any.Node(1));

    [Fact]
    public void An_application_spreads_out_when_a_node_has_been_ready_for_five_minutes()
    {
        Given(App, Any.Node(2));
        Assert.Equal(0, _region.Rebalance(Automatic));

        _region.Now += BalanceRules.SettleTime;
        Assert.Equal("both instances run on n1", _region.Plan(Automatic).Moves.Single().Reason);
        Assert.Equal(1, _region.Rebalance(Automatic));
        Assert.Equal("n1 n2", _region.Layout(App));
    }

    [Fact]
    public void A_node_that_flaps_every_two_minutes_receives_nothing()
    {
        var flapping = Any.Node(2);
        Given(App, flapping);

        for (var minute = 0; minute < 30; minute += 2)
        {
            _region.Set(flapping, NodeStatus.Down);
            _region.Set(flapping, NodeStatus.Ready);
            _region.Now += TimeSpan.FromMinutes(2);
            Assert.Empty(_region.Plan(Automatic).Moves);
        }
    }

    [Theory]
    [InlineData(false, null, 0)]
    [InlineData(false, "true", 1)]
    [InlineData(true, "false", 0)]
    public void A_job_file_moves_by_itself_only_if_it_opts_in_and_an_application_can_opt_out(bool isApplication, string? setting, int moves)
    {
        var job = isApplication ? App : Web;
        Given(setting is null ? job : job with { Meta = EquatableMap.Of(("rebalance", setting)) }, Any.Node(2));
        _region.Now += BalanceRules.SettleTime;

        Assert.Equal(moves, _region.Plan(Automatic).Moves.Count);
        Assert.Single(_region.Plan(Requested).Moves);
    }

    [Fact]
    public void An_application_of_an_earlier_release_stays_until_it_is_deployed_again()
    {
        _region.Register(App);
        _region.Settle();
        _region.Add(Any.Node(2));
        _region.Now += BalanceRules.SettleTime;

        Assert.Empty(_region.Plan(Automatic).Moves);
    }

    [Fact]
    public void An_instance_leaves_a_node_that_no_longer_meets_its_constraint()
    {
        var job = Any.Job(constraints: new Constraint { LeftTarget = "${meta.old}", Operand = "is_not_set" }).Overlapping();
        Given(job, Any.Node(2));
        _region.Add(Any.Node(1) with { Meta = new Dictionary<string, string> { ["old"] = "yes" }, ComputedClass = "v2" });

        Assert.Equal(1, _region.Rebalance(Requested));
        Assert.Equal("n2", _region.Layout(job));
    }

    [Fact]
    public void A_violated_constraint_is_named_even_if_no_node_meets_it()
    {
        Given(Any.Job(constraints: new Constraint { LeftTarget = "${meta.old}", Operand = "is_not_set" }));
        _region.Add(Any.Node(1) with { Meta = new Dictionary<string, string> { ["old"] = "yes" }, ComputedClass = "v2" });

        Assert.Contains("n1 no longer meets the constraint", _region.Plan(Requested).Kept.Single().Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_spread_is_restored_even_if_that_concentrates_instances()
    {
        var spread = new Spread { Attribute = "${node.datacenter}", SpreadTargets = [new SpreadTarget { Value = "dc2", Percent = 75 }] };
        var job = Any.Job(count: 4).Overlapping() with { Spreads = [spread] };
        Given(job, Any.Node(2, datacenter: "dc2"));

        _region.Rebalance(Requested);

        Assert.Equal("n1 n2 n2 n2", _region.Layout(job));
    }

    [Fact]
    public void An_affinity_may_ask_for_the_concentration()
    {
        var job = Web with { Affinities = [new Affinity { LeftTarget = "${node.unique.name}", Operand = "=", RightTarget = "n1", Weight = 100 }] };
        Given(job, Any.Node(2));

        Assert.Empty(_region.Plan(Requested).Moves);
        Assert.Empty(FindCrowded(job));
    }

    [Fact]
    public void A_full_node_is_relieved_only_on_request()
    {
        _region.Submit(Any.Job("large", cpu: 10, memory: 5000));
        var small = Any.Job("small", cpu: 10, memory: 2000).Overlapping() with { Application = ApplicationKinds.Source };
        Given(small, Any.Node(2));
        _region.Now += BalanceRules.SettleTime;

        Assert.Empty(_region.Plan(Automatic).Moves);
        Assert.Equal(1, _region.Rebalance(Requested));
        Assert.Equal("n2", _region.Layout(small));
    }

    [Fact]
    public void An_instance_with_data_a_busy_one_and_a_watched_release_are_kept()
    {
        var sticky = Web with { Id = "sticky", TaskGroups = [Web.TaskGroups[0] with { EphemeralDisk = new EphemeralDisk { Sticky = true } }] };
        _region.Submit(sticky, Web with { Id = "watched" });
        Given(Web, Any.Node(2));
        var scope = Requested with { IsObserved = job => job.Id.Id == "watched", Busy = [.. _region.Live(Web).Select(instance => instance.Id)] };

        var plan = _region.Plan(scope);

        Assert.Empty(plan.Moves);
        Assert.Equal(["it has a sticky disk", "its latest release is still being watched", "it is running a scheduled command"], plan.Kept.Select(kept => kept.Obstacle));
    }

    [Fact]
    public void Nothing_moves_while_a_node_of_the_pool_drains()
    {
        Given(Web, Any.Node(2), Any.Node(3));
        _region.Drain(Any.Node(3), isDraining: true);

        Assert.Empty(_region.Plan(Requested).Moves);
    }

    [Fact]
    public void One_move_runs_for_each_target_and_three_in_the_region()
    {
        _region.Submit(Enumerable.Range(1, 6).Select(number => Any.Job($"web{number}", count: 2, cpu: 100).Overlapping()));
        _region.Add(Any.Node(2));
        Assert.Equal(1, _region.StartMoves(Requested));
        Assert.Equal(0, _region.StartMoves(Requested));

        _region.Add(Any.Node(3), Any.Node(4), Any.Node(5));
        Assert.Equal(2, _region.StartMoves(Requested));
    }

    [Fact]
    public void A_node_that_restores_or_holds_the_redundancy_of_a_group_is_not_superfluous()
    {
        Given(Web, Any.Node(2));
        Assert.Equal("n2", FindCrowded(Web).Single().Target.Name);
        Assert.Empty(FindSpare());

        _region.Rebalance(Requested);
        Assert.Empty(FindCrowded(Web));
        Assert.Empty(FindSpare());
    }

    private IEnumerable<CrowdedGroup> FindCrowded(Job job) => CrowdedGroups.Find(_region.State, _region.State.FindJob(Any.IdOf(job))!, _region.Now);

    private IEnumerable<SpareNode> FindSpare() => CapacityRules.Advise(_region.State, [], new HashSet<string> { "n1" }, _region.Now).Single().Spare;

    private void Given(Job job, params Node[] later)
    {
        _region.Submit(job);
        _region.Add(later);
    }
}
