using Actors.Testing;

namespace Actors.Cli.Tests.Commands;

/// <summary>A restart returns when its tasks run again, so that the next command of a script finds them.</summary>
public sealed class RestartWaitSpecs
{
    private const string Id = "aaaaaaaa-0000-0000-0000-000000000000";
    private const string Path = $"/v1/allocation/{Id}";
    private const string Earlier = "2026-01-01T10:00:00Z";

    [Theory]
    [InlineData("job restart shop", "running", "2026-01-01T10:05:00Z", false)]
    [InlineData("alloc restart aaaaaaaa", "running", "2026-01-01T10:05:00Z", false)]
    [InlineData("job restart shop", "dead", Earlier, true)]
    public async Task It_waits_until_the_task_has_started_again_or_has_ended(string line, string state, string startedAt, bool warns)
    {
        await using var agent = await RecordedAgent.StartAsync();
        var before = Allocation("running", Earlier);
        agent.Answers("/v1/jobs", """[{"ID":"shop","Namespace":"default"}]""").Answers("/v1/job/shop", """{"ID":"shop","Namespace":"default"}""")
            .Answers("/v1/job/shop/allocations", $"[{before}]").Answers("/v1/allocations", $"[{before}]")
            .Answers(Path, before).Answers($"/v1/client/allocation/{Id}/restart", "{}");

        var restart = agent.PbmAsync(line.Split(' '));
        await Eventually.IsSoAsync(() => Task.FromResult(CountLooks(agent) > 3), "the command keeps looking at the allocation");
        Assert.False(restart.IsCompleted);
        agent.Answers(Path, Allocation(state, startedAt));
        var run = await restart;

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(warns, run.Error.Contains("Task web was not seen to start again", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, "running", false)]
    [InlineData(1, "failed", true)]
    [InlineData(0, "running", true)]
    public async Task An_allocation_that_a_deployment_has_replaced_is_no_reason_to_warn(int version, string status, bool warns)
    {
        await using var agent = await RecordedAgent.StartAsync();
        var before = Allocation("running", Earlier);
        var stopped = Allocation("dead", Earlier).Replace("\"run\"", "\"stop\"", StringComparison.Ordinal);
        var successor = $$"""{ "ID": "bbbbbbbb-0000-0000-0000-000000000000", "JobVersion": {{version}}, "ClientStatus": "{{status}}" }""";
        agent.Answers("/v1/jobs", """[{"ID":"shop","Namespace":"default"}]""").Answers("/v1/job/shop", """{"ID":"shop","Namespace":"default"}""")
            .Answers("/v1/job/shop/allocations", $"[{before}]").Answers(Path, stopped).Answers($"/v1/client/allocation/{Id}/restart", "{}");
        agent.Before($"/v1/client/allocation/{Id}/restart", _ => Task.FromResult(agent.Answers("/v1/job/shop/allocations", $"[{stopped},{successor}]")));

        var run = await agent.PbmAsync("job", "restart", "shop");

        Assert.Equal((0, warns), (run.ExitCode, run.Error.Contains("Warning", StringComparison.Ordinal)));
        Assert.Equal(!warns, run.Output.Contains("version 1 has replaced allocation \"aaaaaaaa\" with \"bbbbbbbb\"", StringComparison.Ordinal));
    }

    private static int CountLooks(RecordedAgent agent)
    {
        lock (agent.Asked)
            return agent.Asked.Count(request => request.StartsWith($"GET {Path}", StringComparison.Ordinal));
    }

    private static string Allocation(string state, string startedAt) => $$"""
        { "ID": "{{Id}}", "JobID": "shop", "TaskGroup": "web", "ClientStatus": "running", "DesiredStatus": "run",
          "TaskStates": { "web": { "State": "{{state}}", "StartedAt": "{{startedAt}}" } } }
        """;
}
