using Actors.Testing;

namespace Actors.Benchmarks.Daily;

internal sealed class PausesBenchmark : IBenchmark
{
    private const int Updates = 30;
    private const int ReadsPerUpdate = 30;
    private const int SimulatedNodes = 4;

    private static readonly TimeSpan ReadEvery = TimeSpan.FromSeconds(4);

    public string Name => "pauses";

    public string What => "the longest pause of a small region's agent in an hour of reads and updates";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var pbm = Path.ChangeExtension(PbmProcess.Program, null);
        await using var agent = new ComparedAgent(pbm, "-dev");
        await agent.ReadyAsync(nodes: 1);
        await using var fleet = PbmProcess.StartProgram(pbm, ["bench", "clients", $"-address=http://{agent.Api.Address}", $"-count={SimulatedNodes}"]);
        await agent.ReadyAsync(nodes: 1 + SimulatedNodes);

        var first = await CollectorCounts.ReadAsync(agent.Api);
        var (last, longest) = (first, 0.0);
        for (var read = 0; read < Updates * ReadsPerUpdate; read++)
        {
            if (read % ReadsPerUpdate == 0) await agent.Api.RunAsync(JobOf(release: read));
            await Task.Delay(ReadEvery, cancellationToken);
            await agent.Api.AllocationsAsync("shop");

            // No single pause was longer than all between two readings together.
            var now = await CollectorCounts.ReadAsync(agent.Api);
            var paused = (now.PausedSeconds - last.PausedSeconds) * 1000;
            if (paused > longest) report.Note($"{paused:0} ms after {read * ReadEvery}, with {now.FullCollections - last.FullCollections} full collections");
            (last, longest) = (now, Math.Max(longest, paused));
        }

        report.AtMost("longest pause", longest, "ms", 50);
        report.AtMost("collections of the whole heap", last.FullCollections - first.FullCollections, "");
        report.AtMost("resident memory at the end", agent.Process.ResidentBytes >> 20, "MiB");
    }

    private static string JobOf(int release) => $$"""
        job "shop" {
          update {
            max_parallel     = 10
            min_healthy_time = "1s"
          }
          group "web" {
            count = 30
            task "main" {
              driver = "mock_driver"
              config { run_for = "2h" }
              env { RELEASE = "{{release}}" }
              resources {
                cpu    = 20
                memory = 20
              }
            }
          }
        }
        """;
}
