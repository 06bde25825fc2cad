using Actors.Operations.Capacity;
using Actors.Server.Hosting;
using Actors.Server.Machines;
using Actors.Server.Sizing;
using Actors.Server.Usage;
using Actors.State;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Actors.Benchmarks.Scaling;

/// <summary>The work of an hour, done without pauses on a region in memory.</summary>
internal sealed class SizingCostBenchmark : IBenchmark
{
    private const int Nodes = 5_000;
    private const int Allocations = 100_000;
    private const int PerJob = Allocations / TaskProfiles.MaxTasks;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    /// <summary>That of a region of this size.</summary>
    private static readonly TimeSpan RoundInterval = TimeSpan.FromSeconds(30);

    public string Name => "sizing-cost";

    public string What => "what advice on sizes and machines costs with 5,000 nodes and 100,000 allocations of 10,000 tasks, without servers";

    public Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var region = new SchedulingRegion(Nodes, racks: 100);
        for (var i = 0; i < TaskProfiles.MaxTasks; i++) region.Evaluate(region.Register(SchedulingRegion.Service($"job-{i}", PerJob, spread: false)));
        MeasureProfiles(report, region);
        MeasureSurveys(report, region.State);
        region.Evaluate(region.Register(SchedulingRegion.Service("waiting", count: 3_500, spread: false, cpu: 3_900)));
        MeasureSurveys(report, region.State);
        return Task.CompletedTask;
    }

    private static void MeasureProfiles(Report report, SchedulingRegion region)
    {
        using var folder = new TemporaryFolder("bench-sizing-");
        var round = RoundOf(region.State);
        List<RegionState> states = [];
        foreach (var job in region.State.Jobs.Take((int)(Hour / RoundInterval)))
        {
            region.FailOne(job.Job);
            states.Add(region.State);
        }

        var before = GC.GetTotalMemory(forceFullCollection: true);
        var profiles = new TaskProfiles(new ServerOptions { DataDir = folder.Path }, NullLogger<TaskProfiles>.Instance);
        var percent = PercentOfCore(states.Count, i => profiles.Observe(round with { At = round.At + (RoundInterval * i) }, states[i]));
        report.AtMost("profiles: processor time", percent, "% of a core", 0.5);
        report.AtMost("profiles: memory", (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6, "MB", 20);
        report.AtMost("profiles: file", new FileInfo(folder.At("sizing.bin")).Length / 1e6, "MB");
        GC.KeepAlive((profiles, round, states));
    }

    private static void MeasureSurveys(Report report, RegionState state)
    {
        PoolAdvice? advice = null;
        var (count, before) = ((int)(Hour / (MachineAdvisor.KeptPerAllocation * Allocations)), GC.GetTotalAllocatedBytes());
        var percent = PercentOfCore(count, _ => advice = CapacityRules.Advise(state, [], new HashSet<string>(), SchedulingRegion.Now).Single());
        report.Note($"{advice!.Missing} nodes missing, {advice.Spare.Count} superfluous");
        report.AtMost("machines: processor time", percent, "% of a core", 0.5);
        report.AtMost("machines: allocated for one survey", (GC.GetTotalAllocatedBytes() - before) / 1e6 / count, "MB");
    }

    private static double PercentOfCore(int times, Action<int> work)
    {
        var before = Environment.CpuUsage.TotalTime;
        for (var i = 0; i < times; i++) work(i);
        return 100 * (Environment.CpuUsage.TotalTime - before) / Hour;
    }

    private static UsageRound RoundOf(RegionState state)
    {
        var task = new TaskUse();
        for (var i = 0; i < PerJob; i++)
        {
            task.CpuMhz.Add(50 + i);
            task.MemoryMb.Add(40 + i);
        }

        var round = new UsageRound(SchedulingRegion.Now, RoundInterval);
        foreach (var job in state.Jobs) round.Jobs[job.Id] = new JobUse(job.Job) { Groups = { ["app"] = new GroupUse { Tasks = { ["main"] = task } } } };
        return round;
    }
}
