namespace Actors.Cli.Tests.Commands;

public sealed class TemplateFlagSpecs
{
    private const string Variable = """{"Path":"x","Items":{"A":"1"}}""";
    private const string Job = "job \"web\" {\n task \"t\" {\n driver = \"raw_exec\"\n config { command = \"true\" }\n }\n}";

    [Theory]
    [InlineData("1", "var", "get", "-out", "go-template", "-template", "{{.Items.A}}", "x")]
    [InlineData("x", "var", "put", "-template", "{{.Path}}", "x", "A=1")]
    [InlineData("x", "var", "list", "-out", "go-template", "-template", "{{range .}}{{.Path}}{{end}}")]
    [InlineData("Added", "plan", "-t", "{{.Diff.Type}}", "-")]
    public async Task A_template_reads_the_fields_of_the_answer(string expected, params string[] words)
    {
        await using var agent = (await RecordedAgent.StartAsync())
            .Answers("/v1/var/x", Variable).Answers("/v1/vars", $"[{Variable}]").Answers("/v1/job/web/plan", """{"Diff":{"Type":"Added"}}""");

        var run = await PbmRun.InProcessAsync(words, Job, new Dictionary<string, string> { ["NOMAD_ADDR"] = agent.Address });

        Assert.True(run.Output == $"{expected}\n", run.Output + run.Error);
    }
}
