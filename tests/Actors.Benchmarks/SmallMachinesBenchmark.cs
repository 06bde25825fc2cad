using System.Diagnostics;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>
/// Three servers on machines that may use a whole core for a while, but a twentieth on average. First they start and place work at full speed. Then they
/// rest, and must stay below that average. At last their savings are spent, and they get no more than the twentieth.
/// </summary>
internal sealed class SmallMachinesBenchmark : IBenchmark
{
    private const int Nodes = 50;
    private const int Jobs = 10;
    private const int Count = 100;
    private const int LaterJobs = 10;
    private const double Share = 0.05;

    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Measured = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan BetweenJobs = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StepWithin = TimeSpan.FromMinutes(5);

    public string Name => "small-machines";

    public string What => $"three servers with {SmallMachine.Mebibytes} MB and a twentieth of a core each, {Nodes} simulated clients and {Jobs * Count:#,0} allocations";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeInStepAsync(report, cancellationToken);
        using SmallMachine first = new(), second = new(), third = new();
        SmallMachine[] machines = [first, second, third];
        await using var region = await BenchmarkRegion.StartAsync(program, isReplicated: true, machines);
        await using var fleet = PbmProcess.StartProgram(program, ["bench", "clients", "-address", region.Address, "-count", $"{Nodes}"]);
        await report.StepAsync($"{Jobs * Count:#,0} allocations to run", StepWithin, _ => FillAsync(program, region), cancellationToken);
        report.AtMost("processor time of the busiest server until all run", SecondsOf(machines).Max(), "s");
        report.AtMost("its machine's memory then, with cached files", machines.Max(machine => machine.Used.Memory) / 1048576.0, "MiB", SmallMachine.Mebibytes);

        await report.PauseAsync("the servers to settle", Settling, cancellationToken);
        var (before, watch) = (SecondsOf(machines), Stopwatch.StartNew());
        await report.PauseAsync("the measurement", Measured, cancellationToken);
        report.AtMost("busiest server at rest", 100 * SecondsOf(machines).Zip(before, (now, then) => now - then).Max() / watch.Elapsed.TotalSeconds, "% of a core", 100 * Share);

        Array.ForEach(machines, machine => machine.Allow(Share));
        try
        {
            await ThrottledAsync(report, region.Api, cancellationToken);
        }
        finally
        {
            Array.ForEach(machines, machine => machine.Allow(cores: 1));
        }

        var allocations = (await region.Api.GetAsync("/v1/allocations")).AsArray();
        report.AtMost("allocations that were lost or replaced", allocations.Count(allocation => (string?)allocation!["ClientStatus"] != "running"), "", 0);
        report.AtMost("servers that ended", Enumerable.Range(0, 3).Count(i => !region.Three.Process(i).Running), "", 0);
    }

    private static double[] SecondsOf(SmallMachine[] machines) => [.. machines.Select(machine => machine.Used).Select(used => used.UserSeconds + used.SystemSeconds)];

    private static async Task FillAsync(string program, BenchmarkRegion region)
    {
        await region.Api.ReadyAsync(Nodes);
        await using var work = PbmProcess.StartProgram(program, ["bench", "jobs", "-address", region.Address, "-jobs", $"{Jobs}", "-count", $"{Count}", "-timeout", "2m"]);
        if (await work.EndAsync(StepWithin) != 0)
            throw new InvalidOperationException($"the allocations do not run:\n{work.Output}");
    }

    private static async Task ThrottledAsync(Report report, AgentApi api, CancellationToken cancellationToken)
    {
        var running = new Samples();
        await report.StepAsync($"{LaterJobs} jobs to run with a twentieth of a core", 2 * StepWithin, async limit =>
        {
            for (var i = 0; i < LaterJobs; i++)
            {
                await Task.Delay(BetweenJobs, limit);
                var (name, submitted) = ($"later-{i}", Stopwatch.StartNew());
                await Eventually.DespiteHttpErrors.IsSoAsync(
                    async () => await api.PutAsync("/v1/jobs", ReplicatedServersBenchmark.Job(name)) is not null, $"{name} is accepted", StepWithin);

                // Asking more often would use up the server's share.
                while (!await IsRunningAsync(api, name))
                    await Task.Delay(TimeSpan.FromMilliseconds(500), limit);
                running.Add(submitted.Elapsed.TotalSeconds);
            }
        }, cancellationToken);
        report.AtMost($"with a twentieth of a core: job submitted → runs, p50 of {LaterJobs}", running.Median, "s");
        report.AtMost("  the slowest", running.Percentile(1), "s");
    }

    private static async Task<bool> IsRunningAsync(AgentApi api, string job)
    {
        try
        {
            return (await api.AllocationsAsync(job)).Any(allocation => (string?)allocation["ClientStatus"] == "running");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            // A throttled leader may lose its followers. The election counts as waiting.
            return false;
        }
    }
}
