namespace Actors.Cli.Tests.Commands;

public sealed class BrokenAnswerSpecs
{
    private const string Id = "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22";

    [Theory]
    [InlineData("/v1/nodes", 200, "node status")]
    [InlineData("/v1/nodes", 500, "node status")]
    [InlineData("/v1/operator/autopilot/health", 200, "operator autopilot health")]
    [InlineData("/v1/agent/monitor", 200, "monitor")]
    [InlineData("/v1/agent/monitor", 500, "monitor")]
    [InlineData("/v1/jobs", 200, "operator api jobs")]
    [InlineData($"/v1/client/fs/logs/{Id}", 200, $"alloc logs -tail {Id}")]
    public async Task An_answer_that_breaks_off_is_reported_as_incomplete(string path, int status, string command)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/allocations", $$"""[{"ID": "{{Id}}"}]""").Answers($"/v1/allocation/{Id}", """{"TaskStates": {"web": {}}}""");
        agent.Answers(path, "[", status).BreaksOff(path);

        var run = await agent.PbmAsync(command.Split(' '));

        Assert.Equal(1, run.ExitCode);
        Assert.Equal($"Error: The answer of the agent at {agent.Address}/ is incomplete, because the connection ended. Try again.\n", run.Error);
    }
}
