namespace Actors.Cli.Tests.Commands;

public sealed class DoctorSpecs
{
    [Fact]
    public async Task A_token_that_may_not_read_nodes_gets_the_problems_of_its_namespaces()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/nodes/doctor", "Permission denied", status: 403);
        agent.Answers("/v1/jobs/problems", Diagnosis(3, """{"IsProblem":true,"Text":"Broken.","Advice":"Repair it."}"""));

        var run = await agent.PbmAsync("doctor");

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith("✗ Broken.\n  Repair it.\nThis token may not read nodes", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(3, "", 0, "✓ All nodes (3) are ready")]
    [InlineData(3, """{"IsProblem":false,"Text":"Open.","Advice":"Close it."}""", 0, "! Open.\n  Close it.\n✓")]
    [InlineData(3, """{"IsProblem":true,"Text":"Broken.","Advice":"Repair it."}""", 1, "✗ Broken.\n  Repair it.")]
    [InlineData(0, "", 1, "✗ The region has no nodes.")]
    public async Task Success_is_shown_only_for_nodes_without_problems(int nodes, string findings, int exitCode, string text)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/nodes/doctor", Diagnosis(nodes, findings));

        var run = await agent.PbmAsync("doctor");

        Assert.Equal((exitCode, exitCode == 0), (run.ExitCode, run.Output.Contains('✓', StringComparison.Ordinal)));
        Assert.Contains(text, run.Output, StringComparison.Ordinal);
    }

    private static string Diagnosis(int nodes, string findings) => $$"""{"Nodes":{{nodes}},"Findings":[{{findings}}],"Grouped":[{{findings}}],"Omitted":0}""";
}
