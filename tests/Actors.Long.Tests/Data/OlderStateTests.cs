using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Data;

/// <summary>Older state never wins over newer data.</summary>
public sealed class OlderStateTests(ITestOutputHelper output) : LedgerCase(output)
{
    private string Snapshot => Region.At("before.snap");

    [Fact]
    public async Task A_volume_that_is_newer_than_the_state_is_adopted_and_its_backups_are_named()
    {
        await Region.PbmAsync($"operator snapshot save {Snapshot}");
        var holder = await DeployAsync();
        await BackUpAsync();

        await Machines.ReturnToSnapshotAsync(Snapshot);

        Assert.Equal(holder, await DeployAsync());
        await BackUpAsync();
        await Region.PbmAsync("volume verify data");
        Assert.Contains("The target has 1 more", await Region.PbmAsync("volume status data"));
    }

    [Fact]
    public async Task A_deleted_volume_does_not_return_beside_its_successor()
    {
        await DeployAsync();
        await Region.PbmAsync($"operator snapshot save {Snapshot}");
        await Region.PbmAsync("stop ledger");
        await App.InsistAsync("volume delete data");
        App.Ledger.Expect([0]);
        await DeployAsync();

        await Region.PbmAsync($"operator snapshot restore {Snapshot}");

        await App.SettleAsync();
        Assert.Single(await App.ReadVolumesAsync());
        await BackUpAsync();
    }

    [Fact]
    public async Task With_two_copies_nothing_runs_until_a_person_chooses()
    {
        var first = await DeployAsync();
        var (saved, second) = (await BackUpAsync(), 3 - first);
        await Region.PbmAsync($"operator snapshot save {Snapshot}");
        var began = App.Ledger.Moment;
        await RestoreElsewhereAsync(first, saved);
        await Machines.CutPowerAsync(second);
        var later = App.Ledger.Present;

        // Until the second node connects, nothing shows that the first one has replaced data.
        await Machines.ReturnToSnapshotAsync(Snapshot);
        App.Ledger.Expect(App.Ledger.ContentsSince(began).Except(later));
        Region.Start(first);
        await App.SettleAsync();
        Region.Start(second);

        var problem = await App.WaitForDataProblemAsync();
        Assert.Contains($"the later one on node n{second}", problem);
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Region.PbmAsync("why ledger"), why => why.Contains("two copies", StringComparison.Ordinal), "the job waits");
        await FollowAdviceAsync(problem, later);
        Assert.Equal(second, await App.FindHolderAsync());
    }
}
