using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Npgsql;

namespace Actors.Cluster.Tests;

/// <summary>A server with PostgreSQL is back in the cluster long before it has loaded a large log.</summary>
[Needs(Need.Programs, Need.Night)]
public sealed class LoadingServerSpec : IAsyncLifetime
{
    private readonly ThreeServers _region = new() { Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public Task DisposeAsync() => _region.DisposeAsync();

    [Fact]
    public async Task The_others_accept_all_jobs_while_it_loads()
    {
        var leader = await _region.LeaderAsync(askedOf: 0);
        var loading = (leader + 1) % 3;
        await _region.StopServerAsync(loading);
        await using var database = NpgsqlDataSource.Create(_region.Database);
        await using var connection = await database.OpenConnectionAsync();
        await using var blocking = await connection.BeginTransactionAsync();
        await using var locking = new NpgsqlCommand("LOCK TABLE snapshot IN ACCESS EXCLUSIVE MODE", connection);
        await locking.ExecuteNonQueryAsync();

        _region.StartServer(loading);
        await _region.WaitForMembersAsync();
        for (var job = 0; job < 40; job++)
        {
            await RegisterAsync(_region.Servers[leader], $"job-{job}");
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        await blocking.RollbackAsync();
        await _region.Servers[loading].ReadyAsync();
        Assert.Equal(40, (await _region.Servers[loading].GetAsync("/v1/jobs")).AsArray().Count);
    }

    private static Task<JsonNode> RegisterAsync(AgentApi server, string name) => server.RunAsync($$"""
        job "{{name}}" {
          group "idle" {
            count = 0
            task "idle" {
              driver = "raw_exec"
              config { command = "true" }
            }
          }
        }
        """);
}
