using Actors.Testing;
using Actors.Testing.Volumes;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Data;

/// <summary>What a node has when it comes back is neither overwritten nor used in secret.</summary>
public sealed class ReturningNodeTests(ITestOutputHelper output) : LedgerCase(output)
{
    [Fact]
    public async Task A_node_that_returns_before_its_server_starts_no_second_writer_and_its_rows_are_reported()
    {
        var holder = await DeployAsync();
        await RestoreElsewhereAsync(holder, await BackUpAsync());
        await Region.Agent(0).KillHardAsync();

        // On a busy machine, the server may need longer than the usual minute.
        await File.WriteAllTextAsync(Region.At("wait.hocon"), "actors.client.volume-start-wait = 20m");
        Region.Start(holder, "-config", Region.At("wait.hocon"));
        var rows = App.Ledger.Acknowledged;
        await Eventually.IsSoAsync(() => Task.FromResult(App.Ledger.Acknowledged > rows + 200), "200 more rows are written");
        App.Ledger.ThrowIfViolated();
        await Machines.StartAsync(0);

        Assert.Contains($"Node n{holder} has another copy of volume data", await App.WaitForDataProblemAsync());
        Assert.Contains("pbm volume discard -copy 0 data", await Region.PbmAsync("status"));
        Assert.Contains("needs a decision", await Region.PbmAsync("doctor", exitCode: 1));
        Assert.Contains("until discarded", await Region.PbmAsync("volume status data"));
        await App.SettleAsync();
    }

    [Fact]
    public async Task A_node_that_has_lost_its_identity_offers_its_volume_again()
    {
        var holder = await DeployAsync();
        await Machines.CutPowerAsync(holder);
        var contents = App.Ledger.Present;
        await VolumeRegion.ShellAsync($"cd {Region.At($"n{holder}")}; rm -rf alloc client tls");

        Region.Start(holder, "-join-token", (await Region.PbmAsync("node token")).Split('\n').First(line => line.Length > 100 && !line.Contains(' ')));

        var advice = await WaitForObstacleAsync("-copy");
        Assert.DoesNotContain("volume delete", await Region.PbmAsync("why ledger"));
        await FollowAdviceAsync(advice, contents);
    }

    [Fact]
    public async Task After_a_move_the_old_node_has_a_copy_for_the_case_that_the_new_one_dies()
    {
        await DeployAsync();
        var began = App.Ledger.Moment;
        await Region.PbmAsync("volume move data");
        await App.SettleAsync();

        await Machines.CutPowerAsync(await App.FindHolderAsync());

        await FollowAdviceAsync(await WaitForObstacleAsync("-copy"), App.Ledger.ContentsSince(began));
    }

    [Fact]
    public async Task The_restore_of_a_recovery_does_not_happen_after_the_node_was_back()
    {
        var holder = await DeployAsync();
        await BackUpAsync();
        await Region.WaitUntilSavedAsync();
        await Region.Agent(0).KillHardAsync();
        await Region.Agent(3 - holder).KillHardAsync();
        await Region.Agent(holder).PauseAsync();
        Directory.Delete(Region.At("n0"), recursive: true);
        File.Move(Region.At("key"), Region.At("saved-key"));
        await Region.PbmAsync($"operator recover -config {Region.At("n0.hocon")} {Region.At("saved-key")}");
        Region.Start(0);
        await WaitForObstacleAsync("The last restore failed");
        await Region.Agent(holder).ResumeAsync();
        await App.SettleAsync();
        await Machines.StartAsync(3 - holder);

        await Machines.CutPowerAsync(holder);
        await WaitForObstacleAsync("is down");
        await Region.PbmAsync($"node purge -yes n{holder}");
        await Region.PbmAsync("volume verify data");

        var status = await Region.PbmAsync("volume status data");
        Assert.DoesNotContain("Complete", status.Split('\n').Single(line => line.StartsWith("Restore", StringComparison.Ordinal)));
        Assert.Equal("unavailable", (string?)(await App.ReadVolumeAsync())["State"]);
        await Machines.StartAsync(holder);
        await App.SettleAsync();
    }
}
