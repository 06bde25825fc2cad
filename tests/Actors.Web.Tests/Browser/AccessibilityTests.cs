using System.Text;
using System.Text.Json;
using Actors.Contracts.Link;
using Actors.Contracts.Volumes;
using Actors.Testing.Tiers;
using Actors.Web.Tests.Hosting;
using Deque.AxeCore.Commons;
using PuppeteerSharp;

namespace Actors.Web.Tests.Browser;

/// <summary>
/// Automatic checks of all pages for people who see little or listen to the page.
/// With the environment variable <c>ACTORS_PICTURES=FOLDER</c>, the tests also save a picture of each page: light, dark, and as wide as a phone.
/// </summary>
[Needs(Need.Programs, Need.Night)]
public sealed class AccessibilityTests(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private static readonly string? Pictures = Environment.GetEnvironmentVariable("ACTORS_PICTURES");

    [Fact]
    public async Task Pages_of_an_empty_region()
    {
        await using var host = await WebHost.StartAsync();

        await CheckAsync(host, "empty", ["", "jobs", "jobs/run", "clients", "logs", "deployments", "git", "events", "storage/volumes", "search", "nowhere"]);
    }

    [Fact]
    public async Task Pages_of_a_region_with_problems()
    {
        await using var host = await WebHost.StartAsync();
        var filled = Regions.Fill(host.Region);
        var failed = host.Region.State.AllocationsOfJob(new("default", "mailer")).Single().Id;
        var deployment = Regions.AddCanary(host.Region, "search");
        await Regions.FollowAsync(host.Records, host.Region);
        host.Region.Client = (_, method, _) => FakeCall.Answering(method switch
        {
            "fs.ls" => """[{"Name":"server","IsDir":true,"Size":4096,"ModTime":"2026-03-01T12:00:00Z"},{"Name":"out.txt","IsDir":false,"Size":5120,"ModTime":"2026-03-01T12:00:00Z"}]""",
            "job.logs" => JsonSerializer.Serialize(new FoundLines([], 0, []), StreamJson.Default.FoundLines),
            "alloc.stats" => """{"Tasks":{"server":{"ResourceUsage":{"CpuStats":{"TotalTicks":42.5},"MemoryStats":{"Usage":134217728}}}}}""",
            _ => "request served\n{\"message\":\"order paid\",\"order\":17,\"took\":\"12ms\"}\npanic: no connection to postgres://db.internal:5432\n",
        });

        await CheckAsync(host, "problems",
        [
            "", "jobs", "jobs/web", "jobs/checkout", "jobs/mailer", "jobs/search", "jobs/checkout/why", "jobs/web/allocations", "jobs/web/timeline", "jobs/web/definition", "jobs/web/edit", "jobs/web/stop",
            "clients", "clients?view=map", $"clients/{filled.Node}", $"clients/{filled.Node}/drain", $"allocations/{filled.First}", $"allocations/{failed}", $"allocations/{filled.First}/fs", $"exec/web/app/server?alloc={filled.First}",
            "logs", "logs?of=job:web", "deployments", $"deployments/{deployment}", "git", "events", "storage/volumes", "servers", "settings", "search", "sign-in",
        ]);
    }

    [Fact]
    public async Task Pages_of_an_application()
    {
        await using var shop = await DeployedShop.StartAsync();
        await shop.RollBackAsync();
        shop.CrashWorker();
        shop.EndCleanUp(hasFailed: true);
        shop.AddStandby(StandbyPhase.InSync);
        shop.AddEarlierBackups();
        string[] tabs =
            ["", "releases", "logs", "data", $"data/{DeployedShop.VolumeId}/restore?to=5m", "secrets", "secrets/nomad/jobs/shop?name=STRIPE_KEY", "details"];

        await CheckAsync(shop.Host, "application", [.. tabs.Select(tab => $"{DeployedShop.Page}/{tab}")]);
    }

    [Fact]
    public async Task Pages_of_an_application_whose_node_is_lost()
    {
        await using var shop = await DeployedShop.StartAsync();
        shop.Release(1, "shop:2", "972ac5e New prices", "ci");
        shop.LoseNode();
        string[] tabs = ["", "data", $"data/{DeployedShop.VolumeId}/restore?to=latest", "undo"];

        await CheckAsync(shop.Host, "lost", ["storage/volumes", .. tabs.Select(tab => $"{DeployedShop.Page}/{tab}")]);
    }

    [Fact]
    public async Task Pages_of_an_application_after_a_failed_deployment_and_a_restore()
    {
        await using var shop = await DeployedShop.StartAsync();
        await shop.SetComposeSecretAsync();
        var deployment = shop.BeginDeployment();
        shop.AutoRevert(deployment);
        shop.Collect(deployment);
        shop.AddRestore();
        string[] tabs = ["releases", "revert?version=1", "secrets", "data", $"data/{DeployedShop.VolumeId}/restore?copy=0"];

        await CheckAsync(shop.Host, "restored", [.. tabs.Select(tab => $"{DeployedShop.Page}/{tab}")]);
    }

    [Fact]
    public async Task Pages_of_a_large_region()
    {
        await using var host = await WebHost.StartAsync();
        LargeRegion.Fill(host.Region, nodes: 5000, allocations: 100_000);
        Regions.AddPending(host.Region, "nightly-report", Regions.NoMemory(400), 400);

        await CheckAsync(host, "large", ["", "jobs", "jobs/checkout-3", "jobs/checkout-3/allocations", "clients", "clients?view=map", "clients?view=map&job=checkout-3", $"clients/{Samples.NodeId(7)}", "deployments", "events", "jobs/nightly-report"]);
    }

    [Fact]
    public async Task The_command_palette()
    {
        await using var host = await WebHost.StartAsync();
        Regions.Fill(host.Region);
        await using var tab = await OpenAsync(host.Address);

        await tab.Page.Keyboard.DownAsync("Control");
        await tab.Page.Keyboard.PressAsync("k");
        await tab.Page.Keyboard.UpAsync("Control");
        await tab.SeesAsync("Run a job", "#results");
        await CheckAsync(tab, "palette");
        await tab.Page.Keyboard.SendCharacterAsync("node");
        await tab.SeesAsync("Drain node-1", "#results");
        await CheckAsync(tab, "palette-search");
    }

    [Fact]
    public async Task A_terminal()
    {
        await using var host = await WebHost.StartAsync();
        var filled = Regions.Fill(host.Region);
        var shell = new FakeCall();
        host.Region.Client = (_, _, _) => shell;
        await using var tab = await OpenAsync(new Uri(host.Address, $"exec/web/app/server?alloc={filled.First}"));

        var lines = string.Concat(Enumerable.Range(1, 12).Select(i => $"drwxr-xr-x 2 root root 4096 Mar  1 12:00 \u001b[1;34mfolder-{i}\u001b[0m\r\n"));
        shell.Say($"{{\"stdout\":{{\"data\":\"{Convert.ToBase64String(Encoding.UTF8.GetBytes($"root@web:/# ls -l\r\n{lines}\u001b[31mls: cannot open directory 'private'\u001b[0m\r\nroot@web:/# "))}\"}}}}\n");
        await tab.SeesAsync("folder-12", ".terminal");
        await CheckAsync(tab, "terminal");
    }

    private async Task<Tab> OpenAsync(Uri address)
    {
        var tab = await browser.OpenAsync(address);
        await tab.Page.EvaluateExpressionAsync(new BundledAxeScriptProvider().GetScript());
        return tab;
    }

    private static async Task CheckAsync(Tab tab, string name)
    {
        var found = await FindProblemsAsync(tab, name);
        if (Pictures is not null) await SaveAsync(tab, Path.Combine(Pictures, name));
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    private static Task<string[]> FindProblemsAsync(Tab tab, string name) =>
        tab.AskAsync<string[]>($"axe.run().then(r => r.violations.flatMap(v => v.nodes.map(n => '{name}: ' + v.id + ' ' + n.html.slice(0, 150))))");

    private async Task CheckAsync(WebHost host, string region, string[] addresses)
    {
        await using var tab = await OpenAsync(host.Address);
        List<string> found = [];
        foreach (var address in addresses)
        {
            // Navigates within the page, because loading the large script again takes longer than the check.
            await tab.Page.EvaluateExpressionAsync($"import(document.querySelector('script').src).then(page => page.go('{new Uri(host.Address, address)}'))");
            found.AddRange(await FindProblemsAsync(tab, address));
            if (Pictures is not null) await SaveAsync(tab, Path.Combine(Pictures, $"{region}-{string.Concat(address.Select(c => char.IsLetterOrDigit(c) ? c : '-'))}"));
        }

        Assert.True(found.Count == 0, string.Join('\n', found.Distinct().Take(40)));
    }

    private static async Task SaveAsync(Tab tab, string name)
    {
        foreach (var (theme, width) in ((string, int)[])[("light", 1360), ("dark", 1360), ("phone", 360)])
        {
            await tab.Page.SetViewportAsync(new ViewPortOptions { Width = width, Height = 900 });
            await tab.Page.EvaluateExpressionAsync($"new Promise(done => {{ document.documentElement.dataset.theme = '{(theme == "dark" ? "dark" : "light")}'; dispatchEvent(new Event('resize')); setTimeout(done, 500); }})");
            await tab.Page.ScreenshotAsync($"{name}-{theme}.png", new ScreenshotOptions { FullPage = true });
        }

        await tab.Page.SetViewportAsync(new ViewPortOptions { Width = 1360, Height = 900 });
    }
}
