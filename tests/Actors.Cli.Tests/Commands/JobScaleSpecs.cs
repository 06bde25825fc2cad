namespace Actors.Cli.Tests.Commands;

/// <summary>People are told before a volume gets a second writer.</summary>
public sealed class JobScaleSpecs
{
    private const string Writer = """
        {"ID":"web","Namespace":"default","TaskGroups":[{"Name":"app","Count":1,
          "Volumes":{"files":{"Name":"files","Type":"host","Source":"web--files"}},
          "Tasks":[{"Name":"app","VolumeMounts":[{"Volume":"files","Destination":"/files"}]}]}]}
        """;

    [Theory]
    [InlineData(null, true)]
    [InlineData("y", true)]
    [InlineData("", false)]
    public async Task A_person_is_asked_and_a_script_is_warned(string? answer, bool isScaled)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/job/web/scale", """{"EvalID":""}""").Answers("/v1/job/web", Writer).Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""");
        using var terminal = answer is null ? null : new StringReader(answer + "\n");

        var run = await PbmRun.InProcessAsync(["job", "scale", $"-address={agent.Address}", "web", "2"], terminal: terminal);

        Assert.StartsWith("Warning: The instances of group \"app\" on a node share volume web--files.", run.Output, StringComparison.Ordinal);
        Assert.Equal(isScaled, run.ExitCode == 0);
        Assert.Equal(isScaled, agent.Asked.Exists(line => line.Contains("/scale", StringComparison.Ordinal)));
    }
}
