namespace Actors.Cli.Tests.Commands;

public sealed class OtherNamespaceSpecs
{
    private const string Namespaces = """[{"Name":"default"},{"Name":"empty"},{"Name":"prod"}]""";

    [Fact]
    public async Task A_list_mentions_other_namespaces_unless_one_was_chosen()
    {
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/namespaces", Namespaces).Answers("/v1/jobs", """[{"ID":"web","Namespace":"prod"}]""");

        Assert.Contains("Other namespaces have jobs: prod. To list them, add -namespace '*'.", (await agent.PbmAsync("status")).Error, StringComparison.Ordinal);
        Assert.Contains("GET /v1/jobs?namespace=%2A", agent.Asked);
        Assert.Empty((await agent.PbmAsync("status", "-namespace", "default")).Error);
    }

    [Fact]
    public async Task A_job_that_is_not_found_is_looked_for_in_other_namespaces()
    {
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/namespaces", Namespaces).Answers("/v1/jobs", """[{"ID":"other","Namespace":"prod"}]""");

        Assert.Contains("Such a job is in namespace prod: add -namespace prod", (await agent.PbmAsync("job", "status", "web")).Error, StringComparison.Ordinal);
        Assert.Contains("GET /v1/jobs?namespace=%2A&prefix=web", agent.Asked);
    }

    [Fact]
    public async Task The_status_of_a_job_fetches_the_list_once()
    {
        await using var agent = (await RecordedAgent.StartAsync()).Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""");

        await agent.PbmAsync("status", "web");

        Assert.Single(agent.Asked, asked => asked.StartsWith("GET /v1/jobs", StringComparison.Ordinal));
    }
}
