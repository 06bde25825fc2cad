using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using Actors.Journey.Fixtures;
using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>What a team looks at, from a laptop with a browser.</summary>
public sealed partial class TracingTests(BrowserFixture browser, ITestOutputHelper output) : FreshMachinesCase(2, output), IClassFixture<BrowserFixture>
{
    [Fact]
    public async Task A_request_is_in_the_access_log_and_is_one_trace_and_the_web_page_opens_without_a_warning()
    {
        await CreateRegionAsync();
        Laptop.WorkingFolder = SampleSolution.Copy(Path.Combine(Builds.FindCheckout(), "samples", "tracing"), Laptop.PathOf("tracing"));
        await ExpectAsync(0, "✓ dashboard", "up", "-yes", "-driver", "exec", "-env", "staging");

        await VisitAsync();
        var logged = await Eventually.BecomesAsync(
            () => Laptop.RunAsync("logs", "-env", "staging", "-access", "-since", "1d", "-search", "products"),
            text => text.Contains("/products/tea 200", StringComparison.Ordinal),
            "the proxy has flushed its access log");
        Assert.Contains("/products/tea 401", logged, StringComparison.Ordinal);
        Assert.Matches($@"-shop \w{{8}} \| {Hosts.TestAddress} GET {Machines[1].Address}/products/tea 200 \d+ms", logged);
        Assert.DoesNotContain("coupon", logged, StringComparison.Ordinal);

        await FindTraceAsync();
        await OpenWebPageAsync();
        await PublishWebPageAsync();

        var key = SavedFile().Match(await ExpectAsync(0, "Saved ", "operator", "recovery-key")).Groups[1].Value;
        Assert.Equal((await Machines[0].RunAsync("cat /var/lib/actors.master-key")).Trim(), await File.ReadAllTextAsync(key));
        await ExpectAsync(1, "not the recovery key", "operator", "recovery-key", "-confirm", Laptop.SiteFile);
        await ExpectAsync(0, "is the recovery key", "operator", "recovery-key", "-confirm", key);
    }

    private async Task VisitAsync()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var address = new Uri($"http://{Machines[1].Address}:8081/products/tea?coupon=secret");
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync(address)).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("guest:only-a-sample"u8));
        Assert.Equal("tea costs 3", await http.GetStringAsync(address));
    }

    private async Task FindTraceAsync()
    {
        var token = (await Laptop.RunAsync("var", "get", "-item", "dashboard_token", "nomad/jobs/tracing-staging")).Trim();
        Assert.DoesNotContain(token, await Laptop.RunAsync("logs", "-env", "staging", "-since", "1h"), StringComparison.Ordinal);
        var dashboard = $"http://{Machines[0].Address}:18889";
        await using var tab = await browser.OpenAsync(new Uri("about:blank"));
        await tab.Page.AuthenticateAsync(new PuppeteerSharp.Credentials { Username = "guest", Password = "only-a-sample" });
        await tab.Page.GoToAsync($"{dashboard}/traces");
        Assert.Equal("/login", tab.Address.AbsolutePath);
        await tab.Page.GoToAsync($"{dashboard}/login?t={token}");
        await tab.Page.GoToAsync($"{dashboard}/traces");

        await tab.SeesAsync("GET /products/{name}", "body");

        // Each service exports its spans at its own time.
        var trace = await Eventually.BecomesAsync(ReadTraceAsync, row => row.Contains("prices", StringComparison.Ordinal), "the trace has both services");
        Output.WriteLine(trace);
        Assert.Matches("(?s)shop.*prices", trace);
        await tab.Page.GoToAsync($"{dashboard}/structuredlogs");

        // The dashboard sometimes shows the number of logs without drawing their rows.
        await Eventually.BecomesAsync(() => tab.AskAsync<string>("document.body.innerText"), SomeLogs().IsMatch, "the dashboard has the logs");

        async Task<string> ReadTraceAsync()
        {
            var rows = await tab.AskAsync<string[]>("[...document.querySelectorAll('tr, [role=row]')].map(row => row.innerText)");
            return Assert.Single(rows, row => row.Contains("GET /products/{name}", StringComparison.Ordinal));
        }
    }

    private async Task OpenWebPageAsync()
    {
        await using var ui = Laptop.Start("ui", "-forward", "-authenticate");
        var said = await Eventually.BecomesAsync(() => Task.FromResult(ui.Output), text => LocalAddress().IsMatch(text), "pbm ui prints its address");
        await using var tab = await browser.OpenAsync(new Uri(LocalAddress().Match(said).Value));
        await tab.ClickAsync("Sign in");
        await tab.SeesAsync("Jobs", "body");
        await tab.Page.GoToAsync(new Uri(tab.Address, "/ui/jobs").AbsoluteUri);
        await tab.SeesAsync("tracing-staging");
    }

    // No authority is reachable, so the ingress has a certificate of its own.
    private async Task PublishWebPageAsync()
    {
        await ExpectAsync(0, "https://actors.example.com", "ui", "-publish", "actors.example.com");
        var curl = $"curl -ksL --resolve actors.example.com:443:{Machines[1].Address} https://actors.example.com/ui";
        await Eventually.BecomesAsync(
            () => Machines[0].TryRunAsync(curl), page => page.Output.Contains("Sign in", StringComparison.Ordinal), "the page answers");
    }

    [GeneratedRegex(@"http://\S+\.localhost:\S+(?=\n)")]
    private static partial Regex LocalAddress();

    [GeneratedRegex(@"Showing [1-9]\d* structured logs")]
    private static partial Regex SomeLogs();

    [GeneratedRegex(@"Saved (\S+)\. ")]
    private static partial Regex SavedFile();
}
