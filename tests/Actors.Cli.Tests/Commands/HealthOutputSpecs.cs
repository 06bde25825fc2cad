namespace Actors.Cli.Tests.Commands;

public sealed class HealthOutputSpecs
{
    private const string Job = """{"ID":"shop","Name":"shop","Namespace":"default","Type":"service","Status":"running"}""";
    private const string Text = "Group db is down: 0 of 1 healthy. Node n2 is down.";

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
