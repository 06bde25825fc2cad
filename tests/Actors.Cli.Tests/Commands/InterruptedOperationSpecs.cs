namespace Actors.Cli.Tests.Commands;

/// <summary>A machine dies while a command follows an operation.</summary>
public sealed class InterruptedOperationSpecs
{
    private const string Id = "2cd50b94-6f0c-4a7e-9d0a-3b7d4c1f5e22";

    [Theory]
    [InlineData("move", "c", "It fails over", "Node c was lost meanwhile. It fails over. For the result: pbm volume status data")]
    [InlineData("move", "c", "", "Move of volume data failed. Node c was lost meanwhile.")]
    [InlineData("failover", "a", "", "the volume is now on node a. For its result: pbm volume status data")]
    public async Task A_move_says_what_becomes_of_the_volume(string lastOperation, string node, string obstacle, string expected)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/volumes", $$"""[{"ID": "{{Id}}", "Name": "data", "NodeID": "c"}]""");
        agent.Answers($"/v1/volume/host/{Id}/move", """{"OperationID": "move"}""");
        agent.Answers("/v1/volumes/data", $$"""
            [{
              "NodeID": "{{node}}", "NodeName": "{{node}}", "Standby": "In sync", "Obstacle": "{{obstacle}}",
              "Data": {"Ended": [{"ID": "{{lastOperation}}", "Kind": "Move", "Problem": "Node c was lost meanwhile"}]}
            }]
            """);

        var run = await agent.PbmAsync("volume", "move", "data");

        Assert.Equal(1, run.ExitCode);
        Assert.EndsWith(expected, run.Error.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_drain_says_that_it_continues()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/nodes", $$"""[{"ID": "{{Id}}", "Name": "b"}]""").Answers($"/v1/node/{Id}/drain", "{}");
        agent.Answers($"/v1/node/{Id}/allocations", "[]").BreaksOff($"/v1/node/{Id}/allocations");

        var run = await agent.PbmAsync("node", "drain", "-enable", "-yes", "2cd50b94");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("A running drain continues without this command. To follow it: pbm node drain -monitor 2cd50b94", run.Error, StringComparison.Ordinal);
    }
}
