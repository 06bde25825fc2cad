using System.Net;
using System.Text;
using Actors.Api.Tests.Hosting;

namespace Actors.Api.Tests;

/// <summary>Every route of Nomad's HTTP API exists, and features that are not available answer as on a server where they are switched off.</summary>
public sealed class RouteTests : IAsyncLifetime
{
    private ApiHost _api = null!;
    private FilledRegion _filled = null!;

    public async Task InitializeAsync()
    {
        _api = await ApiHost.StartAsync();
        _filled = FilledRegion.In(_api.Region);
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData("GET", "/v1/jobs", 200)]
    [InlineData("PUT", "/v1/jobs", 400)]
    [InlineData("GET", "/v1/jobs/health", 200)]
    [InlineData("GET", "/v1/jobs/probe?job=web", 200)]
    [InlineData("GET", "/v1/jobs/probe/page?job=web&address=https://shop.test", 200)]
    [InlineData("GET", "/v1/jobs/logs", 400)]
    [InlineData("GET", "/v1/jobs/logs?job=web&since=noon", 400)]
    [InlineData("GET", "/v1/acl/missing", 400)]
    [InlineData("GET", "/v1/jobs/statuses", 200)]
    [InlineData("GET", "/v1/job/web", 200)]
    [InlineData("GET", "/v1/job/none", 404)]
    [InlineData("GET", "/v1/job", 404)]
    [InlineData("GET", "/v1/job/web/allocations", 200)]
    [InlineData("GET", "/v1/job/web/evaluations", 200)]
    [InlineData("GET", "/v1/job/web/deployments", 200)]
    [InlineData("GET", "/v1/job/web/deployment", 200)]
    [InlineData("GET", "/v1/job/web/versions", 200)]
    [InlineData("GET", "/v1/job/web/services", 200)]
    [InlineData("GET", "/v1/job/web/actions", 200)]
    [InlineData("GET", "/v1/job/web/summary", 200)]
    [InlineData("GET", "/v1/job/web/scale", 200)]
    [InlineData("GET", "/v1/nodes", 200)]
    [InlineData("GET", "/v1/jobs/problems", 200)]
    [InlineData("GET", "/v1/nodes/doctor", 200)]
    [InlineData("GET", "/v1/node/00000000-0000-0000-0000-000000000000", 404)]
    [InlineData("GET", "/v1/node/pools", 200)]
    [InlineData("GET", "/v1/node/pool/default", 200)]
    [InlineData("GET", "/v1/node/pool/default/nodes", 200)]
    [InlineData("GET", "/v1/node/pool/default/jobs", 200)]
    [InlineData("GET", "/v1/allocations", 200)]
    [InlineData("GET", "/v1/evaluations", 200)]
    [InlineData("GET", "/v1/evaluations/count", 200)]
    [InlineData("GET", "/v1/deployments", 200)]
    [InlineData("GET", "/v1/services", 200)]
    [InlineData("GET", "/v1/ingress/routes", 200)]
    [InlineData("GET", "/v1/ingress/ports", 200)]
    [InlineData("GET", "/v1/ingress/why?url=http://shop.test", 200)]
    [InlineData("GET", "/v1/service/none", 200)]
    [InlineData("DELETE", "/v1/service/web/none", 500)]
    [InlineData("GET", "/v1/volumes", 200)]
    [InlineData("GET", "/v1/volumes?type=csi", 200)]
    [InlineData("GET", "/v1/volumes/data", 200)]
    [InlineData("PUT", "/v1/volume/host/none/restore", 404)]
    [InlineData("PUT", "/v1/volume/host/none/restore-as", 404)]
    [InlineData("PUT", "/v1/volume/host/none/restore-copy", 404)]
    [InlineData("PUT", "/v1/volume/host/none/failover", 404)]
    [InlineData("PUT", "/v1/volume/host/none/merge-copy", 404)]
    [InlineData("DELETE", "/v1/volume/host/none/copy", 404)]
    [InlineData("PUT", "/v1/operator/backups/reset", 400)]
    [InlineData("GET", "/v1/node/none/if-lost", 404)]
    [InlineData("GET", "/v1/volumes/external", 200)]
    [InlineData("GET", "/v1/volume/csi/none", 404)]
    [InlineData("PUT", "/v1/volume/csi/some", 400)]
    [InlineData("PUT", "/v1/volume/csi/some/create", 400)]
    [InlineData("DELETE", "/v1/volume/csi/none/delete", 500)]
    [InlineData("DELETE", "/v1/volume/csi/none/detach", 400)]
    [InlineData("GET", "/v1/volumes/claims", 200)]
    [InlineData("GET", "/v1/plugins", 200)]
    [InlineData("GET", "/v1/plugin/csi/none", 404)]
    [InlineData("GET", "/v1/acl/policies", 400)]
    [InlineData("GET", "/v1/acl/token/self", 400)]
    [InlineData("PUT", "/v1/acl/bootstrap", 400)]
    [InlineData("GET", "/v1/acl/explain", 400)]
    [InlineData("PUT", "/v1/acl/login", 400)]
    [InlineData("GET", "/v1/agent/self", 200)]
    [InlineData("GET", "/v1/agent/members", 200)]
    [InlineData("GET", "/v1/agent/health", 200)]
    [InlineData("GET", "/v1/agent/schedulers", 200)]
    [InlineData("GET", "/v1/agent/schedulers/config", 200)]
    [InlineData("PUT", "/v1/agent/schedulers/config", 501)]
    [InlineData("GET", "/v1/agent/monitor?log_level=loud", 400)]
    [InlineData("GET", "/v1/agent/pprof/heap", 501)]
    [InlineData("PUT", "/v1/agent/join", 400)]
    [InlineData("PUT", "/v1/agent/force-leave", 400)]
    [InlineData("GET", "/v1/vars", 200)]
    [InlineData("GET", "/v1/var/nomad/jobs/web", 404)]
    [InlineData("PUT", "/v1/var/nomad/jobs/web", 400)]
    [InlineData("DELETE", "/v1/var/nomad/jobs/web", 204)]
    [InlineData("DELETE", "/v1/operator/keyring/key/none", 200)]
    [InlineData("GET", "/v1/namespaces", 200)]
    [InlineData("GET", "/v1/namespace/default", 200)]
    [InlineData("GET", "/v1/scaling/policies", 200)]
    [InlineData("GET", "/v1/event/stream?topic=Job:::*", 400)]
    [InlineData("PUT", "/v1/search/fuzzy", 400)]
    [InlineData("GET", "/v1/regions", 200)]
    [InlineData("GET", "/v1/regions/health", 200)]
    [InlineData("GET", "/v1/status/leader", 200)]
    [InlineData("GET", "/v1/status/peers", 200)]
    [InlineData("PUT", "/v1/system/reconcile/summaries", 200)]
    [InlineData("POST", "/v1/system/reconcile/summaries", 405)]
    [InlineData("GET", "/v1/operator/raft/configuration", 200)]
    [InlineData("DELETE", "/v1/operator/raft/peer", 400)]
    [InlineData("DELETE", "/v1/operator/raft/peer?id=server-2", 501)]
    [InlineData("PUT", "/v1/operator/raft/transfer-leadership", 501)]
    [InlineData("GET", "/v1/operator/snapshot", 501)]
    [InlineData("PUT", "/v1/operator/snapshot", 400)]
    [InlineData("GET", "/v1/operator/snapshot/scheduled", 501)]
    [InlineData("GET", "/v1/operator/autopilot/configuration", 200)]
    [InlineData("GET", "/v1/operator/autopilot/health", 200)]
    [InlineData("GET", "/v1/operator/scheduler/configuration", 200)]
    [InlineData("GET", "/v1/operator/upgrade-check/vault-workload-identity", 200)]
    [InlineData("GET", "/v1/operator/license", 204)]
    [InlineData("GET", "/v1/operator/keyring/keys", 200)]
    [InlineData("GET", "/.well-known/jwks.json", 200)]
    [InlineData("GET", "/.well-known/openid-configuration", 404)]
    [InlineData("PUT", "/v1/message", 400)]
    [InlineData("PUT", "/v1/message?type=list-servers/1", 400)]
    [InlineData("GET", "/v1/images", 200)]
    [InlineData("GET", "/v1/follows", 200)]
    [InlineData("GET", "/v1/follow/none", 404)]
    [InlineData("GET", "/v1/alerts", 404)]
    [InlineData("GET", "/v1/quotas", 200)]
    [InlineData("GET", "/v1/quota/x", 404)]
    [InlineData("GET", "/v1/sentinel/policies", 501)]
    [InlineData("GET", "/v1/recommendations", 200)]
    [InlineData("PUT", "/v1/recommendation", 501)]
    [InlineData("GET", "/v1/nosuch", 404)]
    [InlineData("DELETE", "/v1/nodes", 405)]
    public async Task A_route_answers_as_expected(string method, string path, int status)
    {
        path = path.Replace("/web", $"/{_filled.Job.Id}", StringComparison.Ordinal);
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = method == "GET" ? null : new StringContent("", Encoding.UTF8, "application/json") };
        using var response = await _api.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal((HttpStatusCode)status, response.StatusCode);
        Assert.True(_api.Errors.Lines.Count == 0, string.Join("\n", _api.Errors.Lines));
    }
}
