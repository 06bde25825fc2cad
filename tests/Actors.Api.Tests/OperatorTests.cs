using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Server;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests;

public sealed class OperatorTests
{
    [Fact]
    public async Task A_command_line_of_the_cluster_is_carried_out_and_its_lines_shown()
    {
        await using var api = await ApiHost.StartAsync(services: s => s.AddSingleton<IClusterCommands, Commands>());

        using var good = await api.PutAsync("/v1/operator/cmd", """{"Command": "cluster show"}""");
        Assert.Equal("one\ntwo\n", await good.Content.ReadAsStringAsync());
        Assert.Equal("text/plain", good.Content.Headers.ContentType!.MediaType);

        var (status, text) = await api.PutRefusedAsync("/v1/operator/cmd", """{"Command": "cluster dance"}""");
        Assert.Equal((HttpStatusCode.BadRequest, "no such command: cluster dance"), (status, text));
        Assert.Equal(HttpStatusCode.BadRequest, (await api.PutRefusedAsync("/v1/operator/cmd", """{"Command": " "}""")).Status);
    }

    [Fact]
    public async Task An_agent_without_cluster_says_that_it_takes_no_commands()
    {
        await using var api = await ApiHost.StartAsync();

        Assert.Equal(HttpStatusCode.NotImplemented, (await api.PutRefusedAsync("/v1/operator/cmd", """{"Command": "cluster show"}""")).Status);
    }

    [Fact]
    public async Task Measurements_are_shown_in_both_forms()
    {
        await using var api = await ApiHost.StartAsync();
        await api.GetJsonAsync("/v1/jobs");

        var json = await api.GetJsonAsync("/v1/metrics");
        foreach (var kind in (string[])["Gauges", "Points", "Counters", "Samples"])
            Assert.Equal(JsonValueKind.Array, json.GetProperty(kind).ValueKind);
        Assert.Contains(json.GetProperty("Samples").EnumerateArray(), s => s.GetProperty("Name").GetString() == "http.server.request.duration" && s.GetProperty("Count").GetInt64() > 0);

        using var prometheus = await api.Http.GetAsync("/v1/metrics?format=prometheus");
        Assert.Contains("http_server_request_duration_seconds_count", await prometheus.Content.ReadAsStringAsync());
        Assert.Equal(HttpStatusCode.BadRequest, (await api.GetRefusedAsync("/v1/metrics?format=stone")).Status);
    }

    [Theory]
    [InlineData("json", "nomad.raft.peers")]
    [InlineData("prometheus", "nomad_raft_peers")]
    public async Task The_first_reader_of_metrics_gets_the_observed_values_too(string format, string gauge)
    {
        await using var api = await ApiHost.StartAsync();

        Assert.Contains(gauge, await api.Http.GetStringAsync($"/v1/metrics?format={format}"));
    }

    [Fact]
    public async Task The_API_describes_itself()
    {
        await using var api = await ApiHost.StartAsync();

        var document = await api.GetJsonAsync("/v1/openapi.json");

        var paths = document.GetProperty("paths");
        Assert.Equal("Lists the jobs", paths.GetProperty("/v1/jobs").GetProperty("get").GetProperty("summary").GetString());
        Assert.True(paths.GetProperty("/v1/job/{id}").GetProperty("put").GetProperty("requestBody").GetProperty("content").TryGetProperty("application/json", out _));
        Assert.Contains(paths.GetProperty("/v1/nodes").GetProperty("get").GetProperty("parameters").EnumerateArray(), p => p.GetProperty("name").GetString() == "index");
        Assert.Contains(paths.GetProperty("/v1/job/{id}").GetProperty("get").GetProperty("parameters").EnumerateArray(), p => p.GetProperty("name").GetString() == "id");
    }

    [Fact]
    public async Task A_server_is_removed_by_its_name()
    {
        await using var api = await ApiHost.StartAsync(services: s => s.AddSingleton<IClusterCommands, Commands>());

        using var removed = await api.PutAsync("/v1/agent/force-leave?node=server-1.global", "");
        Assert.Equal(HttpStatusCode.BadRequest, removed.StatusCode);
        Assert.Equal("no such command: cluster forget -a 127.0.0.1:4648", await removed.Content.ReadAsStringAsync());
        Assert.Equal("missing node to force leave", (await api.PutRefusedAsync("/v1/agent/force-leave", "")).Text);
        Assert.Equal("missing address to join", (await api.PutRefusedAsync("/v1/agent/join", "")).Text);
        Assert.Equal(HttpStatusCode.BadRequest, (await api.PutRefusedAsync("/v1/agent/join?address=a%20-b", "")).Status);
    }

