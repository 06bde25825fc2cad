using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Deployments;

/// <summary>Changes of a count, before, during and after rollouts.</summary>
public class ScalingSpecs
{
    private readonly Region _region = new();

    public ScalingSpecs() => _region.Add([.. Enumerable.Range(1, 5).Select(i => Any.Node(i))]);

    [Fact]
    public void A_higher_count_stays_when_some_of_the_new_allocations_fail()
    {
        var job = Settled(count: 3);
        var first = _region.Live(job);
        _region.Scale(job, 7);
        _region.ProcessAll();
        var added = _region.Live(job).Except(first).Where(a => a.ClientStatus == AllocationClientStatus.Pending).ToArray();
        _region.Report(AllocationClientStatus.Failed, false, added[..2]);
        _region.Settle();
        _region.Now = _region.Now.AddMinutes(11);
        _region.Settle();

        Assert.Equal(7, Current(job).TaskGroups[0].Count);
        Assert.Equal(7, _region.Live(job).Count);
        Assert.All(first, a => Assert.Equal(AllocationClientStatus.Running, _region.State.FindAllocation(a.Id)!.ClientStatus));
    }

    [Fact]
    public void What_found_no_room_until_the_deadline_is_placed_when_there_is_some()
    {
        var job = Settled(count: 5, cpu: 3000);
        _region.Scale(job, 7);
        _region.Settle();
        _region.Now = _region.Now.AddMinutes(11);
        _region.Settle();
        Assert.Equal(5, _region.Live(job).Count);

        _region.Add(Any.Node(6), Any.Node(7));
        _region.Settle();

        Assert.Equal(7, _region.Live(job).Count);
    }

    [Theory]
    [InlineData(6)]
    [InlineData(2)]
    [InlineData(0)]
    public void A_count_that_changes_during_a_rollout_is_taken_over_by_it(int count)
    {
        var job = Settled(count: 4);
        job = _region.Register(Changed(job));
        _region.ProcessAll();
        _region.Converge();
        var deployment = _region.DeploymentOf(job)!;

        _region.Scale(job, count);
        _region.Settle();

        Assert.Equal((deployment.Id, DeploymentStatus.Successful), (_region.DeploymentOf(job)!.Id, _region.DeploymentOf(job)!.Status));
        Assert.Equal(count, _region.Live(job).Count);
        Assert.All(_region.Live(job), a => Assert.Equal(Current(job).Version, a.JobVersion));
        Assert.True(Current(job).Stable);
    }

    [Fact]
    public void A_version_that_fails_goes_back_without_the_count_that_was_changed_meanwhile()
    {
        var job = Settled(count: 3);
        job = _region.Register(Changed(job));
        _region.ProcessAll();
        _region.Scale(job, 5);
        _region.ProcessAll();
        _region.Now = _region.Now.AddMinutes(11);
        _region.Settle();

        Assert.Empty(Current(job).TaskGroups[0].Tasks[0].Env);
        Assert.Equal(5, Current(job).TaskGroups[0].Count);
        Assert.Equal(5, _region.Live(job).Count);
    }

    [Fact]
    public void A_higher_count_waits_for_the_promotion_of_canaries_and_says_so()
    {
        var job = Settled(count: 2, canary: 1);
        job = _region.Register(Changed(job));
        _region.Settle();
        _region.Scale(job, 5);
        _region.Settle();

        var deployment = _region.DeploymentOf(job)!;
        Assert.Equal(3, _region.Live(job).Count);
        Assert.Contains(DeploymentRules.WaitsFor(_region.State, deployment), w => w.Text.Contains("3 more allocations are placed after the promotion", StringComparison.Ordinal));

        _region.Change(deployment, new DeploymentChange(deployment.Id, null, "promoted", Promote: ["app"]));
        _region.Settle();
        Assert.Equal(5, _region.Live(job).Count);
    }

    [Fact]
    public void A_count_of_zero_cancels_a_deployment_whose_canaries_are_not_promoted()
    {
        var job = Settled(count: 2, canary: 1);
        job = _region.Register(Changed(job));
        _region.Settle();

        _region.Scale(job, 0);
        _region.Settle();

        Assert.Equal(DeploymentStatus.Cancelled, _region.DeploymentOf(job)!.Status);
        Assert.Empty(_region.Live(job));
        Assert.NotEqual(true, Current(job).Stable);
    }

    private Job Current(Job job) => _region.State.FindJob(Any.IdOf(job))!.Job;

    private Job Settled(int count, int cpu = 500, int canary = 0)
    {
        var job = Any.Job(count: count, cpu: cpu);
        var update = new UpdateStrategy { MaxParallel = 1, HealthCheck = "task_states", ProgressDeadline = TimeSpan.FromMinutes(10), AutoRevert = true, Canary = canary };
        job = _region.Register(job with { TaskGroups = [job.TaskGroups[0] with { Update = update }] });
        _region.Settle();
        return job;
    }

    private static Job Changed(Job job)
    {
        var group = job.TaskGroups[0];
        return job with { TaskGroups = [group with { Tasks = [group.Tasks[0] with { Env = Contracts.Collections.EquatableMap.Of(("V", "2")) }] }] };
    }
}
