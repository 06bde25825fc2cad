using Actors.Contracts.Allocations;
using Actors.Contracts.Operators;
using Actors.Scheduling.Quotas;
using Actors.Scheduling.Tests.Support;

namespace Actors.Scheduling.Tests.Quotas;

public class QuotaSpecs
{
    private static Region With(int memory)
    {
        var region = new Region();
        region.Add(Any.Node(1), Any.Node(2));
        region.Append("operator", new QuotaApplied(new Quota { Name = "small", MemoryMb = memory }, "request-1", region.Now));
        region.Append("operator", new NamespaceApplied(new Namespace { Name = "default", Quota = "small" }, "request-2", region.Now));
        return region;
    }

    [Fact]
    public void Only_as_many_allocations_are_placed_as_the_quota_allows()
    {
        var region = With(memory: 1000);
        var job = region.Register(Any.Job(count: 5, memory: 300));

        region.Settle();

        Assert.Equal(3, region.Live(job).Count);
        var failed = region.State.Evaluations.First(e => e.FailedGroups.Count > 0).FailedGroups["app"];
        Assert.Equal(["small: memory exhausted (300 MiB needed, 100 of 1000 MiB left)"], failed.QuotaExhausted);
        Assert.Equal(1, failed.CoalescedFailures);
        Assert.Equal(900, QuotaUsage.Of(region.State, region.State.Operator.Quotas["small"]).MemoryMb);
    }

    [Fact]
    public void Jobs_share_the_quota_and_get_what_others_give_back()
    {
        var region = With(memory: 1000);
        var first = region.Register(Any.Job("first", count: 3, memory: 300));
        region.Settle();
        var second = region.Register(Any.Job("second", count: 2, memory: 300));
        region.Settle();
        Assert.Empty(region.Live(second));

        region.Stop(first);
        region.Settle();

        Assert.Equal(2, region.Live(second).Count);
    }

    [Fact]
    public void A_plan_that_is_not_in_the_log_yet_counts_against_the_quota()
    {
        var region = With(memory: 1000);
        var first = region.Register(Any.Job("first", count: 2, memory: 300));
        var second = region.Register(Any.Job("second", count: 2, memory: 300));

        var plans = region.State.Evaluations.ToList().ConvertAll(region.Plan);
        foreach (var plan in plans) region.Commit(plan);

        Assert.Equal(3, region.Live(first).Count + region.Live(second).Count);
    }

    [Fact]
    public void An_instance_whose_replacement_does_not_fit_keeps_its_share()
    {
        var region = With(memory: 1000);
        region.Deploy(Any.Job(count: 2, memory: 500), parallel: 2);

        region.Deploy(Any.Job(count: 2, memory: 800), parallel: 2);

        Assert.Equal(1000, QuotaUsage.Of(region.State, region.State.Operator.Quotas["small"]).MemoryMb);
    }

    [Fact]
    public void A_raised_quota_wakes_those_who_wait()
    {
        var region = With(memory: 300);
        var job = region.Register(Any.Job(count: 2, memory: 300));
        region.Settle();
        Assert.Single(region.Live(job));

        region.Append("operator", new QuotaApplied(new Quota { Name = "small", MemoryMb = 600 }, "request-3", region.Now));
        region.Settle();

        Assert.Equal(2, region.Live(job).Count);
    }

    [Fact]
    public void A_new_version_needs_no_room_beside_the_old_one()
    {
        var region = With(memory: 600);
        var job = region.Register(Any.Job(count: 2, memory: 300));
        region.Settle();

        var next = region.Register(Any.Job(count: 2, memory: 299));
        region.Settle();

        Assert.Equal(2, region.Live(next).Count(a => a.JobVersion == next.Version && a.ClientStatus == AllocationClientStatus.Running));
        Assert.Equal(job.Version + 1, next.Version);
    }
}
