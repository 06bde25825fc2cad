using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Deployments;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Deployments;

public class DeploymentSpecs
{
    private readonly Region _region = new();

    public DeploymentSpecs() => _region.Add([.. Enumerable.Range(1, 5).Select(i => Any.Node(i))]);

    [Fact]
    public void A_deadline_that_has_passed_without_servers_is_extended_by_two_minutes_at_most()
    {
        var job = _region.Register(Updating(Any.Job(count: 2), 1, update => update with { ProgressDeadline = TimeSpan.FromMinutes(10) }));
        _region.ProcessAll();
        Assert.Null(DeploymentRules.ExtendAfterOutage(_region.DeploymentOf(job)!, _region.Now));
        _region.Now += TimeSpan.FromHours(1);

        var deployment = _region.DeploymentOf(job)!;
        _region.Change(deployment, DeploymentRules.ExtendAfterOutage(deployment, _region.Now)!);

        var extended = _region.DeploymentOf(job)!;
        Assert.Equal((null, _region.Now.AddMinutes(2)), DeploymentRules.Next(_region.State, extended, _region.Now));
        Assert.Equal(DeploymentStatus.Failed, DeploymentRules.Next(_region.State, extended, _region.Now.AddMinutes(2)).Change!.Status);
    }

    [Fact]
    public void A_first_version_that_asks_for_no_steps_is_rolled_out_at_once_and_ends_successful_and_stable()
    {
        var job = _region.Register(Updating(Any.Job(count: 4), maxParallel: 1, update => update with { HealthCheck = "checks" }));
        _region.ProcessAll();

        Assert.Equal(4, _region.Live(job).Count);
        Assert.Equal(DeploymentStatus.Running, _region.DeploymentOf(job)!.Status);

        _region.Settle();

        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
        Assert.True(_region.State.FindJob(Any.IdOf(job))!.Job.Stable);
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 5)]
    public void A_first_version_and_a_higher_count_come_at_once(int maxParallel, int count)
    {
        var job = _region.Register(Updating(Any.Job(count: count, cpu: 100), maxParallel));
        _region.ProcessAll();
        Assert.Equal(count, _region.Live(job).Count);
        _region.Settle();

        _region.Scale(job, 2 * count);
        _region.ProcessAll();
        Assert.Equal(2 * count, _region.Live(job).Count);
        _region.Settle();
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_deadline_that_was_set_by_a_clock_that_was_ahead_begins_again()
    {
        _region.Now = Any.Now.AddYears(8);
        var job = _region.Register(Updating(Any.Job(count: 2), 1));
        _region.ProcessAll();
        _region.Report(AllocationClientStatus.Running, true, _region.Live(job)[0]);

        _region.Now = Any.Now;
        _region.Settle(clients: false);
        Assert.Equal(DeploymentStatus.Running, _region.DeploymentOf(job)!.Status);

        _region.Now = Any.Now.AddMinutes(11);
        _region.Settle(clients: false);
        Assert.Equal(DeploymentStatus.Failed, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_service_that_finds_no_node_waits_for_one_without_a_deadline()
    {
        var job = _region.Register(Updating(Any.Job(cpu: 6000), 1));
        _region.Settle();
        _region.Now = _region.Now.AddMinutes(11);
        _region.Settle();
        Assert.Equal(DeploymentStatus.Running, _region.DeploymentOf(job)!.Status);

        _region.Add(Any.Node(6, cpu: 8000));
        _region.Settle();

        Assert.Single(_region.Live(job));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void What_found_no_room_until_the_deadline_is_placed_when_there_is_some()
    {
        var job = _region.Register(Updating(Any.Job(count: 6, cpu: 3000), 1));
        _region.Settle();
        _region.Now = _region.Now.AddMinutes(11);
        _region.Settle();
        Assert.Equal(DeploymentStatus.Failed, _region.DeploymentOf(job)!.Status);

        _region.Add(Any.Node(6));
        _region.Settle();

        Assert.Equal(6, _region.Live(job).Count);
    }

    [Fact]
    public void What_is_lost_outside_a_rollout_comes_back_at_once()
    {
        var job = Settled(Updating(Any.Job(count: 4, cpu: 2000), 1));
        _region.Report(AllocationClientStatus.Complete, null, [.. _region.Live(job).Take(3)]);
        _region.ProcessAll();

        Assert.Equal(4, _region.Live(job).Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_update_replaces_at_most_max_parallel_at_a_time(int maxParallel)
    {
        var job = Settled(Updating(Any.Job(count: 5), maxParallel));
        job = _region.Register(Changed(job));

        var steps = 0;
        while (_region.ProcessAll() | _region.WatchDeployments())
        {
            var unhealthy = _region.Live(job).Where(a => a.JobVersion == job.Version && a.Health is null).ToArray();
            Assert.True(unhealthy.Length <= maxParallel, $"{unhealthy.Length} at once");
            Assert.Equal(5, _region.Live(job).Count);
            _region.Converge();
            Assert.True(++steps < 100);
        }

        Assert.All(_region.Live(job), a => Assert.Equal(job.Version, a.JobVersion));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void Without_an_update_block_everything_is_replaced_at_once()
    {
        var job = Settled(Any.Job(count: 5));
        job = _region.Register(Changed(job));
        _region.ProcessAll();

        Assert.All(_region.Live(job), a => Assert.Equal(job.Version, a.JobVersion));
        Assert.Null(_region.DeploymentOf(job));
    }

    [Fact]
    public void A_newer_version_cancels_the_rollout_of_the_older()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1));
        _region.Register(Changed(job, "2"));
        _region.ProcessAll();
        var second = _region.DeploymentOf(job)!;

        _region.Register(Changed(job, "3"));
        _region.Settle();

        Assert.Equal(DeploymentStatus.Cancelled, _region.State.FindDeployment(second.Id)!.Status);
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_stopped_job_cancels_its_rollout()
    {
        var job = _region.Register(Updating(Any.Job(count: 3), 1));
        _region.ProcessAll();

        _region.Stop(job);
        _region.Settle();

        Assert.Equal(DeploymentStatus.Cancelled, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void No_progress_until_the_deadline_fails_the_rollout()
    {
        var job = Settled(Updating(Any.Job(count: 2), 1));
        job = _region.Register(Changed(job));
        _region.ProcessAll();

        var deadline = DeploymentRules.Next(_region.State, _region.DeploymentOf(job)!, _region.Now).Deadline;
        Assert.Equal(_region.Now.AddMinutes(10), deadline);
        Assert.False(_region.WatchDeployments());
        _region.Now = deadline!.Value;
        _region.Settle(clients: false);

        Assert.Equal((DeploymentStatus.Failed, "Failed due to progress deadline"), (_region.DeploymentOf(job)!.Status, _region.DeploymentOf(job)!.StatusDescription));
        Assert.Single(_region.Live(job), a => a.JobVersion != job.Version);
    }

    [Theory]
    [InlineData(AllocationClientStatus.Running)]
    [InlineData(AllocationClientStatus.Failed)]
    public void A_rollout_fails_as_soon_as_an_allocation_can_not_become_healthy_any_more(AllocationClientStatus status)
    {
        var wanted = Updating(Any.Job(count: 2), 1);
        var job = Settled(wanted with { TaskGroups = [wanted.TaskGroups[0] with { ReschedulePolicy = new ReschedulePolicy { Attempts = 0, Interval = TimeSpan.Zero, Unlimited = false } }] });
        job = _region.Register(Changed(job));
        _region.ProcessAll();

        _region.Report(status, false, [.. _region.Live(job).Where(a => a.JobVersion == job.Version)]);
        _region.Settle();

        var deployment = _region.DeploymentOf(job)!;
        Assert.Equal((DeploymentStatus.Failed, "Failed due to unhealthy allocations"), (deployment.Status, deployment.StatusDescription));
        Assert.Contains("of group app", deployment.StatusDetails, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rollout_fails_as_soon_as_an_allocation_that_was_healthy_fails_for_good()
    {
        var wanted = Updating(Any.Job(count: 2), 1);
        var job = _region.Register(wanted with { TaskGroups = [wanted.TaskGroups[0] with { ReschedulePolicy = new ReschedulePolicy { Attempts = 0, Interval = TimeSpan.Zero, Unlimited = false } }] });
        _region.ProcessAll();
        var first = _region.Live(job)[0];
        _region.Report(AllocationClientStatus.Running, true, first);

        _region.Report(AllocationClientStatus.Failed, true, first);
        _region.Settle();

        var deployment = _region.DeploymentOf(job)!;
        Assert.Equal((DeploymentStatus.Failed, "Failed due to unhealthy allocations"), (deployment.Status, deployment.StatusDescription));
    }

    [Theory]
    [InlineData(3000, "group app: 1 allocation can be placed only when resources become available (Not enough cpu on 5 nodes: 3000 MHz needed, n")]
    [InlineData(9000, "group app: 1 allocation can be placed only when a suitable node joins or the job changes (Not enough cpu on 5 nodes: 9000 MHz needed, n")]
    public void A_rollout_says_at_once_what_an_allocation_that_fits_on_no_node_waits_for(int cpu, string expected)
    {
        Settled(Any.Job("other", count: 5, cpu: 2000));
        var job = Settled(Updating(Any.Job(count: 2), 1));
        var group = job.TaskGroups[0];
        job = _region.Register(job with { TaskGroups = [group with { Tasks = [group.Tasks[0] with { Resources = new Resources { CpuMhz = cpu, MemoryMb = 256 } }] }] });
        _region.Settle();

        Assert.Contains(DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!), w => w.For == DeploymentWaitKind.Room && w.Text.StartsWith(expected, StringComparison.Ordinal));
    }

    [Fact]
    public void A_rollout_fails_when_the_next_attempt_would_come_after_its_deadline()
    {
        var job = Settled(Updating(Any.Job(count: 2), 1));
        job = _region.Register(Changed(job));
        _region.ProcessAll();
        var begun = _region.Now;
        for (var attempt = 0; _region.DeploymentOf(job)!.Active; attempt++)
        {
            _region.ProcessAll();
            _region.Report(AllocationClientStatus.Failed, false, [.. _region.Live(job).Where(a => a.JobVersion == job.Version)]);
            _region.Settle();
            if (_region.DeploymentOf(job)!.Active) _region.Now = _region.Now.AddSeconds(30 << attempt);
        }

        // Attempts after 30 s, 1 min, 2 min and 4 min; the next would come 8 min later.
        Assert.Equal(TimeSpan.FromSeconds(450), _region.Now - begun);
        Assert.Equal("Failed due to unhealthy allocations", _region.DeploymentOf(job)!.StatusDescription);
    }

    [Fact]
    public void What_makes_room_for_another_job_while_a_new_version_fails_comes_back_with_the_version_that_works()
    {
        _region.Table.Configuration = new SchedulerConfiguration { PreemptForService = true };
        var job = Settled(Updating(Any.Job(count: 3, cpu: 1000), 1) with { Priority = 10 });
        var second = _region.Register(Changed(job));
        _region.ProcessAll();
        _region.Report(AllocationClientStatus.Failed, false, [.. _region.Live(job).Where(a => a.JobVersion == second.Version)]);
        _region.Settle();
        var working = _region.Live(job);
        Assert.Equal(2, working.Count);

        var here = new Constraint { LeftTarget = "${node.unique.name}", Operand = "=", RightTarget = working[0].NodeName };
        Settled(Any.Job("urgent", cpu: 3500, constraints: here) with { Priority = 90 });

        Assert.Equal([job.Version, job.Version], _region.Live(job).Select(a => a.JobVersion));
        Assert.DoesNotContain(_region.Live(job), a => a.Id == working[0].Id);
    }

    [Fact]
    public void A_stagger_is_the_least_time_between_two_sets_of_replacements()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1, update => update with { Stagger = TimeSpan.FromSeconds(30) }));
        job = _region.Register(Changed(job));
        for (var updated = 1; updated <= 3; updated++)
        {
            _region.Settle();
            Assert.Equal(updated, _region.Live(job).Count(a => a.JobVersion == job.Version));
            if (updated == 3) break;

            _region.Now = _region.Now.AddSeconds(20);
            _region.Evaluate(job);
            _region.Settle();
            Assert.Equal(updated, _region.Live(job).Count(a => a.JobVersion == job.Version));
            Assert.Equal(_region.Now.AddSeconds(10), DeploymentRules.Next(_region.State, _region.DeploymentOf(job)!, _region.Now).Deadline);
            _region.Now = _region.Now.AddSeconds(10);
        }

        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_version_that_lowers_the_count_stops_the_others_when_its_canaries_are_promoted_and_not_when_they_fail()
    {
        var job = Settled(Updating(Any.Job(count: 4), 1, update => update with { Canary = 2 }));
        var fewer = Changed(job) with { TaskGroups = [Changed(job).TaskGroups[0] with { Count = 3 }] };
        var second = _region.Register(fewer);
        _region.ProcessAll();
        Assert.Equal((4, 2), (_region.Live(job).Count(a => a.JobVersion == job.Version), _region.Live(job).Count(a => a.Canary)));

        _region.Report(AllocationClientStatus.Failed, false, [.. _region.Live(job).Where(a => a.Canary)]);
        _region.Settle(clients: false);
        _region.Now = _region.Now.AddMinutes(11);
        _region.Change(_region.DeploymentOf(job)!, new DeploymentChange(_region.DeploymentOf(job)!.Id, DeploymentStatus.Failed, "by hand"));
        _region.Settle();
        Assert.Equal([0, 1, 2, 3], _region.Live(job).Where(a => a.JobVersion == job.Version).Select(a => a.NameIndex));
        Assert.DoesNotContain(_region.Live(job), a => a.JobVersion == second.Version);

        var third = _region.Register(Changed(fewer, "3"));
        _region.Settle();
        Assert.Equal((4, 2), (_region.Live(job).Count(a => a.JobVersion == job.Version), _region.Live(job).Count(a => a.Canary)));
        _region.Change(_region.DeploymentOf(job)!, new DeploymentChange(_region.DeploymentOf(job)!.Id, null, "", Promote: ["app"]));
        _region.Settle();

        Assert.Equal([0, 1, 2], _region.Live(job).Select(a => a.NameIndex));
        Assert.All(_region.Live(job), a => Assert.Equal(third.Version, a.JobVersion));
    }

    [Fact]
    public void A_version_that_lowers_the_count_gives_no_name_twice_when_it_replaces_failed_allocations_first()
    {
        var job = Settled(Updating(Any.Job(count: 6), 3, update => update));
        _region.Report(AllocationClientStatus.Failed, null, _region.Live(job)[0], _region.Live(job)[5]);
        _region.ProcessAll();
        _region.Register(Changed(job) with { TaskGroups = [Changed(job).TaskGroups[0] with { Count = 4 }] });

        _region.ProcessAll();
        Assert.Equal(_region.Live(job).Select(a => a.NameIndex).Distinct(), _region.Live(job).Select(a => a.NameIndex));

        _region.Settle();
        Assert.Equal([0, 1, 2, 3], _region.Live(job).Select(a => a.NameIndex));
    }

    [Fact]
    public void Without_a_deadline_the_first_unhealthy_allocation_fails_the_rollout()
    {
        var job = Settled(Updating(Any.Job(count: 2), 1, update => update with { ProgressDeadline = TimeSpan.Zero }));
        job = _region.Register(Changed(job));
        _region.ProcessAll();

        _region.Report(AllocationClientStatus.Running, false, [.. _region.Live(job).Where(a => a.JobVersion == job.Version)]);
        _region.WatchDeployments();

        Assert.Equal(DeploymentStatus.Failed, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_failed_rollout_with_auto_revert_goes_back_to_the_stable_version()
    {
        var first = Settled(Updating(Any.Job(count: 2), 1, update => update with { AutoRevert = true, ProgressDeadline = TimeSpan.Zero }));
        var bad = _region.Register(Changed(first));
        _region.ProcessAll();

        _region.Report(AllocationClientStatus.Running, false, [.. _region.Live(bad).Where(a => a.JobVersion == bad.Version)]);
        _region.Settle();

        var current = _region.State.FindJob(Any.IdOf(first))!.Job;
        Assert.Equal(2UL, current.Version);
        Assert.Equal(first.TaskGroups, current.TaskGroups);
        Assert.All(_region.Live(first), a => Assert.Equal(2UL, a.JobVersion));
    }

    [Fact]
    public void Canaries_run_beside_the_old_version_until_they_are_promoted()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1, update => update with { Canary = 1 }));
        Assert.DoesNotContain(_region.Live(job), a => a.Canary);
        job = _region.Register(Changed(job));
        _region.Settle();

        Assert.Equal(4, _region.Live(job).Count);
        Assert.Single(_region.Live(job), a => a.Canary && a.JobVersion == job.Version);
        var deployment = _region.DeploymentOf(job)!;
        Assert.Equal(DeploymentStatus.Running, deployment.Status);

        _region.Change(deployment, new DeploymentChange(deployment.Id, null, "promoted", Promote: ["app"]));
        _region.Settle();

        Assert.Equal([0, 1, 2], _region.Live(job).Select(a => a.NameIndex));
        Assert.All(_region.Live(job), a => Assert.Equal(job.Version, a.JobVersion));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void Healthy_canaries_promote_themselves_where_asked_to()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1, update => update with { Canary = 2, AutoPromote = true }));
        job = _region.Register(Changed(job));
        _region.Settle();

        Assert.Equal(3, _region.Live(job).Count);
        Assert.All(_region.Live(job), a => Assert.Equal(job.Version, a.JobVersion));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_version_with_canaries_that_raises_the_count_gives_every_allocation_a_name_of_its_own()
    {
        var job = Settled(Updating(Any.Job(count: 3, cpu: 100), 2, update => update with { Canary = 2, AutoPromote = true }));
        job = Changed(job);
        job = _region.Register(job with { TaskGroups = [job.TaskGroups[0] with { Count = 6 }] });
        _region.Settle();

        Assert.Equal([0, 1, 2, 3, 4, 5], _region.Live(job).Select(a => a.NameIndex));
        Assert.All(_region.Live(job), a => Assert.Equal(job.Version, a.JobVersion));
    }

    [Fact]
    public void Canaries_of_a_failed_rollout_are_stopped()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1, update => update with { Canary = 1 }));
        job = _region.Register(Changed(job));
        _region.ProcessAll();
        var deployment = _region.DeploymentOf(job)!;

        _region.Change(deployment, new DeploymentChange(deployment.Id, DeploymentStatus.Failed, "by hand"));
        _region.Settle();

        Assert.Equal(3, _region.Live(job).Count);
        Assert.All(_region.Live(job), a => Assert.NotEqual(job.Version, a.JobVersion));
    }

    [Fact]
    public void What_a_rollout_waits_for_is_told()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1, update => update with { Canary = 1 }));
        Assert.Empty(DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!));

        _region.Register(Changed(job));
        _region.ProcessAll();
        Assert.Equal(["group app: 1 of 1 canaries are not healthy yet"], DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!).Select(w => w.Text));
        _region.Settle();
        Assert.Equal(["group app: its canary is healthy and is waiting for promotion"], DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!).Select(w => w.Text));

        var deployment = _region.DeploymentOf(job)!;
        _region.Change(deployment, new DeploymentChange(deployment.Id, null, "promoted", Promote: ["app"]));
        _region.ProcessAll();
        Assert.Equal(["group app: 2 of 3 are not healthy yet, 1 of them not placed yet"], DeploymentRules.WaitsFor(_region.State, _region.DeploymentOf(job)!).Select(w => w.Text));
    }

    [Fact]
    public void A_paused_rollout_waits()
    {
        var job = Settled(Updating(Any.Job(count: 3), 1));
        job = _region.Register(Changed(job));
        _region.ProcessAll();
        var deployment = _region.DeploymentOf(job)!;
        _region.Change(deployment, new DeploymentChange(deployment.Id, DeploymentStatus.Paused, "by hand", Evaluate: false));

        _region.Settle();
        Assert.Equal(2, _region.Live(job).Count(a => a.JobVersion != job.Version));

        _region.Change(deployment, new DeploymentChange(deployment.Id, DeploymentStatus.Running, "by hand"));
        _region.Settle();
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void What_fails_during_a_rollout_is_placed_again()
    {
        var job = _region.Register(Updating(Any.Job(count: 2), 1));
        _region.ProcessAll();
        _region.Report(AllocationClientStatus.Failed, false, _region.Live(job)[0]);
        _region.Settle();
        _region.Now = _region.Now.AddSeconds(30);
        _region.Settle();

        Assert.Equal(2, _region.Live(job).Count);
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Fact]
    public void A_job_registered_anew_after_a_purge_begins_as_if_there_had_been_none()
    {
        var wanted = Updating(Any.Job(count: 3), 3, update => update with { Canary = 1 });
        wanted = wanted with { TaskGroups = [wanted.TaskGroups[0] with { ReschedulePolicy = new ReschedulePolicy { Attempts = 0, Interval = TimeSpan.Zero, Unlimited = false } }] };
        var job = Settled(wanted);
        _region.Report(AllocationClientStatus.Failed, false, [.. _region.Live(job)]);
        _region.Settle();
        _region.Stop(job, purge: true);
        _region.Settle();

        job = Settled(wanted);

        Assert.Equal(3, _region.Live(job).Count(a => !a.Canary && a.PreviousAllocation is null));
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(job)!.Status);
    }

    [Theory]
    [InlineData(1, null)]
    [InlineData(1, false)]
    [InlineData(3, null)]
    [InlineData(3, false)]
    public void An_update_that_only_changes_a_constraint_begins_with_the_instance_that_is_not_healthy(int count, bool? isHealthy)
    {
        var first = Updating(Any.Job(count: count), maxParallel: 1);
        _region.Register(first);
        _region.ProcessAll();
        var old = _region.Live(first);
        _region.Report(AllocationClientStatus.Running, true, [.. old.SkipLast(1)]);
        _region.Report(AllocationClientStatus.Running, isHealthy, old[^1]);
        _region.Add(Any.Node(6, datacenter: "dc2") with { ComputedClass = "v2" });

        var moved = _region.Register(first with { Constraints = [new Constraint { LeftTarget = "${node.datacenter}", Operand = "=", RightTarget = "dc2" }] });
        _region.ProcessAll();

        var replacement = Assert.Single(_region.Live(moved), allocation => allocation.JobVersion == moved.Version);
        Assert.Equal(old[^1].Id, replacement.PreviousAllocation);
        _region.Settle();
        Assert.Equal(DeploymentStatus.Successful, _region.DeploymentOf(moved)!.Status);
    }

    private Job Settled(Job job)
    {
        var registered = _region.Register(job);
        _region.Settle();
        return registered;
    }

    private static Job Updating(Job job, int maxParallel, Func<UpdateStrategy, UpdateStrategy>? with = null)
    {
        var update = new UpdateStrategy { MaxParallel = maxParallel, HealthCheck = "task_states", ProgressDeadline = TimeSpan.FromMinutes(10) };
        return job with { TaskGroups = [job.TaskGroups[0] with { Update = with is null ? update : with(update) }] };
    }

    private static Job Changed(Job job, string value = "2")
    {
        var group = job.TaskGroups[0];
        return job with { TaskGroups = [group with { Tasks = [group.Tasks[0] with { Env = Contracts.Collections.EquatableMap.Of(("V", value)) }] }] };
    }
}
