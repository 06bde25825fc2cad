using Actors.Commands.Http;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Deploy;
using Actors.Deploy.Deploying;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Targets;

public sealed class GuessedNameSpecs : TwoRegions
{
    [Theory]
    [InlineData("Dockerfile", "магазин", "склад")]
    [InlineData("compose.yaml", "商店-api", "仓库-api")]
    public async Task Folders_in_another_script_have_different_jobs(string file, string first, string second) =>
        Assert.NotEqual(await AskForJobAsync(first, file), await AskForJobAsync(second, file));

    [Fact]
    public async Task A_folder_with_Latin_letters_keeps_its_job() =>
        Assert.Equal("GET /v1/jobs?prefix=caf-shop", await AskForJobAsync("Café Shop", "Dockerfile"));

    [Theory]
    [InlineData("/v1/job/app", """{"ID":"app"}""")]
    [InlineData("/v1/volumes", """[{"Name":"app--app"}]""")]
    public async Task What_was_deployed_under_the_former_name_is_neither_replaced_nor_left_behind(string path, string answer)
    {
        Write("магазин/Dockerfile", "FROM scratch");
        Prod.Answers(path, answer);

        Assert.Contains("write name = \"app\" into deploy.hcl", (await RunAsync("up -yes", "магазин")).Error);
    }

    [Fact]
    public async Task Environments_do_not_share_a_job()
    {
        Write("deploy.hcl", "environment \"pr_1\" {}\nenvironment \"pr-1\" {}");

        Assert.Contains("would share the job", (await RunAsync("up -yes -env pr_1")).Error);
    }

    [Theory]
    [InlineData("", null, "", "checkout")]
    [InlineData("name = \"shop\"", null, "", "shop")]
    [InlineData("service \"web\" {}\nservice \"db\" { image = \"postgres:16\" }", null, "", "web")]
    [InlineData("name = \"shop\"", "first-checkout", "", "first-checkout")]
    [InlineData("name = \"shop\"", null, "shop--checkout", "checkout")]
    [InlineData("service \"web\" { data_name = \"first-checkout\" }", "first-checkout", "", "web")]
    public async Task The_service_of_a_Dockerfile_keeps_its_name_in_any_folder(string text, string? deployed, string volume, string expected)
    {
        using var api = new ApiClient(Prod.Answers("/v1/volumes", $$"""[{"Name":"{{volume}}"}]""").Address);
        using var target = new DeployTarget(api, "shop", "default", new DeployOptions("pbm up", Folder.Path, _ => null), CancellationToken.None);
        var task = new JobTask { Meta = EquatableMap.Of((TaskMeta.SourceKey, "Dockerfile")) };
        target.Remember(deployed is null ? null : new Job { Id = "shop", TaskGroups = [new TaskGroup { Name = deployed, Tasks = [task] }] });
        var settings = new AppSettings(DeployFile.Parse(text, DeployFile.Name).Settings!, null, false);
        var input = new SourceInput(target, new App(AppKind.Dockerfile, Folder.At("checkout", "Dockerfile")), settings, user: null!);

        Assert.Equal(expected, await input.NameDockerfileServiceAsync());
    }

    private async Task<string> AskForJobAsync(string folder, string file)
    {
        Write($"{folder}/{file}", "services: {}");
        await RunAsync("why", folder);
        return Prod.Asked[0];
    }
}
