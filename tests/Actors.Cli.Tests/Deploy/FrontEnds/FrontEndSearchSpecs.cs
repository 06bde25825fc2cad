using Actors.Deploy;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Ci;
using Actors.Deploy.Findings;
using Actors.Deploy.Source;

namespace Actors.Cli.Tests.Deploy.FrontEnds;

/// <summary>What <c>pbm up</c> finds in a repository with JavaScript, before it builds.</summary>
public sealed class FrontEndSearchSpecs : TestRepository
{
    private const string Api = "service \"api\" { address = \"http://shop.test\" }\n";

    [Fact]
    public async Task A_front_end_beside_a_solution_gets_the_lines_that_add_it()
    {
        WriteSolution();
        WriteVite("frontend");

        var missing = Assert.Single(await FindAsync(Api));

        Assert.Equal("frontend/package.json is not deployed.", missing.Problem);
        Assert.Equal("""
            Add to deploy.hcl:
              service "web" {
                build   = "frontend"
                address = "http://shop.test"
              }
            So that both share the host, set in the service "api":
              address = "http://shop.test/api"
            If it is no part of this application, add: leave_out = ["frontend"]
            """.ReplaceLineEndings("\n"), missing.Advice);
        Assert.Empty(await FindAsync("service \"web\" { build = \"./frontend/\" }"));
        Assert.Empty(await FindAsync("leave_out = [\"frontend\"]"));
    }

    [Fact]
    public async Task Without_settings_the_printed_blocks_are_a_valid_file_with_the_paths_of_the_development_proxy()
    {
        WriteSolution(project: "Shop.Web");
        WriteVite("client");
        Write("client/vite.config.ts", "proxy: { '/backend': { target: 'http://localhost:5000', rewrite: path => path.replace(/^\\/backend/, '') } }");

        var lines = Assert.Single(await FindAsync()).Advice!.Split('\n')[1..^1];

        var services = Parse(string.Join('\n', lines)).Services;
        Assert.Equal(("client", "https://shop.example.com"), (services["client"].Build, services["client"].Address));
        Assert.Equal(("https://shop.example.com/backend", "/backend"), (services["web"].Address, services["web"].Strip));
    }

    [Theory]
    [InlineData("src/apps/shop", "@angular/core", "angular.json", true)]
    [InlineData("src/apps/clients/admin", "@angular/core", "angular.json", true)]
    [InlineData("a/b/c/d/e/f", "@angular/core", "angular.json", false)]
    [InlineData("ui", "react-scripts", "public/index.html", true)]
    [InlineData("ui", "@sveltejs/kit", "src/app.html", true)]
    [InlineData("ui", "@vue/cli-service", "vue.config.js", true)]
    [InlineData("ui", "esbuild", "public/index.html", true)]
    [InlineData("library", "vite", "src/index.ts", false)]
    [InlineData("tests", "playwright", "index.html", false)]
    [InlineData("node_modules/demo", "vite", "index.html", false)]
    [InlineData("Shop.Api", "vite", "index.html", false)]
    public async Task Only_applications_count(string folder, string package, string file, bool isFound)
    {
        WriteSolution();
        Write($"{folder}/package.json", Vite.Replace("\"vite\":", $"\"{package}\":", StringComparison.Ordinal));
        Write($"{folder}/{file}");
        Write("broken/package.json", "{");

        Assert.Equal(isFound ? 1 : 0, (await FindAsync()).Count);
    }

    [Theory]
    [InlineData("Shop.Api/ClientApp", @"<SpaRoot>ClientApp\</SpaRoot>", false)]
    [InlineData("ui", @"<SpaRoot>$(MSBuildProjectDirectory)\..\ui</SpaRoot>", false)]
    [InlineData("shop.client", @"<ProjectReference Include=""..\shop.client\shop.client.esproj"" />", false)]
    [InlineData("Shop.Api/ui", "<Exec Command='npm run build --prefix ui' />", false)]
    [InlineData("Shop.Api/ClientApp", @"<!-- <SpaRoot>ClientApp\</SpaRoot> -->", true)]
    public async Task What_a_web_project_publishes_itself_is_not_missing(string folder, string xml, bool isMissing)
    {
        WriteSolution(xml);
        WriteVite(folder);

        Assert.Equal(isMissing ? 1 : 0, (await FindAsync()).Count);
    }

