namespace Actors.Cli.Tests.Targets;

public sealed class ServiceSpellingSpecs : TwoRegions
{
    [Theory]
    [InlineData("logs web", "")]
    [InlineData("logs shop/web", "elsewhere")]
    [InlineData("logs shop web", "elsewhere")]
    [InlineData("exec web true", "")]
    [InlineData("exec shop/web true", "elsewhere")]
    [InlineData("exec shop web true", "elsewhere")]
    [InlineData("forward web 0:80", "")]
    [InlineData("forward shop/web 0:80", "elsewhere")]
    [InlineData("job restart web", "")]
    [InlineData("job restart shop/web", "elsewhere")]
    [InlineData("job restart -group web shop", "elsewhere")]
    public async Task Each_spelling_reaches_only_the_instance_of_the_service(string line, string subfolder)
    {
        AddInstances(Prod);

        var run = await RunAsync(line, subfolder);

        Assert.True(Prod.Asked.Exists(request => request.Contains(Web)), run.Error);
        Assert.DoesNotContain(Prod.Asked, request => request.Contains(Db));
    }

    [Fact]
    public async Task A_service_is_in_the_region_of_its_folder_also_for_Nomads_commands()
    {
        Write("deploy.hcl", StagingByDefault);

        await RunAsync("job scale db 1");

        Assert.Equal("PUT /v1/job/shop/scale?namespace=staging", Assert.Single(Changes));
        Assert.Contains("\"db\"", Assert.Single(Test.Bodies));
    }

    [Theory]
    [InlineData("logs shop/wbe", "has no service \"wbe\". It has: web, db")]
    [InlineData("job scale cache 2", "cache runs together with web")]
    [InlineData("job scale shop/web db 2", "found the groups web and db")]
    [InlineData("job restart -group db web", "Leave out -group")]
    [InlineData("db shell shop/db", "Job \"shop\" has no PostgreSQL")]
    [InlineData("stop shop/web", "No job(s)")]
    public async Task A_service_that_does_not_fit_changes_nothing(string line, string expected)
    {
        Assert.Contains(expected, (await RunAsync(line)).Error);
        Assert.Empty(Changes);
    }

    [Theory]
    [InlineData("web")]
    [InlineData("shop/periodic-1")]
    public async Task A_job_with_that_ID_comes_first(string id)
    {
        Prod.Answers("/v1/jobs", $$"""[{"ID":"shop"},{"ID":"{{id}}"}]""");

        await RunAsync($"job restart {id}");

        Assert.Contains($"/v1/job/{id}/allocations", Uri.UnescapeDataString(Prod.Asked[^1]));
    }

    [Fact]
    public async Task A_service_that_is_also_the_prefix_of_another_job_is_not_guessed()
    {
        Prod.Answers("/v1/jobs", """[{"ID":"shop"},{"ID":"webmail"}]""");

        Assert.Contains("Write shop/web or webmail", (await RunAsync("logs web")).Error);
    }
}
