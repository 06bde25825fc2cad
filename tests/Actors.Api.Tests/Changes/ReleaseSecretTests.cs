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

    private static Task DeployAsync(ChangingShop shop, int release) =>
        shop.DeployAsync(shop.Define(ChangingShop.Breaking).Replace("web:1", $"web:2.{release}"));
}