    [Fact]
    public async Task Every_JavaScript_project_of_the_solution_is_named()
    {
        WriteSolution();
        Write("Shop.slnx", "<Solution><Project Path='ui/ui.esproj' /><Project Path='e2e/e2e.esproj' /></Solution>");
        Write("ui/package.json", """{ "scripts": { "build": "make" } }""");

        Assert.Equal("ui/package.json is not deployed.", Assert.Single(await FindAsync()).Problem);
        Assert.StartsWith("e2e/e2e.esproj is not deployed", Assert.Single(Search("").FindUnusable()).Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FROM sdk\nRUN dotnet publish", 1)]
    [InlineData("FROM node:22 AS ui\nFROM sdk", 0)]
    public async Task A_Dockerfile_with_Node_builds_its_front_end_itself(string dockerfile, int count)
    {
        Write("Dockerfile", dockerfile);
        WriteVite("frontend");

        Assert.Equal(count, (await FindAsync()).Count);
    }

    [Fact]
    public async Task A_framework_with_a_server_is_told_to_bring_a_Dockerfile()
    {
        WriteSolution();
        Write("ui/package.json", """{ "scripts": { "build": "next build" }, "dependencies": { "next": "15" } }""");

        Assert.StartsWith("It needs a server, so put a Dockerfile", Assert.Single(await FindAsync()).Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("proxy.conf.json", """{ "/api/**": { "target": "http://localhost:5000" }, "/hubs": { "ws": true } }""")]
    [InlineData("src/proxy.conf.js", """const config = [{ context: ["/api", "/hubs"], target }];""")]
    [InlineData("vite.config.js", "proxy: { '^/api': { target }, \"/hubs\": 'http://localhost:5000' },\n // '/old': { target }")]
    [InlineData("vite.config.js", "alias: { '/lib': resolve('lib') }, proxy: { '/api': backend, '/hubs': process.env.API ?? backend }")]
    public void A_path_of_the_development_proxy_needs_a_route(string file, string text)
    {
        WriteSolution();
        WriteVite("ui");
        Write($"ui/{file}", text);
        const string Web = "service \"web\" { address = \"http://shop.test\" }\n";
        var site = FrontEnd.Read(Folder.At("ui"));

        var missing = Search(Web + "service \"api\" { address = \"http://shop.test/api\" }").FindMissingRoute("web", site);

        Assert.Equal("web calls /hubs of its own host, and no service has that address.", missing!.Problem);
        Assert.Null(Search($"{Web}service \"api\" {{ {missing.Advice!.Split('\n')[1]} }}").FindMissingRoute("web", site));
    }

    [Fact]
    public async Task A_solution_in_src_is_found_with_the_settings_beside_it_or_above_it()
    {
        var solution = Write("src/Shop.slnx", "<Solution />");
        WriteVite("frontend");
        Assert.Equal(App.Find(Folder.At("src")), App.Find(Folder.Path));
        Assert.Equal("../frontend/package.json is not deployed.", Assert.Single(await FindAsync()).Problem);

        Write("deploy.hcl");
        Assert.Equal((solution, Folder.Path), (App.Find(Folder.Path).Path, App.Find(Folder.Path).Folder));

        Write("src/deploy.hcl");
        Assert.EndsWith("Remove one of the two files.", Assert.Throws<DeployException>(() => App.Find(Folder.Path)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_front_end_is_found_from_a_solution_two_folders_below_the_repository()
    {
        Write(".git/HEAD");
        Write("backend/Api/Api.slnx", "<Solution />");
        WriteVite("frontend");

        var missing = await new MissingFrontEnds(App.Find(Folder.At("backend", "Api")), new()).FindAsync(default);

        Assert.Equal("../../frontend/package.json is not deployed.", Assert.Single(missing).Problem);
    }

    [Fact]
    public void A_folder_with_only_a_front_end_is_an_application()
    {
        WriteVite("");
        Assert.Equal(AppKind.Site, App.Find(Folder.Path).Kind);

        Write("server/Api.csproj");
        Assert.Contains("begin with: pbm up server", Assert.Throws<DeployException>(() => App.Find(Folder.Path)).Message, StringComparison.Ordinal);
        Assert.Equal(AppKind.Site, App.Find(Folder.At("package.json")).Kind);
    }

    [Theory]
    [InlineData("build = \"ui\"\nenv { A = \"1\" }", "env has no effect. Move the values to build_env")]
    [InlineData("build = \"ui\"\nsecrets = [\"Key\"]", "cannot keep secrets")]
    [InlineData("build = \"ui\"\nimage = \"nginx\"", "has build and image")]
    [InlineData("build = \"ui\"\naddress = \"http://shop.test/\"", "web and api have the same address")]
    [InlineData("build = \"gone\"", "which does not exist")]
    [InlineData("build = \".\"", "Name a package.json, a Dockerfile or a project instead")]
    [InlineData("build = \"server\"\noutput = \"dist\"", "is built from a Dockerfile")]
    [InlineData("build_env { A = \"1\" }", "Remove them, or add build")]
    public void Settings_that_cannot_work_are_refused(string lines, string expected)
    {
        WriteSolution();
        WriteVite("ui");
        Write("server/Dockerfile");
        var settings = Parse($"{Api}service \"web\" {{\n{lines}\n}}");

        Assert.Contains(expected, Assert.Throws<DeployException>(() => AddedBuilds.Read(App.Find(Folder.Path), settings)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_workflow_sets_up_Node_and_the_package_manager()
    {
        WriteVite("");
        Write("pnpm-lock.yaml");
        Write(".nvmrc", "22");
        var app = App.Find(Folder.Path);

        var text = new GitHubWorkflow("deploy", "main", new Dictionary<string, string>(), []) { Tools = BuildTools.For(app, [app.Path], Folder.Path) }.Write();

        Assert.Matches(@"(?s)setup-dotnet.*setup-node.*node-version-file: '\.nvmrc'.*corepack enable.*pbm up", text);
    }

    [Fact]
    public async Task A_package_file_is_read_as_npm_reads_it_or_is_named()
    {
        WriteSolution();
        WriteVite("ui");
        Write("ui/package.json", """{ "//": "one", "//": "two", """ + Vite[1..]);
        var broken = Write("admin/package.json", """{ "name": "admin", }""");

        Assert.Single(await FindAsync());
        Assert.StartsWith($"Cannot read {broken}", Assert.Single(Search("").FindUnusable()).Problem, StringComparison.Ordinal);
        Assert.StartsWith($"Cannot read {broken}", Assert.Throws<DeployException>(() => App.Find(Folder.At("admin"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Settings_that_name_a_front_end_are_an_application()
    {
        WriteVite("ui");
        var settings = Write("deploy.hcl", "service \"web\" { build = \"ui\" }");

        Assert.Equal(new App(AppKind.Settings, settings), App.Find(Folder.Path));
        Assert.Equal(App.Find(Folder.Path), App.Find(settings));
    }

    private void WriteSolution(string xml = "", string project = "Shop.Api")
    {
        Write("Shop.slnx", $"<Solution><Project Path='{project}/{project}.csproj' /></Solution>");
        Write($"{project}/{project}.csproj", $"<Project Sdk='Microsoft.NET.Sdk.Web'>{xml}</Project>");
    }

    private MissingFrontEnds Search(string settings) => new(App.Find(Folder.Path), Parse(settings));

    private Task<List<Finding>> FindAsync(string settings = "") => Search(settings).FindAsync(CancellationToken.None);
}
