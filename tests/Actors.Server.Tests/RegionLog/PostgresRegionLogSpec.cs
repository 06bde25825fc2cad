using System.Data.Common;
using Actors.Server.Hosting;
using Actors.Server.Storage;
using Actors.Testing;
using Actors.Testing.Tiers;
using LinqToDB.Data;
using Npgsql;
using Xunit;

namespace Actors.Server.Tests.RegionLog;

/// <summary>One PostgreSQL server for all tests; each has a database of its own.</summary>
public sealed class PostgresFixture : IAsyncLifetime
{
    public PostgresServer Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await PostgresServer.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();
}

[Needs(Need.Programs)]
public sealed class PostgresRegionLogSpec(PostgresFixture postgres) : RegionLogSpec, IClassFixture<PostgresFixture>
{
    private static int _databases;

    protected override async Task<StorageOptions> StorageAsync() => new()
    {
        Kind = StorageKind.PostgreSql,
        ConnectionString = await postgres.Server.CreateDatabaseAsync($"spec{Interlocked.Increment(ref _databases)}"),
    };

    protected override DbConnection Connect(StorageOptions storage) => new NpgsqlConnection(storage.ConnectionString);

    [Fact]
    public async Task A_deposed_leader_cannot_store_a_row_that_was_compacted()
    {
        var storage = await StorageAsync();
        await using var database = new DataConnection(StorageSetup.Connection(storage, DataDir, () => ""));
        await database.ExecuteAsync("CREATE TABLE journal (persistence_id text, sequence_number bigint, UNIQUE (persistence_id, sequence_number))");
        await InsertAsync("region-log-global", 9);

        Assert.True(await PostgreSqlDatabase.TryFenceAsync(storage));
        Assert.True(await PostgreSqlDatabase.TryFenceAsync(storage));

        Assert.True(StorageFault.IsCollision(await Assert.ThrowsAsync<PostgresException>(() => InsertAsync("region-log-global", 4))));
        Assert.Equal(1, await InsertAsync("region-log-global", 10));
        Assert.Equal(1, await InsertAsync("region-log-other", 4));

        Task<int> InsertAsync(string log, int row) => database.ExecuteAsync($"INSERT INTO journal VALUES ('{log}', {row})");
    }

    [Fact]
    public async Task Writes_wait_for_the_disk_even_if_the_database_is_set_up_not_to()
    {
        var storage = await StorageAsync();
        await using (var connection = Connect(storage))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = $"ALTER DATABASE \"{connection.Database}\" SET synchronous_commit = off";
            await command.ExecuteNonQueryAsync();
        }

        await using var log = new DataConnection(StorageSetup.Connection(storage, DataDir, () => ""));
        Assert.Equal("on", log.Execute<string>("SHOW synchronous_commit"));
    }

    [Theory]
    [InlineData("-c work_mem=8MB", "10s")]
    [InlineData("-c idle_in_transaction_session_timeout=20s", "20s")]
    public async Task Options_of_the_connection_string_replace_only_the_settings_that_they_name(string options, string timeout)
    {
        var storage = await StorageAsync();
        storage = storage with { ConnectionString = $"{storage.ConnectionString};Options={options}" };

        await using var log = new DataConnection(StorageSetup.Connection(storage, DataDir, () => ""));

        Assert.Equal(timeout, log.Execute<string>("SHOW idle_in_transaction_session_timeout"));
    }
}