    [Fact]
    public async Task Garbage_is_collected_on_request()
    {
        await using var api = await ApiHost.StartAsync(services: s => s.AddSingleton<IServerOperations, Operations>());

        await api.PutJsonAsync("/v1/system/gc", "");

        await using var other = await ApiHost.StartAsync();
        Assert.Equal(HttpStatusCode.NotImplemented, (await other.PutRefusedAsync("/v1/system/gc", "")).Status);
    }

    [Fact]
    public async Task Autopilot_settings_are_kept_unless_somebody_else_was_faster()
    {
        await using var api = await ApiHost.StartAsync();
        const string Path = "/v1/operator/autopilot/configuration";

        Assert.Equal("10s", (await api.GetJsonAsync(Path)).GetProperty("ServerStabilizationTime").GetString());
        Assert.True((await api.PutJsonAsync($"{Path}?cas=0", """{"CleanupDeadServers": true, "MinQuorum": 3, "ServerStabilizationTime": "1m0s"}""")).GetBoolean());
        Assert.False((await api.PutJsonAsync($"{Path}?cas=0", """{"MinQuorum": 5}""")).GetBoolean());

        var kept = await api.GetJsonAsync(Path);
        Assert.Equal((3, "1m0s"), (kept.GetProperty("MinQuorum").GetInt32(), kept.GetProperty("ServerStabilizationTime").GetString()));
    }

    [Fact]
    public async Task A_saved_state_comes_with_its_index_and_hash()
    {
        await using var api = await ApiHost.StartAsync(services: s => s.AddSingleton<IServerOperations, Operations>());

        using var response = await api.Http.GetAsync("/v1/operator/snapshot");

        var bytes = await response.Content.ReadAsByteArrayAsync();
        Assert.Equal([1, 2, 3], bytes);
        Assert.Equal($"sha-256={Convert.ToBase64String(System.Security.Cryptography.SHA256.HashData(bytes))}", response.Headers.GetValues("Digest").Single());
        Assert.Equal("7", response.Headers.GetValues("X-Nomad-Index").Single());
    }

    [Fact]
    public async Task Evaluations_are_deleted_while_no_others_are_processed()
    {
        await using var api = await ApiHost.StartAsync(services: s => s.AddSingleton<IServerOperations, Operations>());
        var filled = FilledRegion.In(api.Region);
        var body = $$"""{"EvalIDs": ["{{filled.Evaluation}}"]}""";

        Assert.Equal((HttpStatusCode.InternalServerError, "eval broker is enabled; eval broker must be paused to delete evals"), await DeleteAsync(body));
        await api.PutJsonAsync("/v1/operator/scheduler/configuration", """{"PauseEvalBroker": true}""");

        Assert.Equal((HttpStatusCode.BadRequest, "evals must be deleted by either ID or filter"), await DeleteAsync("{}"));
        Assert.Equal((HttpStatusCode.NotFound, "eval not found"), await DeleteAsync($$"""{"EvalIDs": ["{{Guid.NewGuid()}}"]}"""));
        Assert.Equal((HttpStatusCode.Conflict, $"evaluation {filled.Evaluation} is not safe to delete: it has not ended, or its job still needs an allocation that it placed"), await DeleteAsync(body));
        Assert.StartsWith("""{"Count":0""", (await DeleteAsync("""{"Filter": "JobID == web"}""")).Text, StringComparison.Ordinal);

        async Task<(HttpStatusCode Status, string Text)> DeleteAsync(string json)
        {
            using var request = new HttpRequestMessage(HttpMethod.Delete, "/v1/evaluations") { Content = new StringContent(json) };
            using var response = await api.Http.SendAsync(request);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    private sealed class Operations : IServerOperations
    {
        public Task<int> CollectGarbageAsync(CancellationToken cancellationToken) => Task.FromResult(3);

        public Task<int> DeleteEvaluationsAsync(IReadOnlyList<EvaluationId> ids, CancellationToken cancellationToken) => Task.FromResult(ids.Count);

        public Task<StateBackup> SaveStateAsync(CancellationToken cancellationToken) => Task.FromResult(new StateBackup(new MemoryStream([1, 2, 3]), 7, Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData([1, 2, 3]))));
    }

    private sealed class Commands : IClusterCommands
    {
        public async IAsyncEnumerable<string> ExecuteAsync(string commandLine, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await Task.Yield();
            if (commandLine != "cluster show")
                throw new ArgumentException($"no such command: {commandLine}");
            yield return "one";
            yield return "two";
        }
    }
}
