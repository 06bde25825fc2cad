using System.Net;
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
}
