using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Faults;

namespace Actors.Benchmarks;

/// <summary>What a small region of three servers costs and withstands: the memory of a server, how soon one that was stopped is there again, and how long nothing goes on when the leader is killed.</summary>
internal sealed class ReplicatedServersBenchmark : IBenchmark
{
    private const int Nodes = 50;
    private const int Jobs = 10;
    private const int Count = 100;
    private const int Starts = 5;
    private const int Kills = 20;

    public string Name => "replicated-servers";

    public string What => "memory, start and failover of three servers that replicate the log, with 50 simulated clients and 1,000 allocations";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        var program = await PublishedPbm.MakeAsync(cancellationToken);
        await using var region = await BenchmarkRegion.StartAsync(program, isReplicated: true);
        await using var fleet = PbmProcess.StartProgram(program, ["bench", "clients", "-address", region.Address, "-count", $"{Nodes}"]);
        try
        {
            await region.Api.ReadyAsync(Nodes);
            await using var work = PbmProcess.StartProgram(program, ["bench", "jobs", "-address", region.Address, "-jobs", $"{Jobs}", "-count", $"{Count}", "-timeout", "2m"]);
            if (await work.EndAsync(TimeSpan.FromMinutes(3)) != 0)
                throw new InvalidOperationException($"the allocations do not run:\n{work.Output}");
            await MemoryAsync(report, region, cancellationToken);
            await StartsAsync(report, region.Three);
            await FailoverAsync(report, region.Three, cancellationToken);
        }
        finally
        {
            await fleet.StopAsync();
        }
    }

    private static async Task MemoryAsync(Report report, BenchmarkRegion region, CancellationToken cancellationToken)
    {
        // It grows with garbage until the server packs its heap again.
        await Task.Delay(TimeSpan.FromSeconds(30), cancellationToken);
        var memory = new Samples();
        for (var i = 0; i < 60; i++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
            memory.Add(region.ResidentBytes / 1048576.0);
        }

        report.AtMost("memory of the server that has most (resident), the most within a minute", memory.Percentile(1), "MiB", 200);
    }

    private static async Task StartsAsync(Report report, ThreeServers servers)
    {
        var ready = new Samples();
        for (var i = 0; i <= Starts; i++)
        {
            await servers.StopServerAsync(i % 3);
            var started = Stopwatch.StartNew();
            servers.StartServer(i % 3);
            await servers.Servers[i % 3].ReadyAsync(nodes: 1);
            if (i > 0)
                ready.Add(started.Elapsed.TotalMilliseconds);
        }

        report.AtMost($"a server's start until it answers, p50 of {Starts}", ready.Median, "ms", 3000);
        report.AtMost("  the slowest", ready.Percentile(1), "ms");
    }

    private static async Task FailoverAsync(Report report, ThreeServers servers, CancellationToken cancellationToken)
    {
        var (written, placed) = (new Samples(), new Samples());
        await using var load = new AcknowledgedWrites(servers, writers: 3, pause: TimeSpan.FromMilliseconds(20));
        for (var i = 0; i < Kills; i++)
        {
            foreach (var server in servers.Servers)
            {
                await Eventually.DespiteHttpErrors.IsSoAsync(
                    async () => (await server.GetAsync("/v1/operator/autopilot/health"))["Servers"]!.AsArray() is { Count: 3 } all && all.All(s => (bool)s!["Healthy"]! && (bool)s["Voter"]!),
                    $"{server.Address} sees three healthy servers",
                    TimeSpan.FromSeconds(60));
            }

            var leader = await servers.LeaderAsync(askedOf: 0);
            var other = servers.Servers[(leader + 1) % 3];
            var job = Job($"failover-{i}");
            await servers.KillServerAsync(leader);
            var killed = Stopwatch.StartNew();
            await Eventually.DespiteHttpErrors.IsSoAsync(async () => (await other.PutAsync("/v1/jobs", job.DeepClone())) is not null, "a job is accepted");
            written.Add(killed.Elapsed.TotalSeconds);
            await Eventually.DespiteHttpErrors.IsSoAsync(async () => (await other.AllocationsAsync($"failover-{i}")).Count > 0, "it is placed");
            placed.Add(killed.Elapsed.TotalSeconds);
            servers.StartServer(leader);
            cancellationToken.ThrowIfCancellationRequested();
        }

        report.AtMost($"leader killed under load: next write, p50 of {Kills}", written.Median, "s", 3);
        report.AtMost("  the slowest", written.Percentile(1), "s");
        report.AtMost($"leader killed under load: next placement, p50 of {Kills}", placed.Median, "s", 5);
        report.AtMost("  the slowest", placed.Percentile(1), "s");
    }

    /// <summary>The request that registers a job with one simulated task.</summary>
    public static JsonObject Job(string name) => new()
    {
        ["Job"] = new JsonObject
        {
            ["ID"] = name,
            ["TaskGroups"] = new JsonArray(new JsonObject
            {
                ["Name"] = "main",
                ["Tasks"] = new JsonArray(new JsonObject { ["Name"] = "main", ["Driver"] = "mock_driver", ["Config"] = new JsonObject { ["run_for"] = "1h" } }),
            }),
        },
    };
}
