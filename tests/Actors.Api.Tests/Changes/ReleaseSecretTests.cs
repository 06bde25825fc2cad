using Actors.Server.Releases;
using Actors.Server.Variables;

namespace Actors.Api.Tests.Changes;

public sealed class ReleaseSecretTests(ChangeHost host) : IClassFixture<ChangeHost>
{
    private const int ValueLength = 60_000;

    [Fact]
    public async Task Releases_store_a_secret_once_and_an_undo_brings_it_back()
    {
        var shop = await ChangingShop.StartAsync(host);
        var value = new string('x', ValueLength);
        await shop.PutAsync("var/nomad/jobs/shop/web", $$"""{"Items": {"key": "{{value}}"} }""");
        await DeployAsync(shop, 0);
        var index = shop.State.Index;

        for (var release = 1; release <= 11; release++) await DeployAsync(shop, release);

        var written = shop.State.Operator.Variables.Variables.Values.Where(variable => variable.ModifyIndex > index);
        Assert.InRange(written.Sum(variable => variable.Data.Length), 1, ValueLength);
        await shop.PutAsync("var/nomad/jobs/shop/web", """{"Items": {"key": "other"}}""");
        await shop.PutAsync("job/shop/undo?secrets=true");
        await shop.SettleAsync();
        Assert.Equal(value, (string?)(await shop.GetAsync("var/nomad/jobs/shop/web"))["Items"]!["key"]);
    }

    [Fact]
    public async Task The_earlier_values_of_a_purged_variable_are_deleted()
    {
        var shop = await ChangingShop.StartAsync(host);
        Assert.Single(RegionRecords.NamesIn(shop.State, "release-secrets/"));

        await shop.TryAsync(HttpMethod.Delete, "var/nomad/jobs/shop");
        await shop.Get<ReleaseRecords>().CatchUpAsync(ChangingShop.Id, default);

        Assert.Empty(RegionRecords.NamesIn(shop.State, "release-secrets/"));
    }

    [Theory]
    [InlineData("data=keep&secrets=true", "third")]
    [InlineData("data=return", "second")]
    public async Task A_connection_string_stays_or_returns_with_the_password_of_its_database(string choice, string expected)
    {
        var shop = await ChangingShop.StartAsync(host);
        foreach (var password in (string[])["second", "third"])
        {
            await shop.PutAsync("var/nomad/jobs/shop", $$"""{"Items": {"db_password": "{{password}}", "url": "postgres://app:{{password}}@db"} }""");
            await shop.DeployAsync(shop.Define(ChangingShop.Breaking + (password == "third" ? ";3_Add" : "")).Replace("web:1", $"web:{password}"));
        }

        // The earlier version fits an additive migration.
        shop.Node.Files["shop--db"] = shop.Files with { Migrations = [] };
        await shop.PutAsync($"job/shop/undo?{choice}");
        await shop.SettleAsync();

        Assert.Equal(expected, shop.Password);
        Assert.Equal($"postgres://app:{expected}@db", (string?)(await shop.GetAsync("var/nomad/jobs/shop"))["Items"]!["url"]);
    }

    private static Task DeployAsync(ChangingShop shop, int release) =>
        shop.DeployAsync(shop.Define(ChangingShop.Breaking).Replace("web:1", $"web:2.{release}"));
}
