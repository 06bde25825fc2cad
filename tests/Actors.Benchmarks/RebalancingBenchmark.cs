using System.Diagnostics;
using Actors.Operations.Balance;
using Actors.Scheduling.Nodes;

namespace Actors.Benchmarks;

internal sealed class RebalancingBenchmark : IBenchmark
{
    public string Name => "rebalancing";

    public string What => "one review of 100,000 allocations on 5,000 nodes, in memory";

    public Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var region = new SchedulingRegion(5_000, racks: 50);
        for (var number = 0; number < 1_000; number++) region.Evaluate(region.Register(SchedulingRegion.Service($"job{number}", 100, spread: false)));

        var scope = new BalanceScope { IsRequested = true, TrustsNewNodes = true };
        var table = FindBest(() => NodeTable.Build(region.State));
        var review = FindBest(() => BalanceRules.Plan(region.State, scope, SchedulingRegion.Now));
        report.AtMost("one pass over all jobs", review, "ms", baseline: ("building the node table", table));
        return Task.CompletedTask;
    }

    private static double FindBest(Func<object> work) => Enumerable.Range(0, 5).Min(_ =>
    {
        var watch = Stopwatch.StartNew();
        work();
        return watch.Elapsed.TotalMilliseconds;
    });
}
