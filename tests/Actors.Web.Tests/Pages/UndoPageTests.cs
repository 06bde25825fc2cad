using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

[Needs(Need.Programs)]
public sealed class UndoPageTests(BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private const string Job = """
        {"Job": {"ID": "web", "Name": "web", "Type": "service", "Datacenters": ["*"], "TaskGroups": [{"Name": "g", "Tasks": [
           {"Name": "t", "Driver": "docker", "Config": {"image": "web:3"}, "Meta": {"migrations": "MIGRATIONS"}}]}]}}
        """;

    [Fact]
    public async Task The_page_says_what_becomes_of_the_data_and_orders_only_the_undo_that_it_showed()
    {
        await using var host = await WebHost.StartAsync();
        await DropColumnAsync(host);

        Assert.NotNull((await host.GetAsync("jobs/web")).QuerySelector("a[href$='/undo']"));
        var page = await host.GetAsync("jobs/web/undo");
        Assert.Contains("2_Drop (drops the column <b>.Text) may have been applied", page.Body!.TextContent, StringComparison.Ordinal);
        Assert.Equal("Keep", Assert.Single(page.QuerySelectorAll("form[action$='/undo'] input[name=data]")).GetAttribute("value"));

        (await host.PostAsync("jobs/web/undo", ("version", "0"), ("data", "Keep"))).Dispose();
        (await host.PostAsync("jobs/web/undo", ("version", "1"), ("data", "None"))).Dispose();
        Assert.Equal("", await ReadStepAsync(host));
        (await host.PostAsync("jobs/web/undo", ("version", "1"), ("data", "Keep"))).Dispose();
        Assert.Equal("Registering", await ReadStepAsync(host));
        Assert.Equal("The undo is running", (await host.GetAsync("jobs/web")).QuerySelector("#change h2")!.TextContent);
    }

    [Fact]
    public async Task A_browser_orders_the_undo()
    {
        await using var host = await WebHost.StartAsync();
        await DropColumnAsync(host);
        await using var tab = await browser.OpenAsync(new Uri(host.Address, "jobs/web/undo"));

        await tab.SeesAsync("drops the column <b>.Text");
        await tab.Page.ClickAsync("form[action$='/undo'] button");

        await Eventually.BecomesAsync(() => ReadStepAsync(host), step => step == "Registering", "the undo is ordered");
        Assert.Empty(tab.Problems);
    }

    [Fact]
    public async Task A_revert_to_a_version_that_lacks_a_breaking_migration_is_refused()
    {
        await using var host = await WebHost.StartAsync();
        await PutAsync(host, "jobs", Job.Replace("MIGRATIONS", "1_First"));
        await PutAsync(host, "jobs", Job.Replace("MIGRATIONS", "1_First;2_Drop=runs SQL"));

        var question = (await host.GetAsync("jobs/web/revert?version=0")).Body!.TextContent;
        using var answer = await host.Http.PutAsync(new Uri(host.Address, "../v1/job/web/revert"), new StringContent("""{"JobID": "web", "JobVersion": 0}"""));

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("The database is newer than this version", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("The database is newer than version 0", question, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_browser_cancels_a_change_that_somebody_else_has_begun()
    {
        await using var host = await WebHost.StartAsync();
        await DropColumnAsync(host);
        await using var tab = await browser.OpenAsync(new Uri(host.Address, "jobs/web"));
        await PutAsync(host, "changes/web", """{"Kind": "Remove"}""");

        await tab.ClickAsync("Cancel the removal");
        await tab.ClickAsync("Cancel the removal of web");

        await tab.SeesAsync("Reverting the completed steps");
        Assert.Empty(tab.Problems);
    }

    private static async Task DropColumnAsync(WebHost host)
    {
        await PutAsync(host, "jobs", Job.Replace("MIGRATIONS", "1_First"));
        await PutAsync(host, "job/web/stable", """{"JobID": "web", "JobVersion": 0, "Stable": true}""");
        await PutAsync(host, "jobs", Job.Replace("MIGRATIONS", "1_First;2_Drop=drops the column <b>.Text"));
    }

    private static async Task<string?> ReadStepAsync(WebHost host) =>
        (string?)(await host.Http.GetFromJsonAsync<JsonNode>(new Uri(host.Address, "../v1/job/web/release")))!["UndoStep"];

    private static async Task<string> PutAsync(WebHost host, string route, string body)
    {
        using var answer = await host.Http.PutAsync(new Uri(host.Address, $"../v1/{route}"), new StringContent(body, Encoding.UTF8, "application/json"));
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, text);
        return text;
    }
}
