using System.Net;
using Actors.Api.Tests.Hosting;
using Actors.Contracts.Nodes;
using Actors.Server;

namespace Actors.Api.Tests;

/// <summary>Servers, nodes and callers of different versions.</summary>
public sealed class MixedVersionTests : IAsyncLifetime
{
    private ApiHost _api = null!;

    public async Task InitializeAsync() => _api = await ApiHost.StartAsync();

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Fact]
    public async Task A_pbm_before_the_last_release_is_refused_with_the_reason()
    {
        _api.Http.DefaultRequestHeaders.UserAgent.ParseAdd("pbm/0.4");

        using var answer = await _api.Http.GetAsync("/v1/jobs");

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.StartsWith("This pbm has version 0.4, but Actors ", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pbm")]
    [InlineData("pbm/9.1")]
    [InlineData("Terraform/0.1")]
    [InlineData(null)]
    public async Task Other_callers_are_answered(string? userAgent)
    {
        if (userAgent is not null) _api.Http.DefaultRequestHeaders.UserAgent.ParseAdd(userAgent);

        using var answer = await _api.Http.GetAsync("/v1/jobs");

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
    }

    [Fact]
    public async Task Each_server_is_listed_with_its_own_build_and_datacenter()
    {
        var silent = new ServerMember("b", "", "10.0.0.2:4647", "", "alive", IsLeader: false);
        _api.Region.Members = [silent with { Name = "a", IsLeader = true, Version = "9.1.7", Datacenter = "east" }, silent];

        var members = (await _api.GetJsonAsync("/v1/agent/members")).GetProperty("Members").EnumerateArray().Select(member => member.GetProperty("Tags"));
        var health = (await _api.GetJsonAsync("/v1/operator/autopilot/health")).GetProperty("Servers").EnumerateArray();

        Assert.Equal(["9.1.7 east", "unknown unknown"], members.Select(tags => $"{tags.GetProperty("build")} {tags.GetProperty("dc")}"));
        Assert.Equal(["9.1.7", "unknown"], health.Select(server => server.GetProperty("Version").GetString()));
    }

    [Fact]
    public async Task The_status_of_a_job_names_a_refused_node_on_which_it_runs()
    {
        var filled = FilledRegion.In(_api.Region);
        var attributes = new Dictionary<string, string> { [NodeKeys.Version.Name] = "0.4.1548" };
        _api.Region.Append(new NodeRegistered(_api.Region.State.FindNode(filled.Node)! with { Attributes = attributes }, [], FixedTime.Now));

        var problems = await _api.Http.GetStringAsync($"/v1/jobs/problems?job={filled.Job.Id}");

        Assert.Contains("The servers refuse node node-1", problems, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_doctor_names_a_node_that_the_servers_refuse()
    {
        var attributes = new Dictionary<string, string> { [NodeKeys.Version.Name] = "0.4.1548" };
        _api.Region.Append(new NodeRegistered(Samples.Node(1) with { Attributes = attributes }, [], FixedTime.Now));
        _api.Region.Append(new NodeRegistered(Samples.Node(2), [], FixedTime.Now));

        var findings = await _api.Http.GetStringAsync("/v1/nodes/doctor");

        Assert.Contains("The servers refuse node node-1", findings, StringComparison.Ordinal);
        Assert.Contains("has version 0.4.1548", findings, StringComparison.Ordinal);
        Assert.DoesNotContain("refuse node node-2", findings, StringComparison.Ordinal);
        Assert.Contains("which the servers refuse", await _api.Http.GetStringAsync($"/v1/node/{Samples.Node(1).Id}"), StringComparison.Ordinal);
    }
}
