using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Releases.Tests;

/// <summary>Restored state is not only there, but can be used: each test ends with <see cref="OrdinaryCommands"/>.</summary>
[Collection(StoredRegion.Collection)]
[Needs(Need.Night)]
public sealed class RestoredStateTests : IAsyncLifetime
{
    private readonly RestorableRegion _region = new();
    private readonly OrdinaryCommands _commands;
    private PostgresServer? _postgres;

    public RestoredStateTests() => _commands = new OrdinaryCommands(_region);

    private string Snapshot => _region.At("region.snap");

    public async Task InitializeAsync()
    {
        await _region.StartAsync();
        await _commands.PrepareAsync();
        await _region.PbmAsync("operator", "snapshot", "save", Snapshot);
    }

    public async Task DisposeAsync()
    {
        await _region.DisposeAsync();
        if (_postgres is not null)
            await _postgres.DisposeAsync();
    }

    [Fact]
    public Task A_snapshot_in_a_new_server_is_a_working_region() => RestoreIntoNewServersAsync(servers: 1);

    [Fact]
    public Task A_snapshot_in_three_new_servers_is_a_working_region() => RestoreIntoNewServersAsync(servers: 3);

    [Fact]
    public async Task A_snapshot_in_a_new_PostgreSQL_database_is_a_working_region()
    {
        _postgres = await PostgresServer.StartAsync();

        await RestoreIntoNewServersAsync(servers: 3, await _postgres.CreateDatabaseAsync("region"));
    }

    [Fact]
    public async Task A_region_works_after_it_has_returned_to_its_own_snapshot()
    {
        await _region.PbmAsync("stop", "-purge", "worker");

        await _region.PbmAsync("operator", "snapshot", "restore", Snapshot);

        await _commands.RunAsync();
    }

    [Fact]
    public async Task A_snapshot_in_a_new_data_directory_is_a_working_region()
    {
        await LoseServerAsync();

        await _region.PbmAsync("operator", "snapshot", "restore", "-data-dir", _region.DataDir, Snapshot);
        await _region.StartAsync();

        await _commands.RunAsync();
    }

    [Fact]
    public async Task A_region_works_after_its_log_was_migrated_to_three_servers()
    {
        await _region.StopAsync();

        await _region.PbmAsync("operator", "storage", "migrate", "-data-dir", _region.DataDir);
        await _region.StartAsync(servers: 3);

        await _commands.RunAsync();
    }

    [Fact]
    public async Task A_region_works_after_it_was_recovered_from_its_backups()
    {
        await WaitAsync("/v1/operator/snapshot/scheduled", status => (bool)status["HasLatestVolumes"]!, "the region's backup names that of the volume");
        await _region.StopAsync();
        Directory.Delete(_region.DataDir, recursive: true);
        File.Move(_region.KeyFile, _region.At("recovery.key"));

        await _region.PbmAsync("operator", "recover", "-config", _region.ConfigFile, _region.At("recovery.key"));
        await _region.StartAsync();
        await WaitAsync("/v1/volumes?type=host", volumes => (string?)volumes[0]!["State"] == "ready", "the volume is restored");

        await _commands.RunAsync();
    }

    private async Task RestoreIntoNewServersAsync(int servers, string? postgres = null)
    {
        await LoseServerAsync();
        await _region.StartAsync(servers, postgres);

        await _region.PbmAsync("operator", "snapshot", "restore", Snapshot);

        await _commands.RunAsync();
    }

    private async Task LoseServerAsync()
    {
        await _region.StopAsync();
        Directory.Delete(Path.Combine(_region.DataDir, "server"), recursive: true);
    }

    private Task<JsonNode> WaitAsync(string path, Func<JsonNode, bool> isReached, string what) =>
        Eventually.DespiteHttpErrors.BecomesAsync(() => _region.Api.GetAsync(path), isReached, what, RestorableRegion.Patience);
}
