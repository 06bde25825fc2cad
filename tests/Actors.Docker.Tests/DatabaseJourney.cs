using Actors.Testing.Tiers;
using Actors.Testing.Volumes;
using Xunit;
using Xunit.Abstractions;

namespace Actors.Docker.Tests;

/// <summary>The command <c>volumes</c> of the benchmarks takes these steps with three servers, with a bucket, and with processes that are killed.</summary>
public sealed class DatabaseJourney(ITestOutputHelper output)
{
    [Fact]
    [Needs(Need.Night)]
    public async Task A_database_under_load_survives_a_mistake_a_drain_its_node_and_its_region()
    {
        await using var region = new VolumeRegion(isReplicated: false, output.WriteLine);
        var bank = new Bank(region);
        var steps = new BankSteps(region, bank);
        try
        {
            await region.StartAsync();
            await region.PbmAsync("var put bank/secret pin=4711");
            var authority = await File.ReadAllTextAsync(region.At("n0", "tls", "ca.pem"));
            await bank.OpenAsync(scale: 1);

            var saved = await steps.BackUpUnderLoadAsync();
            Assert.Contains("keeping 7 daily and 4 weekly backups", await region.PbmAsync("volume status bank"), StringComparison.Ordinal);
            await steps.RestoreInPlaceAsync(saved);
            await steps.DrainUnderLoadAsync();
            await steps.LoseNodeAsync(saved);
            await steps.RestoreWithResticAloneAsync();
            await steps.RecoverRegionAsync(saved);

            Assert.Equal("4711", (string?)(await region.GetAsync("/v1/var/bank/secret"))["Items"]!["pin"]);
            Assert.Equal(authority, await File.ReadAllTextAsync(region.At("n1", "tls", "ca.pem")));
        }
        finally
        {
            output.WriteLine(region.Logs);
        }
    }
}
