namespace Actors.Cli.Tests.Commands;

public sealed class EarlierServerSpecs
{
    private const string Id = "8f2c1a90-0000-4000-8000-000000000001";

    [Fact]
    public async Task A_command_for_a_new_container_does_not_reach_the_live_one()
    {
        const string Allocation = $$"""{"ID":"{{Id}}","TaskGroup":"db","TaskStates":{"db":{"State":"running"} } }""";
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/allocations", $"[{Allocation}]").Answers($"/v1/allocation/{Id}", Allocation);

        var run = await agent.PbmAsync("exec", "-new", Id, "true");

        Assert.Contains("-new needs Actors 0.1.3 or later", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(agent.Asked, asked => asked.Contains("/exec", StringComparison.Ordinal));
    }
}
