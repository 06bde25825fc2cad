using System.Globalization;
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
    public void A_group_of_a_large_job_costs_about_as_much_as_one_of_a_small_job()
    {
        // The smaller of two, because garbage collections count too.
        var small = Math.Min(ProcessorTimePerGroup(500), ProcessorTimePerGroup(500));
        var large = ProcessorTimePerGroup(8_000);

        Assert.InRange(large / small, 0, 5);
    }

    // The thread's own time: other tests and other programs do not count.
    private static double ProcessorTimePerGroup(int groups)
    {
        var region = new Region();
        region.Add(Any.Node(1, cpu: 100_000, memory: 100_000, disk: 10_000_000));
        var before = ThreadNanoseconds();
        foreach (var memory in (int[])[1, 2])
        {
            var job = region.Register(JobWith(groups, memory));
            region.ProcessAll();
            Assert.Equal(groups, region.Live(job).Count(a => a.JobVersion == job.Version));
        }

        return (ThreadNanoseconds() - before) / groups;
    }

    private static double ThreadNanoseconds() => double.Parse(File.ReadAllText("/proc/thread-self/schedstat").Split(' ')[0], CultureInfo.InvariantCulture);

    private static Job JobWith(int groups, int memory) => Any.Job() with { TaskGroups = [.. Enumerable.Range(0, groups).Select(i => Any.Group($"group-{i:00000}", cpu: 1, memory: memory))] };
}
