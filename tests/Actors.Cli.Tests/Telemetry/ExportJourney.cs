using System.Globalization;
using System.Net.Http.Json;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Telemetry;

/// <summary>A real agent and a real command that export to a collector.</summary>
[Needs(Need.Time)]
public sealed class ExportJourney
{
    private const string Job = """
        job "traced" {
          type = "batch"
          group "g" {
            task "say" {
              driver = "raw_exec"
              config {
                command = "/bin/sleep"
                args    = ["60"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    private static readonly TimeSpan Patience = RunningAgent.Patience;

    /// <summary>How long a test holds up the placement.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task The_trace_of_a_slow_placement_shows_which_step_was_slow()
    {
        using var folder = new TemporaryFolder("telemetry-");
        var file = folder.At("traced.nomad.hcl");
        await File.WriteAllTextAsync(file, Job);
        await using var collector = await Collector.StartAsync();
        await using var agent = await StartAsync(folder, collector);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{agent.Ports[0]}") };

        await PauseEvaluationsAsync(http, true);
        var run = PbmProcess.RunAsync(
            ["run", file],
            new Dictionary<string, string> { ["NOMAD_ADDR"] = http.BaseAddress!.ToString(), ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Addresses[0], ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf" },
            Patience);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await agent.Api.GetAsync("/v1/job/traced/evaluations")).AsArray().Count > 0, "the job is registered", Patience);
        var delay = await DelayAsync();
        await PauseEvaluationsAsync(http, false);
        Assert.Equal(0, (await run).ExitCode);
        await Eventually.IsSoAsync(() => Task.FromResult(collector.Spans.Any(s => s.Service == "pbm")), "the command's span arrives", Patience);
        var root = collector.Spans.Single(s => s.Service == "pbm").Span;
        string[] expected =
        [
            "RegisterJob", "write log", "wait for turn", "ProcessEvaluation", "reconcile", "place", "find nodes",
            "start allocation", "start task say", "driver raw_exec",
        ];

        // Spans arrive in batches, and a parent may end after its children.
        var trace = await Eventually.BecomesAsync(
            () => Task.FromResult(collector.Spans.Where(s => s.Span.TraceId == root.TraceId).Select(s => s.Span).ToList()),
            spans => expected.All(name => spans.Exists(s => s.Name == name))
                && spans.TrueForAll(s => s == root || spans.Exists(parent => parent.SpanId == s.ParentSpanId)),
            "all steps arrive, each with its parent",
            Patience);

        var names = trace.Select(s => s.Name).ToList();
        Assert.Equal("pbm job run", root.Name);
        Assert.Contains(names, name => name.StartsWith("PUT /v1/jobs", StringComparison.Ordinal) || name.StartsWith("POST /v1/jobs", StringComparison.Ordinal));

        // Requests wait for the steps, so they are not steps themselves.
        var slowest = trace.Where(s => s != root && !s.Name.Contains("/v1/", StringComparison.Ordinal)).MaxBy(s => MillisecondsWithin(s, delay))!;
        Assert.Equal("wait for turn", slowest.Name);
        Assert.True(Milliseconds(slowest) >= Slow.TotalMilliseconds - 100, Milliseconds(slowest).ToString(CultureInfo.InvariantCulture));

        // Only the agent sends metrics and logs, again and again.
        await Eventually.IsSoAsync(
            () => Task.FromResult(collector.Headers.Contains("Authorization=Bearer secret", StringComparer.OrdinalIgnoreCase)),
            "the agent sends its headers",
            Patience);
        await Eventually.IsSoAsync(
            () => Task.FromResult(collector.Metrics.ContainsKey("actors.commands.duration") && !collector.Logs.IsEmpty), "metrics and logs arrive", Patience);
        Assert.True(collector.Metrics.ContainsKey("nomad.raft.peers"), "Observed values are exported without a request for /v1/metrics.");
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task The_trace_of_a_job_without_room_says_how_long_it_waited_for_some()
    {
        const string Trace = "4bf92f3577b34da6a3ce929d0e0e4736";
        using var folder = new TemporaryFolder("telemetry-");
        await using var collector = await Collector.StartAsync();
        await using var agent = await StartAsync(folder, collector);
        Assert.Equal(0, (await agent.PbmAsync("node", "eligibility", "-disable", "-self")).ExitCode);

        var job = await agent.Api.ParseAsync(Job);
        using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/jobs") { Content = JsonContent.Create(new { Job = job }), Headers = { { "traceparent", $"00-{Trace}-00f067aa0ba902b7-01" } } };
        (await agent.Api.Http.SendAsync(request)).EnsureSuccessStatusCode();
        await Eventually.IsSoAsync(
            async () => (await agent.Api.GetAsync("/v1/job/traced/evaluations")).AsArray().Any(e => (string?)e!["Status"] == "blocked"),
            "the job waits for room",
            Patience);
        var delay = await DelayAsync();
        Assert.Equal(0, (await agent.PbmAsync("node", "eligibility", "-enable", "-self")).ExitCode);
        foreach (var name in (string[])["wait for room", "start allocation"])
            await Eventually.IsSoAsync(() => Task.FromResult(collector.Spans.Any(s => s.Span.Name == name)), $"the span \"{name}\" arrives", Patience);

        var slowest = collector.Spans.Select(s => s.Span)
            .Where(s => Convert.ToHexStringLower(s.TraceId.ToByteArray()) == Trace)
            .MaxBy(s => MillisecondsWithin(s, delay))!;
        Assert.Equal("wait for room", slowest.Name);
        Assert.True(Milliseconds(slowest) >= Slow.TotalMilliseconds, Milliseconds(slowest).ToString(CultureInfo.InvariantCulture));
    }

    private static async Task<RunningAgent> StartAsync(TemporaryFolder folder, Collector collector)
    {
        var config = folder.At("telemetry.hocon");
        await File.WriteAllTextAsync(config, $$"""
            actors.telemetry.otlp {
              endpoint = "{{collector.Addresses[1]}}"
              headers { authorization = "Bearer secret" }
              metric-interval = 1s
            }
            """);
        return await RunningAgent.StartAsync(folder.At("data"), null, "-config", config);
    }

    private static double Milliseconds(Span span) => (span.EndNanoseconds - span.StartNanoseconds) / 1e6;

    // On a busy machine, a step before or after the delay may take even longer, such as the start of the task.
    private static double MillisecondsWithin(Span span, (long Start, long End) delay) =>
        Math.Min(span.EndNanoseconds / 1e6, delay.End) - Math.Max(span.StartNanoseconds / 1e6, delay.Start);

    /// <returns>Unix times in milliseconds.</returns>
    private static async Task<(long Start, long End)> DelayAsync()
    {
        var start = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await Task.Delay(Slow);
        return (start, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
    }

    private static async Task PauseEvaluationsAsync(HttpClient http, bool pause)
    {
        using var response = await http.PutAsJsonAsync("/v1/operator/scheduler/configuration", new { PauseEvalBroker = pause });
        response.EnsureSuccessStatusCode();
    }
}
