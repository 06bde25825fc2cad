using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cli.Tests.Deploy.FrontEnds;

/// <summary>A solution with React beside it, built by Vite, run in containers and used in a browser.</summary>
[Collection(BaseImage.Collection)]
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class ViteJourney(BaseImage dotnet, BrowserFixture browser, ITestOutputHelper log) : TestRepository, IClassFixture<BrowserFixture>
{
    private const string Package = """
        {
          "type": "module",
          "scripts": { "build": "vite build" },
          "dependencies": { "react": "^19", "react-dom": "^19" },
          "devDependencies": { "vite": "^6" }
        }
        """;

    private const string Page = """
        import { createElement } from "react";
        import { createRoot } from "react-dom/client";

        window.loadLate = () => import("./late.js").then(late => late.title);
        fetch("/api/hello").then(answer => answer.text()).then(text =>
          createRoot(document.querySelector("main")).render(createElement("p", null, `${location.pathname} ${import.meta.env.VITE_LABEL}: ${text}`)));
        """;

    private readonly IReadOnlyList<int> _ports = FreePorts.Take(3);

    [Fact]
    public async Task A_front_end_and_its_API_are_one_release()
    {
        await WriteShopAsync();
        try
        {
            var half = await UpAsync(0);
            Assert.Matches(@"(?s)Note +frontend/package\.json is not deployed.*Plan.*\? api", half);
            Assert.DoesNotContain("✓ api", half, StringComparison.Ordinal);

            WriteSettings();
            Assert.Matches("(?s)✓ api.*✓ web", await UpAsync(0));
            await using var tab = await OpenAsync(0, "live: hello 1");

            // A tab from before a release gets its late script.
            Write("frontend/late.js", "export const title = 'late 2';");
            Assert.Matches("(?s)api: unchanged.*~ web: new build", await UpAsync(0));
            Assert.Matches("(?s)api: unchanged.*web: unchanged", await UpAsync(0));
            Assert.Equal("late 1", await tab.AskAsync<string>("loadLate()"));
            await ReloadAsync(tab, "live: hello 1", "late 2");

            Write("frontend/late.js", "export const = ;");
            Assert.Matches(@"(?s)""npm run build"" ended with 1.*late\.js", await UpAsync(1));

            Write("frontend/late.js", "export const title = 'late 3';");
            WriteApi("hello 3");
            await UpAsync(0);
            await ReloadAsync(tab, "live: hello 3", "late 3");
            await PbmAsync(0, "undo", "-yes", "store");
            await ReloadAsync(tab, "live: hello 1", "late 2");

            await UpAsync(0, "-env", "staging");
            await using var staging = await OpenAsync(1, "test: hello 3");
        }
        finally
        {
            await dotnet.Agent.PbmAsync("stop", "-yes", "store-staging");
            await dotnet.Agent.StopJobAsync("store");
        }
    }

    [Fact]
    public async Task A_Dockerfile_beside_a_solution_is_built_with_its_arguments_and_missing_Node_is_named_first()
    {
        await WriteShopAsync();
        WriteSettings();
        var (_, refusal) = await PbmProcess.RunAsync(["up", "-yes", Folder.Path], User([new("PATH", Folder.Path)]), RunningAgent.Patience);
        Assert.Contains("frontend/package.json needs Node.js", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("Building", refusal, StringComparison.Ordinal);

        Write("frontend/Dockerfile", $"""
            FROM {dotnet.Name}
            ARG LABEL
            ENV LABEL=$LABEL
            EXPOSE 3000
            CMD ["sh", "-c", "echo $LABEL >/tmp/index.html; exec busybox httpd -f -p 3000 -h /tmp"]
            """);
        Write("deploy.hcl", $"service \"web\" {{\n build = \"frontend\"\n address = \"http://:{_ports[2]}\"\n build_env {{ LABEL = \"served\" }}\n}}");
        try
        {
            Assert.Matches("(?s)✓ api.*✓ web", await UpAsync(0));
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            Assert.Equal("served\n", await http.GetStringAsync(new Uri($"http://127.0.0.1:{_ports[2]}")));
        }
        finally
        {
            await dotnet.Agent.StopJobAsync("shop");
        }
    }

    private async Task WriteShopAsync()
    {
        Write("Shop.slnx", "<Solution><Project Path='Shop.Api/Shop.Api.csproj' /></Solution>");
        const string Properties = "<TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings>";
        Write("Shop.Api/Shop.Api.csproj", $"<Project Sdk='Microsoft.NET.Sdk.Web'><PropertyGroup>{Properties}</PropertyGroup></Project>");
        WriteApi("hello 1");
        Write("deploy.hcl", "name = \"store\"");
        Write("frontend/package.json", Package);
        Write("frontend/index.html", "<!doctype html><main></main><script type='module' src='/main.js'></script>");
        Write("frontend/main.js", Page);
        Write("frontend/late.js", "export const title = 'late 1';");
        await BaseImage.RunAsync("npm", "install", "--package-lock-only", "--no-audit", "--prefix", Folder.At("frontend"));

        // What git ignores is no front end of the application.
        WriteVite("experiments");
        Write(".gitignore", "experiments");
        await BaseImage.RunAsync("git", "init", Folder.Path);
    }

    private void WriteApi(string answer) =>
        Write("Shop.Api/Program.cs", $"var app = WebApplication.Create(args); app.MapGet(\"/hello\", () => \"{answer}\"); app.Run();");

    private void WriteSettings()
    {
        Write("deploy.hcl", $"name = \"store\"\n{Services(_ports[0], "live")}\nenvironment \"staging\" {{\n{Services(_ports[1], "test")}\n}}");

        static string Services(int port, string label) => $$"""
            service "web" {
              build   = "frontend"
              address = "http://:{{port}}"
              build_env { VITE_LABEL = "{{label}}" }
            }
            service "api" {
              address = "http://:{{port}}/api"
              strip   = "/api"
            }
            """;
    }

    private async Task<Tab> OpenAsync(int port, string text)
    {
        var tab = await browser.OpenAsync(new Uri($"http://127.0.0.1:{_ports[port]}/orders/7"));
        await tab.SeesAsync($"/orders/7 {text}");
        return tab;
    }

    // The instance before may still finish its requests.
    private static Task ReloadAsync(Tab tab, string text, string late) => Eventually.BecomesAsync(
        async () =>
        {
            await tab.Page.ReloadAsync();
            await tab.SeesAsync("hello");
            return $"{await tab.AskAsync<string>("document.body.innerText.trim()")} {await tab.AskAsync<string>("loadLate()")}";
        },
        shown => shown == $"/orders/7 {text} {late}",
        $"the page shows {text} and {late}");

    private Dictionary<string, string> User(params IEnumerable<KeyValuePair<string, string>> more) =>
        CheapBuilds.With([new("NOMAD_ADDR", $"http://127.0.0.1:{dotnet.Agent.Ports[0]}"), new("ContainerBaseImage", dotnet.Name), .. more]);

    private Task<string> UpAsync(int expected, params string[] flags) => PbmAsync(expected, ["up", "-yes", .. flags, Folder.Path]);

    private async Task<string> PbmAsync(int expected, params string[] arguments)
    {
        // A shell that is set up for production must not keep Vite from being installed.
        var (exitCode, output) = await PbmProcess.RunAsync(arguments, User([new("NODE_ENV", "production")]), TimeSpan.FromMinutes(10));
        log.WriteLine(output);
        Assert.True(exitCode == expected, output);
        return output;
    }
}
