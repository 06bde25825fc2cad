using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Services;
using Actors.JobSpec;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Planning;
using Actors.Scheduling.Reconciliation;
using Actors.Scheduling.Tests.Support;
using Actors.State.Previews;
using CsCheck;

namespace Actors.Scheduling.Tests.Deployments;

public class OrderSpecs
{
    private readonly Region _region = NewRegion();

    [Fact]
    public void A_group_is_placed_when_all_of_the_group_before_it_is_healthy()
    {
        var job = _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle(clients: false);

        Assert.Equal(["db", "db"], _region.Live(job).Select(a => a.TaskGroup));
        Assert.Contains("group web starts when group db is healthy (0 of 2 allocations are)", Waits(job));

        _region.Report(AllocationClientStatus.Running, true, _region.Live(job)[0]);
        _region.Settle(clients: false);
        Assert.Empty(Live(job, "web"));

        _region.Settle();
        Assert.Equal(2, Live(job, "web").Count);
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_preview_that_has_waited_for_its_data_also_waits_for_its_migrations()
    {
        var onDemand = new ScaleSettings(Min: 0, Max: 1, Cpu: null, Requests: null, Cooldown: null).ToPolicy();
        var web = Group("web", after: "migrate", canaries: 1) with { Count = 1, Scaling = onDemand };
        var held = PreviewSeeding.WithoutPrograms(JobOf(web, Group("migrate")));
        _region.Register(JobOf([.. held.TaskGroups, Group("db")]));
        _region.Settle();

        var job = _region.Register(JobOf(web, Group("migrate"), Group("db")));
        _region.Settle(clients: false);

        Assert.Empty(Live(job, "web"));
        _region.Settle();
        Assert.Equal(job.Version, Assert.Single(Live(job, "web")).JobVersion);
    }

    [Fact]
    public void The_old_version_runs_on_while_the_new_one_waits_and_if_the_group_before_it_fails()
    {
        var job = _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle();
        var before = Live(job, "web").Select(a => a.Id).ToList();

        job = _region.Register(JobOf(Group("web", after: "db", version: "2"), Group("db", version: "2")));
        _region.Settle(clients: false);
        _region.Report(AllocationClientStatus.Running, false, [.. Live(job, "db").Where(a => a.JobVersion == job.Version)]);
        _region.Settle(clients: false);

        Assert.Equal(DeploymentStatus.Failed, _region.DeploymentOf(job)!.Status);
        Assert.Equal(before, Live(job, "web").Select(a => a.Id));
    }

    [Theory]
    [InlineData("2025-01-01")]
    [InlineData("2025-01-01T06:00:00Z")]
    [InlineData("lunch, or after the meeting")]
    public void Free_text_in_the_key_causes_no_wait(string text)
    {
        var job = _region.Register(JobOf(Group("web", after: text)));
        _region.Settle();

        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_plan_counts_the_updates_of_a_group_that_waits()
    {
        _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle();
        _region.Register(JobOf(Group("web", after: "db", version: "2"), Group("db", version: "2")));
        var evaluation = _region.State.FindEvaluation(_region.Broker.Dequeue(_region.Now)!.Id)!;
        var firstStep = PlanAnnotator.Annotate(Reconciler.Reconcile(_region.State, evaluation, _region.Now, Guid.NewGuid), placed: null);

        var plan = PlanAnnotator.CountWaitingUpdates(firstStep, id => _region.State.FindAllocation(id)!.TaskGroup);

        Assert.Equal(new DesiredUpdates(Ignore: 2), firstStep.DesiredUpdates["web"]);
        Assert.Equal(new DesiredUpdates(DestructiveUpdate: 2), plan.DesiredUpdates["web"]);
        Assert.Equal(firstStep.DesiredUpdates["db"], plan.DesiredUpdates["db"]);
    }

    [Fact]
    public void An_unchanged_healthy_group_causes_no_wait()
    {
        _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle();

        var job = _region.Register(JobOf(Group("web", after: "db", version: "2"), Group("db")));
        _region.ProcessAll();

        Assert.Contains(Live(job, "web"), a => a.JobVersion == job.Version);
    }

    [Fact]
    public void An_unchanged_group_that_fails_its_checks_is_waited_for()
    {
        var job = _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle();
        Offer(Live(job, "db")[0], isReady: false);

        job = _region.Register(JobOf(Group("web", after: "db", version: "2"), Group("db")));
        _region.Settle(clients: false);
        Assert.DoesNotContain(Live(job, "web"), allocation => allocation.JobVersion == job.Version);

        Offer(Live(job, "db")[0], isReady: true);
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void Replacements_and_a_higher_count_do_not_wait()
    {
        var job = _region.Register(JobOf(Group("web", after: "db"), Group("db")));
        _region.Settle();
        _region.Report(AllocationClientStatus.Failed, null, [.. Live(job, "db")]);

        _region.Scale(job, 3);
        _region.Migrate(Live(job, "web")[0]);
        _region.Settle(clients: false);

        Assert.Equal(3, Live(job, "web").Count);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 2)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    public void Replacing_instances_that_never_were_healthy_does_not_start_the_new_version_early(int canaries, int replaced)
    {
        var job = _region.Register(JobOf(Group("web")));
        _region.Settle(clients: false);
        job = _region.Register(JobOf(Group("web", after: "db", version: "2", canaries), Group("db")));
        _region.Settle(clients: false);

        _region.Migrate([.. Live(job, "web").Take(replaced)]);
        _region.Settle(clients: false);
        Assert.Equal([0ul, 0ul], Live(job, "web").Select(allocation => allocation.JobVersion));

        _region.Settle();
        Assert.Equal([job.Version, job.Version], Live(job, "web").Select(allocation => allocation.JobVersion));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void Canaries_start_although_the_old_instances_ended_while_they_waited()
    {
        _region.Register(JobOf(Group("web")));
        _region.Settle();
        var job = _region.Register(JobOf(Group("web", after: "db", version: "2", canaries: 1), Group("db")));
        _region.Settle(clients: false);

        _region.Scale(job, 0);
        _region.Settle(clients: false);
        _region.Scale(job, 2);
        _region.Settle();

        Assert.Equal([0, 1], Live(job, "web").Select(allocation => allocation.NameIndex));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_job_is_pending_without_a_deadline_until_the_service_of_another_job_is_ready()
    {
        var job = _region.Register(JobOf(Group("web")) with { Meta = EquatableMap<string>.Empty.SetItem("after", "postgres") });
        _region.Settle();
        _region.Now = _region.Now.AddHours(1);
        _region.Settle();

        Assert.Equal(JobStatuses.Pending, _region.State.FindJob(Any.IdOf(job))!.Job.Status);
        Assert.Equal(["group web starts when service postgres has a ready instance"], Waits(job));

        var database = _region.Register(Any.Job("database"));
        _region.Settle();
        Offer(_region.Live(database)[0], isReady: false);
        Assert.Empty(_region.Live(job));

        Offer(_region.Live(database)[0], isReady: true);
        Assert.Equal(2, _region.Live(job).Count);
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void Every_order_of_groups_with_and_without_canaries_is_rolled_out_completely()
    {
        var groups = Gen.Select(Gen.Int[0, 15], Gen.Int[0, 1], Gen.Int[0, 2], Gen.Bool, Gen.Bool).Array[4];
        groups.Sample(shapes =>
        {
            var region = NewRegion();
            foreach (var version in (string[])["1", "2"])
            {
                var job = region.Register(JobOf([.. shapes.Select((shape, index) => Group(
                    $"g{index}",
                    string.Join(',', Enumerable.Range(0, index).Where(other => (shape.Item1 >> other & 1) == 1).Select(other => $"g{other}")),
                    shape.Item4 ? version : "1",
                    shape.Item5 ? shape.Item2 : 0) with { Count = shape.Item3 }).Reverse()]));
                region.Settle();

                Assert.False(region.DeploymentOf(job) is { Status: not DeploymentStatus.Successful });
                Assert.Equal(shapes.Sum(shape => shape.Item3), region.Live(job).Count(a => a.JobVersion == job.Version));
            }
        }, iter: 300);
    }

    [Fact]
    public void A_canary_starts_after_a_group_without_instances_when_the_canaries_before_that_are_healthy()
    {
        var region = NewRegion();
        foreach (var version in (string[])["1", "2"])
        {
            var job = region.Register(JobOf(
                Group("db", version: version, canaries: 1),
                Group("api", "db", version, canaries: 1),
                Group("off", "api") with { Count = 0 },
                Group("web", "db, off", version, canaries: 1)));
            region.Settle();

            Assert.Equal(DeploymentStatus.Successful, region.DeploymentOf(job)!.Status);
        }
    }

    private static Region NewRegion()
    {
        var region = new Region();
        region.Add([.. Enumerable.Range(1, 5).Select(i => Any.Node(i))]);
        return region;
    }

    private static Job JobOf(params TaskGroup[] groups) => Any.Job("shop") with { TaskGroups = [.. groups] };

    private static TaskGroup Group(string name, string? after = null, string version = "1", int canaries = 0)
    {
        var group = Any.Group(name, count: 2, cpu: 100);
        return group with
        {
            Meta = after is null ? group.Meta : group.Meta.SetItem("after", after),
            Update = new UpdateStrategy { MaxParallel = 1, HealthCheck = "task_states", ProgressDeadline = TimeSpan.FromMinutes(10), Canary = canaries, AutoPromote = canaries > 0 },
            Tasks = [group.Tasks[0] with { Env = group.Tasks[0].Env.SetItem("VERSION", version) }],
        };
    }

    private List<Allocation> Live(Job job, string group) => [.. _region.Live(job).Where(a => a.TaskGroup == group)];

    private IEnumerable<string> Waits(Job job) => DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!).Select(wait => wait.Text);

    private void Offer(Allocation allocation, bool isReady)
    {
        var report = new AllocationReport(allocation.Id, AllocationClientStatus.Running, "", allocation.TaskStates, null, _region.Now)
        {
            Services = [new ServiceInstance("postgres", "group-app", "db", "127.0.0.1", 5432) { Ready = isReady }],
        };
        _region.Append($"node-{allocation.NodeId}", new AllocationsReported(allocation.NodeId, [report], [], _region.Now));
        _region.Settle();
    }
}
