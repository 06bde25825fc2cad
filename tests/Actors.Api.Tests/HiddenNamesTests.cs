using System.Net;
using System.Text.Json;
using Actors.Api.Tests.Hosting;
using Actors.Contracts;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Link;
using Actors.Contracts.Scheduling;
using Actors.Ingress;
using Actors.Server;
using Actors.Server.Access;
using Actors.Testing.Tiers;
using Microsoft.AspNetCore.Routing;

namespace Actors.Api.Tests;

/// <summary>
/// Callers × routes: no answer names anything of a namespace that its caller cannot read. Every route of the API is tried, also those that are added later.
/// </summary>
public sealed class HiddenNamesTests : IAsyncLifetime
{
    /// <summary>A job of the caller's that collides with the hidden one in every way.</summary>
    private const string OwnJob = """
        {"ID": "own", "Name": "own", "Namespace": "default", "Type": "service", "Datacenters": ["*"],
         "TaskGroups": [{"Name": "app", "Count": 1, "Networks": [{"Mode": "host", "ReservedPorts": [{"Label": "fixed", "Value": 18778}]}],
           "Services": [{"Name": "own", "Provider": "nomad", "PortLabel": "fixed", "Meta": {"ingress": "http://shop.example.com:8088/x", "ingress_port": "18777"}}],
           "Tasks": [{"Name": "server", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}
        """;

    private ApiHost _api = null!;
    private HiddenNamespace _hidden = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync(access: new AccessOptions { Enabled = true });
        _hidden = await HiddenNamespace.FillAsync(_api.Http, _api.Region);

