namespace Actors.Cli.Tests.Commands;

public sealed class HealthOutputSpecs
{
    private const string Job = """{"ID":"shop","Name":"shop","Namespace":"default","Type":"service","Status":"running"}""";
    private const string Text = "Group db is down: 0 of 1 healthy. Node n2 is down.";

    [Theory]
    [InlineData("status", "shop: It is in maintenance.")]
    [InlineData("status -namespace *", "default/shop: It is in maintenance.")]
    [InlineData("job status shop", "\nIt is in maintenance.")]
    [InlineData("doctor", "! Maintenance.\n  End it.\nAll nodes (1) are ready. See the warnings")]
    public async Task The_list_of_problems_is_shown_as_the_region_has_it(string line, string expected)
    {
        const string Finding = """
            {"Severity": "warning", "JobID": "shop", "Namespace": "default", "Text": "Maintenance.", "Advice": "End it.", "Line": "It is in maintenance."}
            """;
        const string Problems = $$"""{"Nodes": 1, "Omitted": 0, "Findings": [{{Finding}}], "Grouped": [{{Finding}}]}""";
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", $"[{Job}]").Answers("/v1/job/shop", Job).Answers("/v1/jobs/problems", Problems).Answers("/v1/nodes/doctor", Problems);

        var run = await agent.PbmAsync(line.Split(' '));

        Assert.Equal(0, run.ExitCode);
        Assert.Contains(expected, run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("status")]
    [InlineData("job status shop")]
    public async Task A_job_whose_service_is_down_is_not_called_running_without_a_remark(string line)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", $"[{Job}]").Answers("/v1/job/shop", Job);
        agent.Answers("/v1/jobs/health", $$"""[{"JobID":"shop","Namespace":"default","Group":"db","Status":"down","Text":"{{Text}}"}]""");

        var run = await agent.PbmAsync(line.Split(' '));

        Assert.Contains("running (db is down)", run.Output, StringComparison.Ordinal);
        Assert.Contains(Text, run.Output, StringComparison.Ordinal);
    }
}
