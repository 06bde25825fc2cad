using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>Works off a queue of short runs on one agent in dev mode, on Actors and on Nomad.</summary>
internal sealed class BatchQueueBenchmark : IBenchmark
{
    private const int Runs = 1000;

    // The agent has 100,000 MB, so ten runs fit.
    private const string JobFile = """
        job "run" {
          type = "batch"
          parameterized {}
          group "main" {
            task "true" {
              driver = "raw_exec"
              config {
                command = "/bin/true"
              }
              resources {
                cpu    = 10
                memory = 9900
              }
            }
          }
        }
        """;

    private static readonly TimeSpan WorkWithin = TimeSpan.FromMinutes(15);

    public string Name => "batch-queue";

    public string What => $"{Runs} waiting runs of /bin/true with room for ten, compared with Nomad";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        if (RequiredPrograms.FindMissing(("nomad", "nomad")) is not null)
            throw new InvalidOperationException("nomad is missing. To install it: micromamba create -p DIR -c conda-forge nomad=1.11.3, with DIR/bin in PATH");

        var actors = await MeasureAsync(report, await PublishedPbm.MakeInStepAsync(report, cancellationToken), cancellationToken);
        var nomad = await MeasureAsync(report, ComparedAgent.Nomad, cancellationToken);
        report.AtMost("node eligible → all runs have ended", actors.Seconds, "s", bar: nomad.Seconds / 15, baseline: ("Nomad", nomad.Seconds));
        report.AtMost("most later runs that were placed before a run", actors.PlacedBefore, "runs", bar: 10, baseline: ("Nomad", nomad.PlacedBefore));
        report.AtMost("most later runs whose process started before", actors.StartedBefore, "runs", baseline: ("Nomad", nomad.StartedBefore));
    }

    private static async Task<Result> MeasureAsync(Report report, string program, CancellationToken cancellationToken)
    {
        var name = ComparedAgent.NameOf(program);
        await using var agent = new ComparedAgent(program, "-dev");
        var api = agent.Api;
        await agent.ReadyAsync(nodes: 1);
        await SetEligibilityAsync(api, "ineligible");
        await api.RunAsync(JobFile);
        var runs = new List<string>();
        await report.StepAsync($"{name}: the runs to be dispatched", WorkWithin, async _ =>
        {
            while (runs.Count < Runs) runs.Add((string)(await api.PutAsync("/v1/job/run/dispatch", new JsonObject()))["DispatchedJobID"]!);
        }, cancellationToken);
        await report.PauseAsync($"{name}: their evaluations to block", TimeSpan.FromSeconds(5), cancellationToken);

        var watch = Stopwatch.StartNew();
        await SetEligibilityAsync(api, "eligible");
        await report.StepAsync($"{name}: the runs to end", WorkWithin, async limit =>
        {
            while ((int)(await api.GetAsync("/v1/job/run/summary"))["Children"]!["Dead"]! < Runs) await Task.Delay(100, limit);
        }, cancellationToken);
        var seconds = watch.Elapsed.TotalSeconds;

        var completed = (await api.GetAsync("/v1/allocations")).AsArray().Where(allocation => (string?)allocation!["ClientStatus"] == "complete");
        var byRun = completed.ToDictionary(allocation => (string)allocation!["JobID"]!);
        var inOrder = runs.ConvertAll(run => byRun[run]!);
        return new Result(seconds, CountOvertakers(inOrder.ConvertAll(run => (long)run["CreateIndex"]!)), CountOvertakers(inOrder.ConvertAll(StartOf)));
    }

    private static long StartOf(JsonNode allocation) =>
        DateTimeOffset.Parse((string)allocation["TaskStates"]!["true"]!["StartedAt"]!, CultureInfo.InvariantCulture).UtcTicks;

    private static int CountOvertakers(List<long> times) => times.Select((time, index) => times.Skip(index).Count(later => later < time)).Max();

    private static async Task SetEligibilityAsync(AgentApi api, string eligibility)
    {
        var node = (string)(await api.GetAsync("/v1/nodes"))[0]!["ID"]!;
        await api.PutAsync($"/v1/node/{node}/eligibility", new JsonObject { ["NodeID"] = node, ["Eligibility"] = eligibility });
    }

    private sealed record Result(double Seconds, int PlacedBefore, int StartedBefore);
}
