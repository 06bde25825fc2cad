using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Scheduling.Tests.Support;
using Actors.State.Jobs;
using static Actors.Scheduling.Tests.Support.BalancedRegion;

namespace Actors.Scheduling.Tests.Properties;

public sealed class BalanceProperties
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Rebalancing_ends_keeps_every_group_serving_and_violates_no_constraint(int seed)
    {
        var random = new Random(seed);
        var region = new Region();
        region.Add(RandomNode(random, 1, rack: "r0"), RandomNode(random, 2, rack: "r1"));
        var jobs = Enumerable.Range(1, random.Next(2, 6)).Select(number => RandomJob(random, number)).ToList();
        region.Submit(jobs);
        region.Add([.. Enumerable.Range(3, random.Next(1, 5)).Select(number => RandomNode(random, number, $"r{random.Next(3)}"))]);
        region.Settle();
        var serving = jobs.ToDictionary(job => job.Id, job => CountServing(region, job));

        var moves = 0;
        while (region.StartMoves(Requested) is > 0 and var started)
        {
            moves += started;
            Assert.InRange(moves, 0, 3 * serving.Values.Sum());
            Action[] steps = [() => region.ProcessAll(), () => region.Converge(), region.EvaluateMoves, () => region.Settle()];
            foreach (var step in steps)
            {
                step();
                Assert.All(jobs, job => Assert.True(CountServing(region, job) >= serving[job.Id] - (job.TaskGroups[0].Update is null ? 1 : 0)));
            }
        }

        region.Now += TimeSpan.FromDays(8);
        Assert.Empty(region.Plan(Requested).Moves);
        Assert.All(jobs, job => Assert.Equal(serving[job.Id], CountServing(region, job)));
        Assert.All(jobs.Where(job => job.Constraints.Count > 0).SelectMany(region.Live), instance => Assert.NotEqual("r1", RackOf(region, instance)));
        foreach (var job in jobs.Where(job => job is { Constraints.Count: 0, Spreads.Count: 0, Affinities.Count: 0 }))
        {
            var counts = region.State.Nodes.Select(node => region.Live(job).Count(instance => instance.NodeId == node.Id)).ToList();
            Assert.InRange(counts.Max() - counts.Min(), 0, 1);
        }
    }

    private static string RackOf(Region region, Allocation instance) => region.State.FindNode(instance.NodeId)!.Meta["rack"];

    private static int CountServing(Region region, Job job) => region.Live(job).Count(instance => instance.Serves());

    private static Node RandomNode(Random random, int number, string rack) => Any.Node(number, memory: random.Next(30, 60) * 100) with
    {
        Meta = new Dictionary<string, string> { ["rack"] = rack },
        ComputedClass = rack,
    };

    private static Job RandomJob(Random random, int number)
    {
        var job = Any.Job($"web{number}", count: random.Next(1, 7), cpu: 10, memory: 100);
        if (random.Next(3) > 0) job = job.Overlapping();
        var target = new SpreadTarget { Value = $"r{random.Next(3)}", Percent = (byte)random.Next(10, 101) };
        return random.Next(6) switch
        {
            0 => job with { Constraints = [new Constraint { LeftTarget = "${meta.rack}", Operand = "!=", RightTarget = "r1" }] },
            1 => job with { Spreads = [new Spread { Attribute = "${meta.rack}" }] },
            2 => job with { Spreads = [new Spread { Attribute = "${meta.rack}", SpreadTargets = [target] }, new Spread { Attribute = "${node.unique.name}" }] },
            3 => job with { Affinities = [new Affinity { LeftTarget = "${meta.rack}", Operand = "=", RightTarget = "r2", Weight = 50 }] },
            _ => job,
        };
    }
}
