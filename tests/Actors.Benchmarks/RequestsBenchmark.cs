using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Benchmarks;

/// <summary>Compares reads and writes with those of the last release. The two regions take short turns, so a change in the machine's load affects both.</summary>
internal sealed class RequestsBenchmark : IBenchmark
{
    private const int Turns = 7;
    private const double LeastShare = 0.9;

    private static readonly TimeSpan TurnLength = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4);

    private static readonly (string Name, Request Send)[] Kinds =
    [
        ("write a variable", (server, caller, number) => server.PutAsync($"/v1/var/bench/{caller}", Variable(number))),
        ("register a job", (server, caller, number) => server.PutAsync("/v1/jobs", Job(caller, number))),
        ("write a namespace", (server, caller, number) => server.PutAsync($"/v1/namespace/bench-{caller}", Namespace(caller, number))),
        ("read a variable", (server, caller, _) => server.GetAsync($"/v1/var/bench/{caller}")),
        ("read a job", (server, caller, _) => server.GetAsync($"/v1/job/bench-{caller}")),
    ];

    private int _number;

    private delegate Task Request(AgentApi server, int caller, int number);

    public string Name => "requests";

    public string What => "reads and writes with tokens on three Raft servers, beside the release whose pbm.dll ACTORS_RELEASED_PBM names";

    public async Task RunAsync(Report report, CancellationToken cancellationToken)
    {
        report.Title($"{Name}: {What}");
        if (Environment.GetEnvironmentVariable("ACTORS_RELEASED_PBM") is not { } releasedPbm)
        {
            report.Note("Nothing is measured, because ACTORS_RELEASED_PBM is not set.");
            return;
        }

        var current = RegionOf($"{await PublishedPbm.MakeAsync(cancellationToken)}.dll");
        var released = RegionOf(releasedPbm);
        try
        {
            await current.InitializeAsync();
            await released.InitializeAsync();
            foreach (var (name, send) in Kinds)
            {
                foreach (var callers in (int[])[16, 1])
                {
                    var (rate, releasedRate) = await CompareAsync(current, released, callers, send);
                    report.AtLeast($"{name}, {callers} at a time", rate, "per s", LeastShare * releasedRate, ("release", releasedRate));
                }
            }
        }
        finally
        {
            await current.DisposeAsync();
            await released.DisposeAsync();
        }
    }

    private static ThreeServers RegionOf(string pbm) => new() { WithoutDatabase = true, WithTokens = true, Clients = 0, Pbm = _ => ["dotnet", "exec", pbm] };

    private async Task<(double Current, double Released)> CompareAsync(ThreeServers current, ThreeServers released, int callers, Request send)
    {
        await MeasureAsync(current, callers, send, WarmUp);
        await MeasureAsync(released, callers, send, WarmUp);
        var rates = new Samples();
        var releasedRates = new Samples();
        for (var turn = 0; turn < Turns; turn++)
        {
            rates.Add(await MeasureAsync(current, callers, send, TurnLength));
            releasedRates.Add(await MeasureAsync(released, callers, send, TurnLength));
        }

        return (rates.Median, releasedRates.Median);
    }

    /// <returns>Requests per second. They go to the servers in turn, so it does not matter which one leads.</returns>
    private async Task<double> MeasureAsync(ThreeServers region, int callers, Request send, TimeSpan length)
    {
        var first = _number;
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, callers).Select(CallAsync));
        return (_number - first) / watch.Elapsed.TotalSeconds;

        async Task CallAsync(int caller)
        {
            while (watch.Elapsed < length)
            {
                var number = Interlocked.Increment(ref _number);
                await send(region.Servers[number % region.Servers.Length], caller, number);
            }
        }
    }

    private static JsonObject Variable(int number) => new() { ["Items"] = new JsonObject { ["number"] = $"{number}" } };

    private static JsonObject Namespace(int caller, int number) => new() { ["Name"] = $"bench-{caller}", ["Description"] = $"{number}" };

    private static JsonNode Job(int caller, int number) => JsonNode.Parse($$$"""
        {"Job": {"ID": "bench-{{{caller}}}", "Meta": {"number": "{{{number}}}"}, "TaskGroups": [
          {"Name": "app", "Count": 0, "Tasks": [{"Name": "app", "Driver": "raw_exec", "Config": {"command": "/bin/true"} }]}] } }
        """)!;
}
