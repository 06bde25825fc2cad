using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Telemetry;

/// <summary>The sample job runs a real Prometheus, which answers every query of the sample dashboard from a live agent.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class DashboardJourney
{
    private static readonly TimeSpan Patience = RunningAgent.Patience;

    /// <summary>What dashboards for Nomad ask for. Counters have no <c>_total</c> there.</summary>
    private static readonly string[] OfNomad =
    [
        "nomad_client_allocs_running", "nomad_client_allocs_memory_max_allocated", "nomad_nomad_plan_evaluate_count", "nomad_nomad_blocked_evals_cpu",
        "nomad_raft_apply", "nomad_raft_commitTime_sum", "nomad_raft_peers", "nomad_runtime_alloc_bytes", "nomad_runtime_total_gc_pause_ns",
        "nomad_client_allocations_blocked", "nomad_client_allocations_migrating", "nomad_client_host_cpu_total", "nomad_client_host_disk_used{disk=~\"/.+\", host!=\"\"}",
        "nomad_nomad_plan_submit_count", "nomad_nomad_worker_invoke_scheduler_service_sum", "process_cpu_seconds_total", "process_resident_memory_bytes", "process_open_fds / process_max_fds",
    ];

    [Fact]
    public async Task Prometheus_runs_on_Actors_and_answers_every_query_of_the_dashboard()
    {
        using var folder = new TemporaryFolder("dashboard-");
        await using var agent = await RunningAgent.StartAsync(folder.At("data"));
        var port = FreePorts.Take(1)[0];
        var run = await agent.PbmAsync(
            "run", "-var", $"agents=[\"127.0.0.1:{agent.Ports[0]}\"]", "-var", $"port={port}", "-var", "interval=1s", Path.Combine(AppContext.BaseDirectory, "observability", "prometheus.nomad.hcl"));
        Assert.True(run.ExitCode == 0, run.Output);
        using var prometheus = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };

        // Rates need two samples, and what tasks use is known from the second collection on.
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => await AskAsync(prometheus, "count_over_time(nomad_client_allocs_memory_usage[1m]) > 2") is { Count: > 0 },
            "Prometheus has collected",
            Patience);

        var dashboard = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "observability", "dashboard.json")))!;
        var queries = dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]?.AsArray() ?? []).Select(target => (string)target!["expr"]!).ToList();
        Assert.NotEmpty(queries);
        try
        {
            // A scrape may take only its interval of 1 s. After one that timed out, no series has a value until the next one succeeds.
            foreach (var template in queries.Concat(OfNomad))
            {
                var query = template.Replace("$__rate_interval", "1m", StringComparison.Ordinal).Replace("$job", ".*", StringComparison.Ordinal);
                await Eventually.DespiteHttpErrors.IsSoAsync(
                    async () => await AskAsync(prometheus, query) is { Count: > 0 }, $"{query} has an answer", Patience);
            }
        }
        finally
        {
            await agent.StopJobAsync("prometheus");
        }
    }

    private static async Task<JsonArray> AskAsync(HttpClient prometheus, string query)
    {
        using var response = await prometheus.GetAsync($"/api/v1/query?query={Uri.EscapeDataString(query)}");
        var answer = await response.Content.ReadAsStringAsync();
        Assert.False(response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity, $"{query}: {answer}");
        if (!response.IsSuccessStatusCode)
            throw new HttpRequestException($"{query}: {answer}");
        return JsonNode.Parse(answer)!["data"]!["result"]!.AsArray();
    }
}