        // What a node knows of both namespaces, and a scheduler that makes room by stopping the hidden allocation.
        var statistics = new ProxyStatus(1, "1", [], [new ServiceStatistics($"{HiddenNamespace.Mark}-ns", $"{HiddenNamespace.Mark}-service", 1, 0, 0, [], 0), new ServiceStatistics("default", "web", 1, 0, 0, [], 0)]);
        _api.Region.Client = (node, method, _) => method == StreamMethods.IngressStats ? FakeCall.Answering(JsonSerializer.Serialize(statistics, ProxyJson.Default.ProxyStatus)) : throw new ClientUnreachableException(node);
        var nowhere = _api.Region.Scheduler;
        var preemptor = new AllocationId(_api.Region.NewId());
        _api.Region.Scheduler = request => nowhere(request) with
        {
            Placed = [new AllocationPlacement(preemptor, _hidden.Node, "node-1", "app", 0, [], Metric: 0)],
            Preempted = [new PreemptedAllocation(_hidden.Allocation, _api.Region.State.FindAllocation(_hidden.Allocation)!.JobId, "service", 1, preemptor)],
        };
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Fact]
    [Needs(Need.Time)]
    public async Task No_answer_names_what_a_caller_may_not_read()
    {
        var leaks = new SortedSet<string>(StringComparer.Ordinal);
        var answered = 0;
        foreach (var caller in _hidden.Callers.Keys)
        {
            foreach (var route in _api.Routes)
            {
                var pattern = route.RoutePattern.RawText!;
                foreach (var method in route.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? [])
                {
                    // Streams do not end; AccessTests has events. Whoever may read agents sees the metrics of all jobs.
                    if ((pattern == "/v1/metrics" && caller == "operator of the nodes") || method is "OPTIONS" or "CONNECT" || pattern.EndsWith("/stream", StringComparison.Ordinal) || pattern.EndsWith("/monitor", StringComparison.Ordinal)) continue;
                    foreach (var path in Paths(pattern))
                    {
                        var answer = await _hidden.SendAsync(caller, method, path, method == "GET" ? null : BodyFor(pattern));
                        answered += (int)answer.Status < 300 ? 1 : 0;
                        if (HiddenNamespace.Leak(answer.Text, path) is { } leak) leaks.Add($"{caller}: {method} {path}: {(int)answer.Status} …{leak}…");
                    }
                }
            }
        }

        Assert.True(leaks.Count == 0, $"{leaks.Count}\n{string.Join("\n", leaks.Take(60))}");
        Assert.True(answered > 200, $"only {answered} requests were answered");
    }

    [Fact]
    public async Task What_a_caller_may_not_read_is_left_out_and_the_rest_is_answered()
    {
        var statistics = await _hidden.SendAsync("operator of the nodes", "GET", $"/v1/client/ingress/stats?node_id={_hidden.Node}");
        Assert.Contains("\"web\"", statistics.Text, StringComparison.Ordinal);
        Assert.Null(HiddenNamespace.Leak(statistics.Text, ""));

        const string Job = """{"Job": {"ID": "plain", "Name": "plain", "Type": "service", "Datacenters": ["*"], "TaskGroups": [{"Name": "app", "Tasks": [{"Name": "server", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}}""";
        var plan = await _hidden.SendAsync("owner of another namespace", "PUT", "/v1/job/plain/plan", Job);
        Assert.Null(HiddenNamespace.Leak(plan.Text, ""));
        Assert.Contains("(another namespace)", plan.Text, StringComparison.Ordinal);
        Assert.Contains(_hidden.Allocation.ToString(), plan.Text, StringComparison.Ordinal);

        // Whoever is asked for health by everybody says why it is bad only to some.
        _api.Region.WriteProblem = $"database {HiddenNamespace.Mark}.example.com does not answer";
        Assert.Null(HiddenNamespace.Leak((await _hidden.SendAsync("nobody", "GET", "/v1/agent/health")).Text, ""));
        Assert.NotNull(HiddenNamespace.Leak((await _hidden.SendAsync("operator of the nodes", "GET", "/v1/agent/health")).Text, ""));
    }

    [Fact]
    public async Task The_ingress_explains_a_hidden_address_like_an_unknown_one()
    {
        const string Why = "/v1/ingress/why?url=http://shop.example.com:8088/x";
        var hidden = await _hidden.SendAsync("reader of another namespace", "GET", Why);
        var unknown = await _hidden.SendAsync("reader of another namespace", "GET", Why.Replace("shop.", "none.", StringComparison.Ordinal));

        Assert.Equal((HttpStatusCode.OK, unknown.Text.Replace("none.", "shop.", StringComparison.Ordinal)), hidden);
        Assert.Equal(HttpStatusCode.Forbidden, (await _hidden.SendAsync("nobody", "GET", Why)).Status);
    }

    [Theory]
    [InlineData("PUT", "/v1/volume/host/register", """{"Volume": {"Name": "v", "Namespace": "team-none", "NodeID": "{node}", "HostPath": "/srv/v"}}""", "no such namespace")]
    [InlineData("PUT", "/v1/volume/host/create", """{"Volume": {"ID": "{volume}", "Name": "v"}}""", "host-volume-create in its namespace")]
    [InlineData("DELETE", "/v1/node/pool/gpu", null, "has non-terminal jobs")]
    [InlineData("DELETE", "/v1/quota/small", null, "is used by")]
    public async Task A_refused_change_does_not_name_what_is_in_its_way(string method, string path, string? body, string reason)
    {
        const string Mark = HiddenNamespace.Mark;
        await _hidden.GoodAsync("/v1/node/pools", """{"Name": "gpu"}""");
        await _hidden.GoodAsync("/v1/jobs", $$$"""{"Job": {"ID": "{{{Mark}}}-gpu", "Namespace": "{{{Mark}}}-ns", "NodePool": "gpu", "TaskGroups": [{"Name": "app", "Tasks": [{"Name": "server", "Driver": "raw_exec", "Config": {"command": "/bin/true"}}]}]}}""");
        await _hidden.GoodAsync("/v1/quota", """{"Name": "small", "Limits": [{"Region": "global", "RegionLimit": {"CPU": 100}}]}""");
        await _hidden.GoodAsync("/v1/namespace", $$"""{"Name": "{{Mark}}-ns", "Quota": "small"}""");
        _hidden.Callers["planner"] = await _hidden.TokenAsync("""namespace "team-*" { capabilities = ["host-volume-create", "host-volume-register"] } node_pool "*" { policy = "write" } quota { policy = "write" }""");

        var answer = await _hidden.SendAsync("planner", method, path, body?.Replace("{node}", _hidden.Node.ToString(), StringComparison.Ordinal).Replace("{volume}", _hidden.Volume, StringComparison.Ordinal));

        Assert.Null(HiddenNamespace.Leak(answer.Text, ""));
        Assert.Contains(reason, answer.Text, StringComparison.Ordinal);
    }

    private IEnumerable<string> Paths(string pattern)
    {
        var paths = pattern.Contains('{', StringComparison.Ordinal)
            ? _hidden.Ids.Select(id => pattern.Replace("{**id}", id, StringComparison.Ordinal).Replace("{id}", id, StringComparison.Ordinal).Replace("{name}", id, StringComparison.Ordinal).Replace("{tag}", "t", StringComparison.Ordinal).Replace("{action}", "x", StringComparison.Ordinal))
            : [pattern];
        return paths.SelectMany(path => pattern switch
        {
            "/v1/client/ingress/stats" => [$"{path}?node_id={_hidden.Node}"],
            "/v1/ingress/why" => [$"{path}?url=http://shop.example.com:8088/x", $"{path}?url=http://shop.example.com:8088/x&namespace=*"],
            "/v1/acl/explain" => [$"{path}?method=GET&path=/v1/allocation/{_hidden.Allocation}", $"{path}?method=GET&path=/v1/evaluation/{_hidden.Evaluation}&namespace=*"],
            _ => (string[])[path, $"{path}?namespace=*"],
        });
    }

    private static string BodyFor(string pattern) => pattern switch
    {
        "/v1/search" => """{"Prefix": "", "Context": "all"}""",
        "/v1/search/fuzzy" => """{"Text": "zz", "Context": "all"}""",
        "/v1/jobs" or "/v1/job/{id}" or "/v1/job/{id}/plan" or "/v1/validate/job" => $$"""{"Job": {{OwnJob}}, "Diff": true}""",
        _ => "{}",
    };
}
