using Actors.Deploy;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>What <c>pbm up</c> takes from a folder.</summary>
public sealed class AppSpecs
{
    [Theory]
    [InlineData("Shop.sln", "Shop.sln Dockerfile shop.nomad.hcl", AppKind.JobFile, "shop.nomad.hcl")]
    [InlineData("", "compose.yaml shop.nomad.hcl", AppKind.JobFile, "shop.nomad.hcl")]
    [InlineData("", "Shop.sln Dockerfile docker-compose.yml docker-compose.override.yml", AppKind.Compose, "docker-compose.yml")]
    [InlineData("", "Shop.sln Dockerfile Shop.csproj", AppKind.Dockerfile, "Dockerfile")]
    [InlineData("", "Shop.slnx Shop.Web.csproj", AppKind.Dotnet, "Shop.slnx")]
    [InlineData("", "Shop.sln Shop.slnx", AppKind.Dotnet, "Shop.slnx")]
    [InlineData("", "Shop.Web.csproj deploy.hcl", AppKind.Dotnet, "Shop.Web.csproj")]
    public void A_job_file_comes_before_a_Dockerfile_and_a_solution(string more, string files, AppKind kind, string expected)
    {
        using var folder = new TemporaryFolder("pbm-app-");
        foreach (var file in $"{more} {files}".Split(' ', StringSplitOptions.RemoveEmptyEntries))
            File.WriteAllText(folder.At(file), "");
        var app = App.Find(folder.Path);
        Assert.Equal((kind, expected), (app.Kind, Path.GetFileName(app.Path)));
    }

    [Fact]
    public void Of_several_solutions_one_must_be_named()
    {
        using var folder = new TemporaryFolder("pbm-app-");
        File.WriteAllText(folder.At("a.sln"), "");
        File.WriteAllText(folder.At("b.sln"), "");
        Assert.EndsWith("has a.sln, b.sln. Name one of them: pbm up a.sln", Assert.Throws<DeployException>(() => App.Find(folder.Path)).Message, StringComparison.Ordinal);
        Assert.Equal(AppKind.Dotnet, App.Find(folder.At("b.sln")).Kind);
    }

    [Theory]
    [InlineData("backend/Shop.sln")]
    [InlineData("server/Api/Api.csproj")]
    public void The_only_application_below_is_found_on_request_and_has_its_settings_above(string file)
    {
        using var folder = new TemporaryFolder("pbm-app-");
        Directory.CreateDirectory(Path.GetDirectoryName(folder.At(file))!);
        File.WriteAllText(folder.At(file), "<Project Sdk=\"Microsoft.NET.Sdk.Web\" />");

        var app = App.Find(folder.Path, searchesBelow: true);

        Assert.Equal((Path.GetFullPath(folder.At(file)), folder.Path), (app.Path, app.Folder));
        Assert.Throws<DeployException>(() => App.Find(folder.Path));
    }

    [Fact]
    public void Of_the_solutions_below_the_one_with_a_web_project_in_its_folder_is_meant()
    {
        using var folder = new TemporaryFolder("pbm-app-");
        Directory.CreateDirectory(folder.At("Shop"));
        Directory.CreateDirectory(folder.At("Shop.Tests"));
        File.WriteAllText(folder.At("Shop/Shop.sln"), "");
        File.WriteAllText(folder.At("Shop/Shop.csproj"), "<Project Sdk=\"Microsoft.NET.Sdk.Web\" />");
        File.WriteAllText(folder.At("Shop.Tests/Shop.Tests.sln"), "");

        Assert.Equal("Shop.sln", Path.GetFileName(App.Find(folder.Path, searchesBelow: true).Path));
    }

    [Fact]
    public void An_empty_folder_has_nothing_to_run()
    {
        using var folder = new TemporaryFolder("pbm-app-");
        Assert.Contains("no job file (*.nomad.hcl), no compose.yaml, no Dockerfile, and no .NET solution or project", Assert.Throws<DeployException>(() => App.Find(folder.Path)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Shop.Web", "shop-web")]
    [InlineData("My App (2)", "my-app-2")]
    [InlineData("ÄÖ", "app")]
    public void Names_have_small_letters_digits_and_dashes(string text, string name) => Assert.Equal(name, App.NameOf(text));
}
