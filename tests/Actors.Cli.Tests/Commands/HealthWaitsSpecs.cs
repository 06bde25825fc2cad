using System.Text.Json;
using Actors.Commands;
using Actors.Connection.Answers;
using Microsoft.Extensions.Time.Testing;

namespace Actors.Cli.Tests.Commands;

public sealed class HealthWaitsSpecs
{
    private static readonly ApiDeployment Deployment = Json<ApiDeployment>("""{"TaskGroups": {"app": {"RequireProgressBy": "2100-01-01T00:10:00Z"}}}""");

    [Fact]
    public void Names_the_checks_that_must_pass_and_until_when()
    {
        var job = Json<ApiJob>("""{"TaskGroups": [{"Name": "app", "Update": {"HealthCheck": "checks", "MinHealthyTime": 10000000000}, "Services": [{"PortLabel": "http", "Checks": [{"Name": "alive", "Type": "http", "Path": "/health"}]}]}]}""");

        Assert.Equal(
            "Group \"app\": 1 running allocation is not healthy yet: waiting for check \"alive\" (http, port http /health) to pass (for 10s); it fails at 2100-01-01T00:10:00Z",
            Assert.Single(HealthWaits.Lines(job, Deployment, [Allocation("running")], new FakeTimeProvider(PbmRun.Now))));
    }

    [Theory]
    [InlineData("manual", "a manual health status")]
    [InlineData("task_states", "their tasks to keep running (for 0s)")]
    [InlineData("checks", "their tasks to keep running (for 0s)")]
    public void Says_what_else_makes_an_allocation_healthy(string healthCheck, string what)
    {
        var job = Json<ApiJob>($$$"""{"TaskGroups": [{"Name": "app", "Update": {"HealthCheck": "{{{healthCheck}}}"}}]}""");

        Assert.Contains(what, Assert.Single(HealthWaits.Lines(job, Deployment, [Allocation("running")], TimeProvider.System)), StringComparison.Ordinal);
    }

    [Fact]
    public void Says_nothing_of_what_does_not_run_is_judged_or_has_just_begun()
    {
        var job = Json<ApiJob>("""{"TaskGroups": [{"Name": "app"}]}""");
        ApiAllocation[] allocations = [Allocation("pending"), Allocation("running", "\"DeploymentStatus\": {\"Healthy\": false},"),
            Allocation("running", created: PbmRun.Now.ToUnixTimeMilliseconds() * 1_000_000)];

        Assert.Empty(HealthWaits.Lines(job, Deployment, allocations, new FakeTimeProvider(PbmRun.Now)));
    }

    private static ApiAllocation Allocation(string status, string more = "", long created = 1_700_000_000_000_000_000) =>
        Json<ApiAllocation>($$"""{"TaskGroup": "app", {{more}} "ClientStatus": "{{status}}", "DesiredStatus": "run", "CreateTime": {{created}}}""");

    private static T Json<T>(string text) where T : ApiObject, new() => new() { Json = JsonDocument.Parse(text).RootElement };
}
