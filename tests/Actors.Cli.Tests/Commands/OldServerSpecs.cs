namespace Actors.Cli.Tests.Commands;

/// <summary>A server from before the last release gets no request of which it might ignore a part.</summary>
public sealed class OldServerSpecs
{
    private const string Id = "8f2c1a90-0000-4000-8000-000000000001";
    private const string Allocation = $$"""{"ID":"{{Id}}","TaskGroup":"db","TaskStates":{"db":{"State":"running"} } }""";

    [Theory]
    [InlineData("namespace apply -confined staging", "0.4.1548", "global", true)]
    [InlineData("namespace apply -confined staging", "0.5.1719", "global", false)]
    [InlineData("namespace apply -confined staging", "0.4.1548", "elsewhere", false)]
    [InlineData($"exec -new {Id} true", "0.4.1548", "global", true)]
    [InlineData("undo -yes shop", "0.4.1548", "global", true)]
    [InlineData("remove -yes shop", "0.4.1548", "global", true)]
    public async Task A_change_is_refused_with_both_versions(string line, string build, string region, bool isRefused)
    {
        const string Job = """{"ID":"shop","Namespace":"default"}""";
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", $"[{Job}]").Answers("/v1/job/shop", Job).Answers("/v1/namespaces", "[]").Answers("/v1/namespace/staging", "{}");
        agent.Answers("/v1/allocations", $"[{Allocation}]").Answers($"/v1/allocation/{Id}", Allocation);
        agent.Answers("/v1/agent/members", $$"""
            { "ServerRegion": "global", "Members": [{ "Name": "a", "Status": "alive", "Tags": { "build": "{{build}}", "region": "{{region}}" } }] }
            """);

        var run = await agent.PbmAsync(line.Split(' '));

        Assert.Equal(isRefused, run.Error.Contains($"Server a has version {build}, but Actors ", StringComparison.Ordinal));
        Assert.Equal(isRefused, agent.Asked.TrueForAll(request => request.StartsWith("GET ", StringComparison.Ordinal)));
        Assert.DoesNotContain(agent.Asked, request => request.Contains("/exec", StringComparison.Ordinal));
        Assert.Equal(isRefused ? 1 : 0, run.ExitCode);
    }
}
