using System.Text.Json.Nodes;

namespace Actors.Cli.Tests.Targets;

public sealed class ValidateAppSpecs : TwoRegions
{
    [Theory]
    [InlineData("compose.yaml")]
    [InlineData("deploy.hcl")]
    public async Task A_valid_file_needs_no_region(string file)
    {
        Assert.Equal($"{file} is valid\n", (await RunAsync($"validate {file}")).Output);
        Assert.Empty(Prod.Asked);
    }

    [Theory]
    [InlineData("services:\n  web:\n    image: nginx\n    depends_on: [absent]\n", "absent")]
    [InlineData("services: [", "compose.yaml")]
    public async Task A_mistake_is_reported_as_text_or_JSON(string text, string expected)
    {
        Write("compose.yaml", text);

        var run = await RunAsync("validate compose.yaml");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.Contains(expected, JsonNode.Parse((await RunAsync("validate -json compose.yaml")).Output)!.ToJsonString());
    }
}
