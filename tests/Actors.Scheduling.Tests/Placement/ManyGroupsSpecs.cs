using Actors.Contracts.Jobs;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;

namespace Actors.Scheduling.Tests.Placement;

public class ManyGroupsSpecs
{
    [Theory]
    [InlineData(3)]
    [InlineData(100)]
    public void Groups_are_found_by_name_in_each_version(int groups)
    {
        var job = JobWith(groups, memory: 1);
        var fewer = job with { TaskGroups = [.. job.TaskGroups.Skip(1)] };

        Assert.All(job.TaskGroups, group => Assert.Same(group, job.GroupNamed(group.Name)));
        Assert.Null(fewer.GroupNamed(job.TaskGroups[0].Name));
    }

    [Fact]
    public void A_job_with_many_groups_gets_one_index_for_all_searches()
    {
        var job = JobWith(5_000, memory: 1);
        var start = GC.GetAllocatedBytesForCurrentThread();

        job.GroupNamed("absent");
        var indexed = GC.GetAllocatedBytesForCurrentThread();
        foreach (var group in job.TaskGroups.AsSpan()) job.GroupNamed(group.Name);
        var searched = GC.GetAllocatedBytesForCurrentThread();

        Assert.InRange(indexed - start, 100_000, 500_000);
        Assert.InRange(searched - indexed, 0, 20_000);
    }

    [Fact]
    public void Each_of_many_groups_is_spread_over_the_nodes_by_its_own_allocations()
    {
        var region = new Region();
        region.Add(Any.Node(1), Any.Node(2));
        var single = JobWith(30, memory: 1);
        region.Register(single);
        region.Settle();

        var job = region.Register(single with { TaskGroups = single.TaskGroups.Map(group => group with { Count = 2 }) });
        region.Settle();

        Assert.Equal(60, region.Live(job).DistinctBy(a => (a.TaskGroup, a.NodeId)).Count());
    }

    private static Job JobWith(int groups, int memory) => Any.Job() with { TaskGroups = [.. Enumerable.Range(0, groups).Select(i => Any.Group($"group-{i:00000}", cpu: 1, memory: memory))] };
}
