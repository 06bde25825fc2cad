using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Contracts.Link;
using Actors.Server.Access;
using Actors.Server.Hosting;
using Actors.Server.Images;
using Actors.Server.Variables;
using Actors.Testing;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Api.Tests;

/// <summary>A server whose replica is outdated never lets that decide a change.</summary>
public sealed partial class LaggingServerTests : IAsyncLifetime
{
    private const string Variable = "/v1/var/flag";
    private const string Job = """{"Job": {"ID": "web", "TaskGroups": [{"Name": "g", "Count": 0, "Tasks": [{"Name": "t", "Driver": "raw_exec", "Config": {"command": "true"}}]}]}}""";

    private readonly TemporaryFolder _folder = new();
    private ApiHost _api = null!;

    public async Task InitializeAsync()
    {
        var keyring = new KeyringOptions { MasterKeyFile = _folder.At("master-key") };
        var images = new ImageStore(_folder.At("images"), new ImageOptions(), TimeProvider.System);
        _api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true }, services: services => services
            .AddSingleton(keyring)
            .AddSingleton(images)
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<FileTransfers>(provider, new ServerOptions { DataDir = _folder.Path })));
        var bootstrap = await _api.PutJsonAsync("/v1/acl/bootstrap", "");
        _api.Http.DefaultRequestHeaders.Add("X-Nomad-Token", bootstrap.GetProperty("SecretID").GetString());
    }

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Without_a_leader_only_queries_and_operations_on_agents_are_answered()
    {
        string[] local =
        [
            "/v1/agent/", "/v1/operator/cmd", "/v1/operator/raft/",
            "/v1/jobs/statuses", "/v1/jobs/parse", "/v1/validate/job", "/v1/search", "/v1/message",
        ];
        var changes =
            from route in ListRoutes()
            where route.Method.Method is "PUT" or "POST" or "DELETE"
            let path = Parameters().Replace(route.Pattern, "x")
            where !Array.Exists(local, path.StartsWith)
            select new HttpRequestMessage(route.Method, $"{path}?stale") { Content = new StringContent("{}") };
        var requests = changes.ToList();
        _api.Region.Leader = null;

        foreach (var request in requests)
        {
            using var response = await _api.Http.SendAsync(request);
            Assert.True(response.Headers.Contains("X-Actors-Error"), $"{request.Method} {request.RequestUri} got {response.StatusCode}");
        }

        Assert.True(requests.Count > 200, $"Only {requests.Count} routes were found.");
    }

    [Theory]
    [InlineData(true, HttpStatusCode.Forbidden)]
    [InlineData(false, HttpStatusCode.InternalServerError)]
    public async Task No_default_read_accepts_a_revoked_token(bool hasLeader, HttpStatusCode expected)
    {
        string[] ofAgents = ["/v1/agent/", "/v1/status/", "/v1/regions", "/v1/metrics", "/v1/operator/autopilot/health", "/v1/operator/raft/"];
        string[] statistics = ["/v1/client/stats", "/v1/client/ingress/stats", "/v1/client/allocation/x/stats"];
        string[] open = ["/.well-known/", "/v1/acl/auth-methods", "/v1/openapi.json"];
        string[] exempt = [.. ofAgents, .. statistics, .. open];
        var paths = ListRoutes().Where(route => route.Method == HttpMethod.Get).Select(route => Parameters().Replace(route.Pattern, "x"));
        var reads = paths.Where(path => !Array.Exists(exempt, path.StartsWith)).ToList();
        var secret = await RevokeUnseenAsync();
        var outdated = _api.Region.Outdated;
        if (!hasLeader) _api.Region.Leader = null;
        var wrong = new List<string>();

        foreach (var path in reads)
        {
            _api.Region.Outdated = outdated;
            using var request = new HttpRequestMessage(HttpMethod.Get, $"{path}?url=example.test") { Headers = { { "X-Nomad-Token", secret } } };
            using var response = await _api.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            if (response.StatusCode != expected) wrong.Add($"{path} got {response.StatusCode}");
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.True(reads.Count > 100, $"Only {reads.Count} routes were found.");
    }

    [Theory]
    [InlineData("/v1/jobs?stale")]
    [InlineData("/v1/nodes?stale")]
    [InlineData("/v1/jobs?index=1&wait=1ms")]
    [InlineData($"{Variable}?stale")]
    public async Task A_stale_view_needs_no_leader(string path)
    {
        await WriteAsync("on");
        _api.Region.Leader = null;

        using var response = await _api.Http.GetAsync(path);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task A_blocking_query_does_not_show_what_was_written_after_its_token_was_revoked()
    {
        var index = await WriteAsync("on");
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{Variable}?stale&index={index}");
        request.Headers.Add("X-Nomad-Token", await RevokeUnseenAsync());
        var answer = _api.Http.SendAsync(request);
        await Task.WhenAny(answer, Task.Delay(TimeSpan.FromMilliseconds(200)));

        await WriteAsync("off");

        using var response = await answer;
        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task A_variable_gets_back_the_value_that_the_server_still_shows()
    {
        await WriteAsync("on");
        var outdated = _api.Region.State;
        var off = await WriteAsync("off");
        _api.Region.Outdated = outdated;

        Assert.True(await WriteAsync("on") > off);

        Assert.Equal("on", (await _api.GetJsonAsync(Variable)).GetProperty("Items").GetProperty("mode").GetString());
    }

    [Fact]
    public async Task An_outdated_check_and_set_gets_the_variable_that_is_in_its_way()
    {
        var on = await WriteAsync("on");
        var outdated = _api.Region.State;
        var off = await WriteAsync("off");
        _api.Region.Outdated = outdated;

        var (status, text) = await _api.PutRefusedAsync($"{Variable}?cas={on}", Items("on"));

        Assert.Equal((HttpStatusCode.Conflict, off), (status, IndexOf(JsonDocument.Parse(text).RootElement)));
    }

    [Fact]
    public async Task A_write_that_changes_nothing_keeps_the_index() => Assert.Equal(await WriteAsync("on"), await WriteAsync("on"));

    [Fact]
    public async Task A_slow_answer_names_the_lock_and_the_index_of_its_own_write()
    {
        await WriteAsync("on");
        JsonElement next = default;
        _api.Region.BeforeNextReply = async () =>
        {
            await _api.PutJsonAsync($"{Variable}?lock-release", """{"Lock": {"ID": "first"}}""");
            next = await _api.PutJsonAsync($"{Variable}?lock-acquire", """{"Lock": {"ID": "next"}}""");
        };

        var first = await _api.PutJsonAsync($"{Variable}?lock-acquire", """{"Lock": {"ID": "first"}}""");

        Assert.Equal("first", first.GetProperty("Lock").GetProperty("ID").GetString());
        Assert.Equal(IndexOf(next) - 2, IndexOf(first));
    }

    [Fact]
    public async Task A_job_is_scaled_only_at_the_expected_index()
    {
        var registered = (await _api.PutJsonAsync("/v1/jobs", Job)).GetProperty("JobModifyIndex").GetUInt64();

        await _api.PutJsonAsync("/v1/job/web/scale", Scaling(1));

        Assert.Equal(HttpStatusCode.Conflict, (await _api.PutRefusedAsync("/v1/job/web/scale", Scaling(2))).Status);

        string Scaling(int count) => JsonSerializer.Serialize(new { Target = new { Group = "g" }, Count = count, JobModifyIndex = registered });
    }

    [Theory]
    [InlineData("GET", "/v1/namespaces", "")]
    [InlineData("GET", "/v1/acl/token/other?stale", "")]
    [InlineData("GET", "/v1/volume/host/x/files?stale", "")]
    [InlineData("GET", "/v1/volume/host/x/repository?stale", "")]
    [InlineData("GET", "/v1/operator/snapshot?stale", "")]
    [InlineData("GET", "/v1/operator/recovery-key?stale", "")]
    [InlineData("GET", "/v1/alerts?stale", "")]
    [InlineData("GET", "/v1/allocation/x/checks?stale", "")]
    [InlineData("GET", "/v1/jobs/probe/page?stale", "")]
    [InlineData("PUT", "/v1/jobs", Job)]
    [InlineData("PUT", "/v1/namespace/other", """{"Name": "other"}""")]
    public async Task A_revoked_token_is_refused(string method, string path, string body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new StringContent(body) };
        request.Headers.Add("X-Nomad-Token", await RevokeUnseenAsync());

        using var response = await _api.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
    }

    [Fact]
    public async Task The_registry_refuses_a_revoked_token()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v2/default/app/manifests/1?stale");
        request.Headers.Add("X-Nomad-Token", await RevokeUnseenAsync());

        using var response = await _api.Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task No_route_takes_a_revoked_token_to_the_tasks_of_a_node(bool hasLeader)
    {
        string[] statistics = [StreamMethods.AllocationStats, StreamMethods.HostStats, StreamMethods.IngressStats];
        var filled = FilledRegion.In(_api.Region);
        var ofValidToken = await ListCallsAsync(filled, _api.Http.DefaultRequestHeaders.GetValues("X-Nomad-Token").Single());
        var revoked = await RevokeUnseenAsync();
        if (!hasLeader) _api.Region.Leader = null;

        var ofRevokedToken = await ListCallsAsync(filled, revoked);

        Assert.ProperSuperset(new HashSet<string>([.. statistics, StreamMethods.Logs, StreamMethods.Cat, StreamMethods.Restart]), ofValidToken);
        Assert.Equal([.. statistics], ofRevokedToken);
    }

    [Fact]
    public async Task A_request_that_is_refused_after_its_first_step_says_that_its_outcome_is_unknown()
    {
        await WriteAsync("on");
        _api.Region.BeforeNextReply = () =>
        {
            _api.Region.Refusal = new CommandRefused(RefusalKind.Unavailable, "no server leads");
            return Task.CompletedTask;
        };

        Assert.Equal(HttpStatusCode.GatewayTimeout, (await _api.PutRefusedAsync("/v1/operator/keyring/rotate?full=true", "")).Status);
    }

    private static string Items(string mode) => JsonSerializer.Serialize(new { Items = new { mode } });

    private static ulong IndexOf(JsonElement variable) => variable.GetProperty("ModifyIndex").GetUInt64();

    private IEnumerable<(HttpMethod Method, string Pattern)> ListRoutes() =>
        from route in _api.Routes
        from method in route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
        select (new HttpMethod(method), route.RoutePattern.RawText!);

    /// <summary>Sends a stale request to each route of nodes, and returns the methods that have reached the node.</summary>
    private async Task<HashSet<string>> ListCallsAsync(FilledRegion filled, string? secret)
    {
        var called = new ConcurrentBag<string>();
        _api.Region.Client = (_, method, _) =>
        {
            called.Add(method);
            return FakeCall.Answering("{}");
        };
        var outdated = _api.Region.Outdated;
        var query = $"?stale&task=server&type=stdout&path=/&node_id={filled.Node}";
        var routes = ListRoutes().Where(route => route.Method != HttpMethod.Connect && route.Pattern.StartsWith("/v1/client/", StringComparison.Ordinal));
        foreach (var (method, pattern) in routes)
        {
            _api.Region.Outdated = outdated;
            using var request = new HttpRequestMessage(method, Parameters().Replace(pattern, $"{filled.First}") + query) { Content = new StringContent("{}") };
            request.Headers.Add("X-Nomad-Token", secret);
            using var response = await _api.Http.SendAsync(request);
        }

        return [.. called];
    }

    /// <returns>The secret of a management token whose revocation the server's replica lacks.</returns>
    private async Task<string?> RevokeUnseenAsync()
    {
        var token = await _api.PutJsonAsync("/v1/acl/token", """{"Type": "management"}""");
        var outdated = _api.Region.State;
        (await _api.Http.DeleteAsync($"/v1/acl/token/{token.GetProperty("AccessorID")}")).EnsureSuccessStatusCode();
        _api.Region.Outdated = outdated;
        return token.GetProperty("SecretID").GetString();
    }

    private async Task<ulong> WriteAsync(string mode) => IndexOf(await _api.PutJsonAsync(Variable, Items(mode)));

    [GeneratedRegex("{[^}]*}")]
    private static partial Regex Parameters();
}
