namespace Actors.Cli.Tests.Commands;

public sealed class UnreachableNodeSpecs
{
    private const string Id = "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22";

    [Theory]
    [InlineData("The node is away", "node-unreachable", true)]
    [InlineData("No path to node: it is down", null, true)]
    [InlineData("volume not found", null, false)]
    public async Task Deleting_a_volume_suggests_force_only_if_its_node_is_unreachable(string text, string? code, bool suggestsForce)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/volumes", $$"""[{"ID": "{{Id}}", "Name": "data"}]""").Answers($"/v1/volume/host/{Id}/delete", text, 404);
        if (code is not null)
            agent.Headers["X-Actors-Error"] = code;

        var run = await agent.PbmAsync("volume", "delete", "data");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal(suggestsForce, run.Error.Contains("use -force", StringComparison.Ordinal));
    }
}
