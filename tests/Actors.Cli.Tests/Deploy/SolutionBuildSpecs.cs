using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Findings;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary>Solutions with projects that a server does not run.</summary>
public sealed class SolutionBuildSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new("pbm-solution, ");
    private readonly TemporaryFolder _output = new("pbm-output-");

    public void Dispose()
    {
        _folder.Dispose();
        _output.Dispose();
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_program_for_windows_with_several_frameworks_is_built_for_the_nodes_and_the_other_projects_are_not_restored()
    {
        const string Program = "<OutputType>Exe</OutputType>";
        Project("Lib", "<TargetFrameworks>net10.0-ios;net10.0</TargetFrameworks>");
        Project("App", $"{Program}<TargetFrameworks>net10.0;net10.0-android</TargetFrameworks><RuntimeIdentifier>win-x64</RuntimeIdentifier>",
            "<ProjectReference Include='../Lib/Lib.csproj' />");
        Project("Desk", $"{Program}<TargetFramework>net10.0-windows</TargetFramework><UseWindowsForms>true</UseWindowsForms>");
        Project("Phone", $"{Program}<TargetFrameworks>net10.0-android;net10.0-ios</TargetFrameworks><UseMaui>true</UseMaui>");
        Project("Tests", $"{Program}<TargetFramework>net10.0</TargetFramework>", "<PackageReference Include='xunit.v3' Version='0.0.1' />");
        Project("Old", "<TargetFrameworkVersion>v4.8</TargetFrameworkVersion>");
        File.WriteAllText(_folder.At("App", "Program.cs"), "System.Console.WriteLine();");
        File.WriteAllText(_folder.At("Directory.Build.rsp"), "-nodeReuse:false -p:NuGetAudit=false -p:DebugType=none");
        string[] projects = [.. Directory.EnumerateFiles(_folder.Path, "*.csproj", SearchOption.AllDirectories), _folder.At("docker-compose.dcproj")];
        Solution.Write(_folder.At("Shop.sln"), projects.Select(project => project.Replace(_folder.At("App") + "/", @".\App\", StringComparison.Ordinal)));

        var architecture = System.Runtime.InteropServices.RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant();
        var result = await new DotnetBuild(_folder.Path, _output.Path).BuildProgramsAsync(_folder.At("Shop.sln"), architecture, default);

        Assert.Equal(["App"], result.Images.Keys);
        Assert.True(File.Exists(_output.At("programs", "App", "libcoreclr.so")));
        Assert.False(File.Exists(_output.At("programs", "App", "App.pdb")));
        Assert.Equal(
            ["Desk is not for Linux servers", "Old is not for Linux servers", "Phone is not for Linux servers", "Tests is a test project"],
            result.Projects.Select(project => project.WhyLeftOut).OfType<string>());
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Only_a_changed_project_is_compiled_again()
    {
        Project("App", "<OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework>");
        Write("App/Program.cs", "System.Console.WriteLine(1);");
        Write("Directory.Build.rsp", "-nodeReuse:false -p:NuGetAudit=false");
        var compiledAt = await BuildAsync();

        Assert.Equal(compiledAt, await BuildAsync());
        Write("App/Program.cs", "System.Console.WriteLine(2);");
        Assert.NotEqual(compiledAt, await BuildAsync());

        async Task<DateTime> BuildAsync()
        {
            using var output = new TemporaryFolder("pbm-output-");
            await new DotnetBuild(_folder.Path, output.Path) { OmitsRuntime = true }.BuildProgramsAsync(_folder.At("App", "App.csproj"), "amd64", default);
            return File.GetLastWriteTimeUtc(_folder.At("App/obj/Release/net10.0/App.dll"));
        }
    }

    [Fact]
    public void A_Blazor_project_is_a_site_unless_a_server_hosts_it()
    {
        Write("Site/Site.csproj", "<Project Sdk='Microsoft.NET.Sdk.BlazorWebAssembly' />");
        Write("Site/wwwroot/index.html", "");
        Write("Client/Client.csproj", "<Project Sdk='Microsoft.NET.Sdk.BlazorWebAssembly' />");
        Write("Client/wwwroot/index.html", "");
        Write("Server/Server.csproj", @"<Project Sdk='Microsoft.NET.Sdk.Web'><ProjectReference Include='..\Client\Client.csproj' /></Project>");
        Solution.Write(_folder.At("Shop.sln"), Directory.EnumerateFiles(_folder.Path, "*.csproj", SearchOption.AllDirectories));

        Assert.Equal([_folder.At("Site", "Site.csproj")], BlazorSite.Find(_folder.At("Shop.sln")));
    }

    [Fact]
    public void What_an_AppHost_would_add_is_named()
    {
        Write("Host/AppHost.cs", """builder.AddPostgres("db").AddDatabase("shop"); builder.AddRedis(name: "cache"); builder.AddProject<Web>("web");""");

        var host = new DotnetProject("Host", _folder.At("Host", "Host.csproj"), ProjectKind.Library, "Host", IsWeb: false);
        var finding = Assert.Single(AppHostNote.Find([host], _folder.Path, new()));

        Assert.Contains("leaves out what it adds: db (Postgres), cache (Redis), and its references", finding.Advice, StringComparison.Ordinal);
        Assert.Equal(FindingLevel.Doubt, finding.Level);
        Assert.Empty(AppHostNote.Find([host], _folder.Path, new() { LeaveOut = ["Host"] }));
    }

    [Fact]
    public void A_filter_names_projects_from_the_folder_of_its_solution()
    {
        Project("App", "");
        File.WriteAllText(_folder.At("Shop.slnx"), "<Solution />");
        File.WriteAllText(_folder.At("App", "Web.slnf"), """{ "solution": { "path": "..\\Shop.slnx", "projects": ["App\\App.csproj"] } }""");

        var solution = Solution.Read(App.Find(_folder.At("App", "Web.slnf")).Path);

        Assert.Equal(_folder.At("Shop.slnx"), solution.File);
        Assert.Equal([_folder.At("App", "App.csproj")], solution.Projects);
    }

    [Theory]
    [InlineData("Shop.slnx", "<Solution>")]
    [InlineData("Shop.slnx", "<Solution><Project Path='Gone/Gone.csproj' /></Solution>")]
    [InlineData("Shop.slnf", "[]")]
    [InlineData("Shop.slnf", """{ "solution": { "path": "Gone.sln", "projects": [] } }""")]
    [InlineData("Shop.slnf", """{ "solution": { "path": 1, "projects": [2] } }""")]
    public void A_damaged_solution_is_an_error_that_names_it(string name, string text)
    {
        File.WriteAllText(_folder.At(name), text);
        Assert.Contains(name, Assert.Throws<DeployException>(() => Solution.Read(_folder.At(name))).Message, StringComparison.Ordinal);
    }

    private void Project(string name, string properties, string items = "") => Write(
        $"{name}/{name}.csproj", $"<Project Sdk='Microsoft.NET.Sdk'><PropertyGroup>{properties}</PropertyGroup><ItemGroup>{items}</ItemGroup></Project>");

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.At(name))!);
        File.WriteAllText(_folder.At(name), text);
    }
}
