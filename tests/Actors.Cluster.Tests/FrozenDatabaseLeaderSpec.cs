using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Npgsql;

namespace Actors.Cluster.Tests;

/// <summary>A leader with PostgreSQL freezes in the middle of a write, and may continue it at any time.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class FrozenDatabaseLeaderSpec : IAsyncLifetime
{
    private readonly ThreeServers _region = new() { Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public Task DisposeAsync() => _region.DisposeAsync();

    [Fact]
    public async Task The_others_answer_no_read_until_they_can_write_and_its_transaction_does_not_block_them()
    {
        var leader = await _region.LeaderAsync(askedOf: 0);
        using var other = new AgentApi(_region.Servers[(leader + 1) % 3].Address, timeout: TimeSpan.FromSeconds(3));
        await using var database = NpgsqlDataSource.Create(_region.Database);
        await using var connection = await database.OpenConnectionAsync();
        await using var blocking = await connection.BeginTransactionAsync();
        await using var locking = new NpgsqlCommand("LOCK TABLE journal IN EXCLUSIVE MODE", connection);
        await locking.ExecuteNonQueryAsync();
        var write = WriteAsync(_region.Servers[leader]);
        await using var waiting = database.CreateCommand("SELECT EXISTS (SELECT FROM pg_locks WHERE NOT granted)");
        await Eventually.IsSoAsync(async () => await waiting.ExecuteScalarAsync() is true, "the leader's write waits");

        await _region.Process(leader).PauseAsync();
        try
        {
            await Eventually.DespiteHttpErrors.IsSoAsync(() => HasWriteProblemAsync(other), "the next leader cannot write", TimeSpan.FromMinutes(2));

            // After a change of the leader, nobody answers for 15 s in any case.
            await Task.Delay(TimeSpan.FromSeconds(20));
            using var read = await _region.Servers[(leader + 1) % 3].Http.GetAsync("/v1/namespaces");
            Assert.Equal(HttpStatusCode.InternalServerError, read.StatusCode);

            await blocking.RollbackAsync();
            await Eventually.DespiteHttpErrors.IsSoAsync(async () => await WriteAsync(other) is not null, "a write is acknowledged", TimeSpan.FromMinutes(1));
        }
        finally
        {
            await _region.Process(leader).ResumeAsync();
            await ((Task)write).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private static Task<JsonNode> WriteAsync(AgentApi server) => server.PutAsync("/v1/namespace/after", new JsonObject { ["Name"] = "after" });

    private static async Task<bool> HasWriteProblemAsync(AgentApi server)
    {
        using var health = await server.Http.GetAsync("/v1/agent/health");
        return (await health.Content.ReadAsStringAsync()).Contains("does not accept changes", StringComparison.Ordinal);
    }
}
