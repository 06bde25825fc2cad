namespace Actors.Cli.Tests.Commands;

/// <summary>Commands that take the ID of anything, for a name that nothing has.</summary>
public sealed class UnknownNameSpecs
{
    [Theory]
    [InlineData("status", 200, "no job, allocation, evaluation, deployment or node has the ID or prefix \"wbe\"\n")]
    [InlineData("status", 403, "no job, allocation, evaluation or deployment has the ID or prefix \"wbe\". Your token may not read nodes\n")]
    [InlineData("ui -show-url", 403, "no job, allocation or deployment has the ID or prefix \"wbe\". Your token may not read nodes\n")]
    public async Task The_error_says_where_the_name_was_looked_for(string command, int statusOfNodes, string expected)
    {
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/jobs", "[]").Answers("/v1/nodes", statusOfNodes == 200 ? "[]" : "Permission denied", statusOfNodes);

        var run = await agent.PbmAsync([.. command.Split(' '), "wbe"]);

        Assert.Equal(1, run.ExitCode);
        Assert.EndsWith(expected, run.Error, StringComparison.Ordinal);
    }
}
