namespace Actors.Cli.Tests.Commands;

/// <summary>What destroys or replaces data needs a whole name, or the beginning of an ID.</summary>
public sealed class VolumeNameSpecs
{
    private const string Id = "0d3a1f2e-6f0c-4a7e-9d0a-3b7d4c1f5e22";

    [Theory]
    [InlineData("delete", "shop")]
    [InlineData("restore", "-yes", "shop--db")]
    [InlineData("import", "-yes", "shop--db", "files.tar")]
    [InlineData("discard", "-copy", "0", "shop")]
    public async Task The_beginning_of_a_name_changes_nothing(params string[] command)
    {
        await using var agent = await StartAgentAsync();

        var run = await agent.PbmAsync(["volume", .. command]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("Did you mean shop--db-data?", run.Error, StringComparison.Ordinal);
        Assert.All(agent.Asked, asked => Assert.StartsWith("GET ", asked, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("shop--db-data")]
    [InlineData("0d3a")]
    public async Task A_whole_name_or_the_beginning_of_an_ID_is_enough(string given)
    {
        await using var agent = await StartAgentAsync();

        Assert.Equal(0, (await agent.PbmAsync("volume", "delete", given)).ExitCode);
    }

    private static async Task<RecordedAgent> StartAgentAsync() => (await RecordedAgent.StartAsync())
        .Answers("/v1/volumes", $$"""[{"ID": "{{Id}}", "Name": "shop--db-data", "Namespace": "default"}]""")
        .Answers("/v1/volumes?type=csi", "[]")
        .Answers($"/v1/volume/host/{Id}/delete", "{}");
}
