using Actors.Agent.Configuration;
using Actors.Agent.Security;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Data.Sqlite;

namespace Actors.Cli.Tests.Agents;

public sealed class AutomaticTlsSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new("actors-tls-default-");

    private AgentSettings Server => new() { DataDir = _folder.Path, ServerEnabled = true };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_new_server_that_others_reach_is_encrypted()
    {
        Assert.True(AutomaticTls.IsEncryptedByDefault(Server));
        Assert.False(AutomaticTls.IsEncryptedByDefault(Server with { BindAddress = "127.0.0.1" }));
        Assert.False(AutomaticTls.IsEncryptedByDefault(Server with { Dev = true }));
    }

    [Theory]
    [InlineData("10.0.0.1:4647", true)]
    [InlineData("server-1:4647", true)]
    [InlineData("127.0.0.1:4647", false)]
    [InlineData("[::1]:4647", false)]
    public void A_new_client_is_encrypted_unless_its_servers_are_on_its_machine(string server, bool expected)
    {
        var client = new AgentSettings { DataDir = _folder.Path, ClientEnabled = true };
        Assert.Equal(expected, AutomaticTls.IsEncryptedByDefault(client with { Client = client.Client with { Servers = [server] } }));
    }

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public void An_agent_that_ran_without_encryption_keeps_it_so(string folder)
    {
        Directory.CreateDirectory(_folder.At(folder));
        Assert.False(AutomaticTls.IsEncryptedByDefault(Server));
    }

    [Fact]
    public void An_early_agent_with_a_database_left_only_its_lock_and_stays_unencrypted()
    {
        File.WriteAllText(_folder.At("agent.lock"), "");
        Assert.False(AutomaticTls.IsEncryptedByDefault(Server));
    }

    [Fact]
    [Needs(Need.Time)]
    public async Task A_server_with_an_empty_data_folder_does_not_begin_a_region_that_its_database_has()
    {
        var database = _folder.At("region.db");
        await using (var connection = new SqliteConnection($"Data Source={database};Pooling=false"))
        {
            await connection.OpenAsync();
            await using var command = connection.CreateCommand();
            command.CommandText = "CREATE TABLE journal (persistence_id TEXT, sequence_number INTEGER); CREATE TABLE snapshot (persistence_id TEXT, sequence_number INTEGER); INSERT INTO journal VALUES ('region-log-global', 1)";
            await command.ExecuteNonQueryAsync();
        }

        var config = _folder.At("server.hocon");
        await File.WriteAllTextAsync(config, $"actors.server.storage {{ kind = sqlite, connection-string = \"Data Source={database}\" }}");
        var (exitCode, output) = await PbmProcess.RunAsync(["agent", "-server", "-bind", "127.0.0.1", "-tls", "-data-dir", _folder.At("data"), "-config", config]);

        Assert.Equal(1, exitCode);
        Assert.Contains("has region global already", output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.At("data/tls")));
    }

    [Fact]
    public async Task A_new_client_without_a_token_is_told_how_to_get_one()
    {
        var run = await PbmRun.InProcessAsync(["agent", "-client", "-data-dir", _folder.Path, "-servers", "10.0.0.1:4647"]);
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("pbm node token", run.Error, StringComparison.Ordinal);
        Assert.Contains("-tls=false", run.Error, StringComparison.Ordinal);
    }
}
