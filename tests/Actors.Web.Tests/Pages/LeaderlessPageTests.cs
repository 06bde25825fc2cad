using System.Net;
using System.Text.Json.Nodes;
using Actors.Server.Access;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

/// <summary>A server without a leader cannot know whether a token was revoked. It shows its state, but nothing of the tasks.</summary>
public sealed class LeaderlessPageTests
{
    [Theory]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("servers", HttpStatusCode.OK)]
    [InlineData("jobs/web", HttpStatusCode.OK)]
    [InlineData("allocations/{0}", HttpStatusCode.OK)]
    [InlineData("allocations/{0}/fs", HttpStatusCode.InternalServerError)]
    [InlineData("jobs/web/logs?stale", HttpStatusCode.InternalServerError)]
    [InlineData("logs/stream?of=alloc:{0}", HttpStatusCode.InternalServerError)]
    public async Task Only_views_are_shown(string page, HttpStatusCode expected)
    {
        await using var host = await WebHost.StartAsync(access: new AccessOptions { Enabled = true });
        var hidden = await HiddenNamespace.FillAsync(host.Http, host.Region);
        hidden.Callers["manager"] = hidden.Management;
        host.Region.Leader = null;

        var answer = await hidden.SendAsync("manager", "GET", $"/ui/{page.Replace("{0}", $"{hidden.Allocation}", StringComparison.Ordinal)}");

        Assert.Equal(expected, answer.Status);
    }

    [Theory]
    [InlineData("read-logs", true, true)]
    [InlineData("read-logs", false, false)]
    [InlineData("list-jobs", true, false)]
    public async Task The_output_of_a_failing_task_needs_a_leader_and_the_right_to_read_logs(string capability, bool hasLeader, bool isShown)
    {
        await using var host = await WebHost.StartAsync(access: new AccessOptions { Enabled = true });
        var hidden = await HiddenNamespace.FillAsync(host.Http, host.Region);
        var failing = Regions.AddFailing(host.Region, "worker");
        hidden.Callers["manager"] = hidden.Management;
        var policy = new JsonObject { ["Rules"] = $"namespace \"default\" {{ capabilities = [\"read-job\", \"{capability}\"] }}" };
        await hidden.SendAsync("manager", "PUT", "/v1/acl/policy/visitor", policy.ToJsonString());
        var token = await hidden.SendAsync("manager", "PUT", "/v1/acl/token", """{"Type": "client", "Policies": ["visitor"]}""");
        hidden.Callers["visitor"] = (string)JsonNode.Parse(token.Text)!["SecretID"]!;
        host.Region.Client = (_, _, _) => FakeCall.Answering("a line of the log");
        if (!hasLeader) host.Region.Leader = null;

        var page = await hidden.SendAsync("visitor", "GET", $"/ui/allocations/{failing}");

        Assert.Equal((HttpStatusCode.OK, isShown), (page.Status, page.Text.Contains("a line of the log", StringComparison.Ordinal)));
    }
}
