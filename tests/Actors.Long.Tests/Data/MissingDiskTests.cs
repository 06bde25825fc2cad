using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Volumes;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Data;

/// <summary>Nothing empty takes the place of data or of backups.</summary>
public sealed class MissingDiskTests(ITestOutputHelper output) : LedgerCase(output)
{
    [Fact]
    public async Task An_empty_target_is_a_problem_until_it_is_back_or_a_person_begins_anew()
    {
        await DeployAsync();
        var saved = await BackUpAsync();
        await Region.WaitUntilSavedAsync();

        Machines.UnmountTarget();
        Assert.Contains("lacks the earlier backups", await Region.PbmAsync("volume backup data", exitCode: 1));
        Assert.Contains("The target lacks 1 of 1 listed backups", await Region.PbmAsync("status"));
        Assert.Contains("Backups of volume data are missing", await Region.PbmAsync("doctor", exitCode: 1));
        Assert.Contains("would lose all its data", await Region.PbmAsync($"why -if-lost n{await App.FindHolderAsync()}"));

        Machines.MountTarget();
        App.Ledger.Expect(saved);
        await Region.PbmAsync("volume restore -yes data");
        await App.SettleAsync();

        Machines.UnmountTarget();
        Assert.Contains("Volume data: 1 of 1 backups", await Region.PbmAsync("operator reset-backups", exitCode: 1));
        await Region.PbmAsync("operator reset-backups -yes");
        await App.InsistAsync("volume backup data");
        await Region.WaitUntilSavedAsync();
        await Region.PbmAsync("volume verify data");
        Assert.DoesNotContain("Warning", await Region.PbmAsync("volume status data"));
    }

    [Fact]
    public async Task An_expired_backup_that_cannot_be_deleted_is_deleted_with_a_later_one()
    {
        await DeployAsync();
        await Region.PbmAsync($"volume create -id data {await App.WriteAsync("settings.hcl", "name = \"data\"\nbackup { keep_daily = 0 }")}");
        await BackUpAsync();
        var repository = Region.At("backups-n0", "volumes", (string)(await App.ReadVolumeAsync())["ID"]!);

        var obstacle = Directory.GetFiles(Path.Combine(repository, "snapshots")).Single();
        await VolumeRegion.ShellAsync($"chattr +i {obstacle}");
        await App.TryAsync("volume backup data");
        await VolumeRegion.ShellAsync($"chattr -i {obstacle}");
        await BackUpAsync();

        Assert.Single(Directory.GetFiles(Path.Combine(repository, "snapshots")));
    }

    [Fact]
    public async Task Settings_do_not_replace_a_missing_directory_by_an_empty_one()
    {
        var holder = await DeployAsync();
        var volumes = Region.At($"n{holder}", "host_volumes");
        await Region.PbmAsync("stop ledger");
        await Region.Agent(holder).StopAsync();
        Directory.Move(volumes, volumes + "-unmounted");
        await Machines.StartAsync(holder);
        await WaitForObstacleAsync("is missing");

        var settings = await App.WriteAsync("settings.hcl", "name = \"data\"\nparameters = { mode = \"0777\" }\nbackup { interval = \"12h\" }");
        await App.TryAsync($"volume create -id data {settings}");

        Assert.False(Directory.Exists(volumes));
        Assert.Contains("Every 12h", await Region.PbmAsync("volume status data"));
    }

    [Fact]
    public async Task A_job_that_waits_for_a_restored_copy_does_not_start_on_an_empty_volume()
    {
        await DeployAsync();
        var saved = await BackUpAsync();
        await Region.PbmAsync("stop ledger");
        var job = await File.ReadAllTextAsync(Region.At("ledger.nomad.hcl"));
        await Region.PbmAsync($"run -detach {await App.WriteAsync("stage.nomad.hcl", job.Replace("source = \"data\"", "source = \"stage\""))}");
        await Eventually.IsSoAsync(async () => (await Region.GetAsync("/v1/allocations")).AsArray().All(Ended), "the first writer has ended");

        App.Ledger.Expect(saved);
        var said = await Region.PbmAsync("volume restore -as stage data");

        await App.SettleAsync();
        Assert.Contains("Volume stage is not backed up", said);

        static bool Ended(JsonNode? allocation) => (string?)allocation!["ClientStatus"] == "complete";
    }
}
