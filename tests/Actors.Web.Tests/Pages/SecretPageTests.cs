using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Actors.Server.Access;
using Actors.Testing;
using Actors.Web.Tests.Hosting;

namespace Actors.Web.Tests.Pages;

public sealed class SecretPageTests
{
    private const string Form = "secrets/nomad/jobs/shop";

    [Fact]
    public async Task The_form_sets_one_item_and_its_value_appears_nowhere()
    {
        using var folder = new TemporaryFolder("audit-");
        var audit = Path.Combine(folder.Path, "audit.log");
        await using (var shop = await DeployedShop.StartAsync(new AccessOptions { Enabled = true, AuditFile = audit, AuditReads = true }))
        {
            var question = await shop.GetAsync($"{Form}?name=STRIPE_KEY");
            Assert.Matches(@"STRIPE_KEY of shop in namespace production\?\s*This restarts web\.", question.Body!.TextContent);

            var answer = await shop.ConfirmAsync(question, ("value", "Sesame\r\n<3> "));
            var refusal = await shop.ConfirmAsync(question, ("value", "Sesame" + new string('x', 70_000)));

            var items = (await shop.Host.Http.GetFromJsonAsync<JsonNode>($"../v1/{DeployedShop.Variable}"))!["Items"]!;
            Assert.Equal("Sesame\n<3> ", (string?)items["STRIPE_KEY"]);
            Assert.Equal("Sesame-2", (string?)items["MAIL_KEY"]);
            Assert.DoesNotContain("Sesame", $"{answer.Headers.Location}{await refusal.Content.ReadAsStringAsync()}");
            foreach (var tab in (string[])["secrets", $"{Form}?name=STRIPE_KEY", "timeline", "releases", "undo"])
                Assert.DoesNotContain("Sesame", (await shop.GetAsync(tab)).DocumentElement.OuterHtml);
        }

        Assert.Contains(Form, await File.ReadAllTextAsync(audit));
        Assert.DoesNotContain("Sesame", await File.ReadAllTextAsync(audit));
    }

    [Fact]
    public async Task Only_the_readers_of_a_changed_item_have_the_old_value_until_they_start_again()
    {
        await using var shop = await DeployedShop.StartAsync();

        await shop.ConfirmAsync(await shop.GetAsync($"{Form}?name=MAIL_KEY"), ("value", "new"));
        Assert.Matches("MAIL_KEY.*The old value is still in 1 of 1 instance", await shop.ReadAsync("secrets", "#secrets-worker"));
        Assert.Equal("Current", await shop.ReadAsync("secrets", "#secrets-web .state"));

        shop.Start("worker", FixedTime.Now.AddSeconds(1));
        Assert.Equal("Current", await shop.ReadAsync("secrets", "#secrets-worker .state"));
    }

    [Fact]
    public async Task The_form_warns_of_an_item_that_nothing_reads()
    {
        await using var shop = await DeployedShop.StartAsync();

        Assert.Contains("No service of job \"shop\" reads STRIPE ", await shop.ReadAsync($"{Form}?name=STRIPE"));
    }

    [Theory]
    [InlineData("\"read\"", HttpStatusCode.Forbidden)]
    [InlineData("\"write\"", HttpStatusCode.Forbidden)]
    [InlineData("\"read\", \"write\"", HttpStatusCode.SeeOther)]
    public async Task The_form_needs_the_rights_to_read_and_write_the_variable(string capabilities, HttpStatusCode status)
    {
        await using var shop = await DeployedShop.StartAsync(new AccessOptions { Enabled = true });
        await shop.RestrictAsync($$"""capabilities = ["read-job"] variables { path "nomad/jobs/shop" { capabilities = [{{capabilities}}] } }""");

        Assert.Equal(status, (await shop.Host.PostAsync($"{DeployedShop.Page}/{Form}", ("name", "MAIL_KEY"), ("value", "new"))).StatusCode);
    }

    [Fact]
    public async Task Empty_values_other_variables_and_forms_of_other_sites_change_nothing()
    {
        await using var shop = await DeployedShop.StartAsync();
        var index = shop.Host.Region.State.Index;

        await shop.Host.PostAsync($"{DeployedShop.Page}/{Form}", ("name", "MAIL_KEY"), ("value", ""));
        await shop.Host.PostAsync($"{DeployedShop.Page}/secrets/nomad/jobs/other", ("name", "MAIL_KEY"), ("value", "new"));
        shop.Host.Http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        await shop.Host.PostAsync($"{DeployedShop.Page}/{Form}", ("name", "MAIL_KEY"), ("value", "new"));

        Assert.Equal(index, shop.Host.Region.State.Index);
    }

    [Theory]
    [InlineData(true, "Deployed")]
    [InlineData(false, "May be old")]
    public async Task A_compose_secret_is_deployed_only_by_a_release_that_succeeds(bool succeeds, string expected)
    {
        const string State = "[id^=secrets] .state";
        await using var shop = await DeployedShop.StartAsync();
        await shop.SetComposeSecretAsync();
        Assert.Equal("May be old", await shop.ReadAsync("secrets", State));

        var deployment = shop.BeginDeployment();
        Assert.Equal("May be old", await shop.ReadAsync("secrets", State));

        if (succeeds) shop.Complete(deployment);
        else shop.AutoRevert(deployment);
        Assert.Equal(expected, await shop.ReadAsync("secrets", State));
    }

    [Fact]
    public async Task A_pasted_line_is_stored_without_its_line_break()
    {
        await using var shop = await DeployedShop.StartAsync();

        await shop.Host.PostAsync($"{DeployedShop.Page}/{Form}", ("name", "MAIL_KEY "), ("value", "new\r\n"));

        var items = (await shop.Host.Http.GetFromJsonAsync<JsonNode>($"../v1/{DeployedShop.Variable}"))!["Items"]!;
        Assert.Equal("new", (string?)items["MAIL_KEY"]);
    }
}
