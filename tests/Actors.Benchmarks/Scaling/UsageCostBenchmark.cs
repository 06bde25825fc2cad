using Actors.Benchmarks.Daily;
using Actors.Testing;

namespace Actors.Benchmarks.Scaling;

/// <summary>Two equal regions side by side. The nodes of one report so seldom that it measures and scales nothing.</summary>
internal sealed class UsageCostBenchmark : IBenchmark
{
    private const int Nodes = 5_000;

    // Simulated tasks use 1 % of a core, so the count is right as it is.
    private const string ScaledJob = """
        job "scaled" {
          group "app" {
            count = 100
            scaling {
              min = 1
              max = 200
              policy {
                check "cpu" {
                  query = "avg_cpu"
                  strategy "target-value" { target = 1 }
                }
              }
            }
            task "main" {
              driver = "mock_driver"
              config { run_for = "24h" }
            }
          }
        }
        """;

    private static readonly TimeSpan Settling = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Measured = TimeSpan.FromMinutes(3);

    public string Name => "usage-cost";

    public string What => "what history, scaling and advice cost a leader with 5,000 nodes and 100,000 allocations, a tenth of them scaled";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeInStepAsync(report, cancellationToken);
        using var folder = new TemporaryFolder("bench-usage-");
        await File.WriteAllTextAsync(folder.At("scaled.nomad.hcl"), ScaledJob, cancellationToken);
        await File.WriteAllTextAsync(folder.At("seldom.hocon"), "actors.server.scaling { jobs = off, interval = 24h }", cancellationToken);
        await using var measuring = new ComparedAgent(program, "-server", "-bootstrap-expect", "1");
        await using var baseline = new ComparedAgent(program, "-server", "-bootstrap-expect", "1", "-config", folder.At("seldom.hocon"));
        await using var measuringFleet = await StartFleetAsync(program, measuring);
        await FillAsync(program, measuring, folder.At("scaled.nomad.hcl"));
        await using var baselineFleet = await StartFleetAsync(program, baseline);
        await FillAsync(program, baseline, folder.At("scaled.nomad.hcl"));

        await report.PauseAsync("the servers to settle", Settling, cancellationToken);
        var costs = await Task.WhenAll(MeasureAsync(measuring, cancellationToken), MeasureAsync(baseline, cancellationToken));
        report.AtMost("processor time", costs[0].Percent, "% of a core", costs[1].Percent + 5, ("without", costs[1].Percent));
        report.AtMost("anonymous memory", costs[0].Megabytes, "MB", costs[1].Megabytes + 100, ("without", costs[1].Megabytes));
        report.AtMost("events in the log", costs[0].Events, "", 0);
        var jobs = (await measuring.Api.GetAsync("/v1/usage"))["Jobs"]!.AsArray();
        report.AtLeast("allocations in the last round", jobs.Sum(job => (double?)job!["Values"]!["Instances"] ?? 0), "", 100_000);
    }

    private static async Task<PbmProcess> StartFleetAsync(string program, ComparedAgent server)
    {
        await server.ReadyAsync(nodes: 0);
        return PbmProcess.StartProgram(program, ["bench", "clients", "-address", $"http://{server.Api.Address}", "-json", "-count", $"{Nodes}", "-cpu", "2200"]);
    }

    private static async Task FillAsync(string program, ComparedAgent server, string scaledJob)
    {
        string[] submit = ["bench", "jobs", "-address", $"http://{server.Api.Address}", "-json", "-count", "100"];
        await DailyBenchmark.RunProgramAsync(program, [.. submit, "-jobs", "900"]);
        await DailyBenchmark.RunProgramAsync(program, [.. submit, "-jobs", "100", scaledJob]);
    }

    private static async Task<(double Percent, double Megabytes, long Events)> MeasureAsync(ComparedAgent server, CancellationToken cancellationToken)
    {
        var (index, before) = (await IndexAsync(server), ProcessUsage.Of(server.Process));
        await Task.Delay(Measured, cancellationToken);
        var after = ProcessUsage.Of(server.Process);
        return (100 * (after.Processor - before.Processor) / Measured, after.AnonymousBytes / 1e6, await IndexAsync(server) - index);
    }

    private static async Task<long> IndexAsync(ComparedAgent server) =>
        long.Parse((string)(await server.Api.GetAsync("/v1/agent/self"))["stats"]!["raft"]!["applied_index"]!, System.Globalization.CultureInfo.InvariantCulture);
}
