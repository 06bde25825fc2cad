namespace Actors.Cli.Tests.Commands;

/// <summary><c>pbm why</c>.</summary>
public sealed class WhySpecs
{
    private const string Evaluation = "9f2c1d3e-1111-2222-3333-444455556666";
    private const string Allocation = "8ba85cef-26e9-e4b4-8a32-1d5b2a6b3c4d";
    private const string Deployment = "11c5cdc8-aaaa-bbbb-cccc-ddddeeeeffff";

    [Theory]
    [InlineData("why web", """{"app":"env changed"}""", true)]
    [InlineData("why web", "{}", false)]
    [InlineData("why -verbose web", """{"app":"env changed"}""", false)]
    public async Task After_an_update_it_ends_with_the_command_that_shows_the_changes(string line, string updates, bool hints)
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""").Answers("/v1/job/web/allocations", "[]")
            .Answers("/v1/job/web/explain", $$"""{"Text":["Job web is running."],"DestructiveUpdates":{{updates}} }""");

        var run = await agent.PbmAsync(line.Split(' '));

        const string Hint = "The last update required a restart of app. To see what it changed: pbm why -verbose web\n";
        Assert.Equal($"Job web is running.\n{(hints ? Hint : "")}", run.Output);
    }

    [Fact]
    public async Task An_exception_is_shown_with_its_innermost_cause()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""").Answers("/v1/job/web/explain", """{"Text":["Job web is running."]}""")
            .Answers("/v1/job/web/allocations", """[{"ID":"new","ClientStatus":"running"}]""")
            .Answers("/v1/jobs/logs", """
                {"Lines":[
                  {"Allocation":"new","Task":"web","Text":"      Shop.SaveException: See the inner exception."},
                  {"Allocation":"new","Task":"web","Text":"       ---> Shop.RetryException: Gave up."},
                  {"Allocation":"new","Task":"web","Text":"       ---> Npgsql.PostgresException: No table."}]}
                """);

        var run = await agent.PbmAsync("why", "web");

        Assert.Contains("See the inner exception.\n  ---> Npgsql.PostgresException: No table.", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_most_frequent_exception_of_the_running_instances_is_shown()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""").Answers("/v1/job/web/explain", """{"Text":["Job web is running."]}""")
            .Answers("/v1/job/web/allocations", """[{"ID":"new","ClientStatus":"running"},{"ID":"old","ClientStatus":"complete"}]""")
            .Answers("/v1/jobs/logs", """
                {"Lines":[
                  {"Allocation":"old","Task":"api","Text":"System.TimeoutException: Late."},
                  {"Allocation":"new","Task":"api","Text":"System.TimeoutException: Late."},
                  {"Allocation":"new","Task":"api","Text":"      Shop.StockException (0x80004005): No item 17."},
                  {"Allocation":"new","Task":"api","Text":"      Shop.StockException (0x80004005): No item 18."}]}
                """);

        var run = await agent.PbmAsync("why", "web");

        Assert.Contains("(2 in the log of api):\n  Shop.StockException (0x80004005): No item 18.\n", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_is_explained_by_the_beginning_of_its_name()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""")
            .Answers("/v1/job/web/explain", """{"JobID":"web","Text":["Job web is pending.","  1 node lacks memory 300 MiB."]}""");

        var run = await agent.PbmAsync("why", "we");

        Assert.Equal((0, "Job web is pending.\n  1 node lacks memory 300 MiB.\n"), (run.ExitCode, run.Output));
    }

    [Theory]
    [InlineData("allocations", "allocation", Allocation)]
    [InlineData("evaluations", "evaluation", Evaluation)]
    [InlineData("deployments", "deployment", Deployment)]
    public async Task Whatever_has_the_id_is_explained(string list, string kind, string id)
    {
        await using var agent = await RecordedAgent.StartAsync();
        foreach (var path in new[] { "jobs", "allocations", "evaluations", "deployments" })
            agent.Answers($"/v1/{path}", path == list ? $$"""[{"ID":"{{id}}"}]""" : "[]");
        agent.Answers($"/v1/{kind}/{id}/explain", """{"Text":["because"]}""");

        Assert.Equal("because\n", (await agent.PbmAsync("why", id[..4])).Output);
    }

    [Fact]
    public async Task Every_node_is_listed_with_its_score_or_the_check_that_it_fails()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""")
            .Answers("/v1/job/web/explain", """
                {"JobID":"web","Text":["Job web is running."],"Nodes":{"app":[
                  {"NodeID":"aaaaaaaa-0000","NodeName":"alpha","Check":"","Scores":{"binpack":0.75,"job-anti-affinity":0},"NormScore":0.75},
                  {"NodeID":"bbbbbbbb-0000","NodeName":"beta","Check":"memory","Needed":"memory 300 MiB","Had":"212 MiB free","Scores":null,"NormScore":null}]}}
                """);

        var run = await agent.PbmAsync("why", "-nodes", "web");

        Assert.Contains("?nodes=true", string.Join(' ', agent.Asked).Replace("namespace=default&", "", StringComparison.Ordinal), StringComparison.Ordinal);
        Assert.Equal(
            """
            Job web is running.

            Nodes for another allocation of group app, now
            ID        Node   Score  Why
            aaaaaaaa  alpha  0.75   binpack 0.75
            bbbbbbbb  beta   -      memory: needs memory 300 MiB, has 212 MiB free

            """.ReplaceLineEndings("\n"),
            run.Output);
    }

    [Fact]
    public async Task What_nothing_is_called_is_said_to_be_so_and_an_agent_that_does_not_explain_too()
    {
        await using var agent = await RecordedAgent.StartAsync();
        agent.Answers("/v1/jobs", "[]");
        Assert.Contains("has the ID or prefix \"zzz\"", (await agent.PbmAsync("why", "zzz")).Error, StringComparison.Ordinal);

        agent.Answers("/v1/jobs", """[{"ID":"web","Namespace":"default"}]""").Answers("/v1/job/web/explain", "no such path: /v1/job/web/explain", 404);
        Assert.Matches(@"a release that lacks this command .* Actors \d+\.\d+\.\d+ has it", (await agent.PbmAsync("why", "web")).Error);
    }
}
