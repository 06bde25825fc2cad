using Actors.Cli.Tests.Deploy.FrontEnds;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Drafting;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Which file of a repository <c>pbm init</c> deploys.</summary>
public sealed class InputChoiceSpecs : TestRepository
{
    private const string WebProject = "<Project Sdk=\"Microsoft.NET.Sdk.Web\" />";

    [Fact]
    public void A_solution_that_lacks_a_project_is_no_alternative_to_a_Dockerfile()
    {
        Write("Host/Host.csproj", "<Project Sdk=\"Aspire.AppHost.Sdk\" />");

        Assert.True(InputChoice.HasAppHost(WriteSolution("Whole.slnx", "Host")));
        Assert.False(InputChoice.HasAppHost(WriteSolution("Broken.slnx", "Host", "Gone")));
    }

    [Fact]
    public void A_solution_that_lacks_a_project_suggests_its_web_project()
    {
        Write("Core/Core.csproj");
        Write("Api/Api.csproj", WebProject);

        var error = Assert.Throws<DeployException>(() => Solution.Read(WriteSolution("Shop.slnx", "Core", "Gone", "Api")));

        Assert.EndsWith($"such as {Path.Combine("Api", "Api.csproj")}", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Core", "Api Core", "Second.slnx")]
    [InlineData("Api Core", "Api", "First.slnx")]
    [InlineData("Api Core Gone", "Api", "Second.slnx")]
    [InlineData("Api", "Admin", null)]
    [InlineData("Core", "Core", null)]
    public void Of_several_solutions_the_largest_is_chosen_if_it_has_all_web_projects(string first, string second, string? chosen)
    {
        Write("Core/Core.csproj");
        Write("Api/Api.csproj", WebProject);
        Write("Admin/Admin.csproj", WebProject);
        WriteSolution("First.slnx", first.Split(' '));
        WriteSolution("Second.slnx", second.Split(' '));

        Assert.Equal(chosen, Path.GetFileName(InputChoice.FindSolution(Folder.Path)?.Path));
    }

    [Fact]
    public void A_solution_below_a_compose_file_is_found_and_can_be_recorded()
    {
        Write("compose.yaml");
        WriteSolution("server/Shop.slnx");
        var found = InputChoice.FindSolution(Folder.Path);
        Write("deploy.hcl", "input = \"server/Shop.slnx\"");

        Assert.Equal(Folder.Path, found?.Folder);
        Assert.Equal(found, App.FindChosen(Folder.Path));
    }

    [Fact]
    public void An_input_outside_of_the_folder_is_refused()
    {
        WriteSolution("Shop.slnx");
        Write("inner/deploy.hcl", "input = \"../Shop.slnx\"");

        Assert.Throws<DeployException>(() => App.FindChosen(Folder.At("inner")));
    }

    [Fact]
    public void A_front_end_above_a_solution_leads_to_the_solution()
    {
        WriteVite(".");
        WriteSolution("server/Shop.slnx");

        Assert.Equal(AppKind.Dotnet, App.Find(Folder.Path, searchesBelow: true).Kind);
    }

    [Fact]
    public void The_first_compiler_error_of_an_AppHost_is_shown_without_the_rest_of_its_log()
    {
        var drafter = new AppDrafter(App.Find(WriteSolution("Shop.slnx")), address: null, Folder.Path, CancellationToken.None);
        var log = $"Cannot build Host.csproj:\n  token=1\n  {Folder.At("Program.cs")}(1,1): error CS0103: No db\n  Other.cs(1,1): error CS1002: No ;";

        Assert.Equal("Program.cs(1,1): error CS0103: No db", drafter.FindCompilerError(new DeployException(log)));
    }

    private string WriteSolution(string name, params string[] projects) =>
        Write(name, $"<Solution>{string.Concat(projects.Select(project => $"<Project Path=\"{project}/{project}.csproj\" />"))}</Solution>");
}
