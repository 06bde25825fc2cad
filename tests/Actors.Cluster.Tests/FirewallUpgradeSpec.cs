using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Data.Sqlite;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>An upgrade neither closes nor opens a port to machines outside the region. The test is such a machine.</summary>
[Needs(Need.Root, Need.Programs, Need.Builds, Need.Night)]
public sealed class FirewallUpgradeSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Job = """
        job "inner" {
          group "web" {
            network {
              mode = "bridge"
              port "dynamic" { to = 80 }
              port "fixed" {
                static = 8080
                to     = 80
              }
            }
            task "web" {
              driver = "raw_exec"
              config {
                command = "/bin/busybox"
                args    = ["httpd", "-f", "-p", "80"]
              }
            }
          }
        }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly TemporaryFolder _folder = new("actors-firewall-");
    private TestHosts _hosts = null!;
    private AgentApi _api = null!;
    private PbmProcess? _agent;

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(1);
        _api = new AgentApi($"{_hosts.Address(0)}:4646");
    }

    [Fact]
    public async Task Dynamic_ports_of_a_released_region_are_as_open_as_before_until_the_operator_chooses()
    {
        await RestartAsync(Builds.ReleasedProgram);
        await StopAsync();
        await ForgetFirewallAsync();
        await RestartAsync(Builds.ReleasedProgram);
        await _api.RunAsync(Job);
        var allocation = await _api.GetAsync($"/v1/allocation/{(await _api.RunningAsync("inner", 1, Patience))[0]["ID"]}");
        var ports = allocation["AllocatedResources"]!["Shared"]!["Ports"]!.AsArray();
        var dynamic = (int)ports.Single(port => (string?)port!["Label"] == "dynamic")!["Value"]!;
        await Eventually.IsSoAsync(() => AnswersAsync(dynamic), "the release opens the port");

        await RestartAsync(PbmProcess.Program);
        await Eventually.IsSoAsync(async () => (await RunOnHostAsync("iptables-save")).Contains("actors-nomad", StringComparison.Ordinal), "the rules are written");
        Assert.True(await AnswersAsync(dynamic));

        await RunOnHostAsync("iptables", "--policy", "FORWARD", "DROP");
        Assert.Equal((true, false), (await AnswersAsync(8080), await AnswersAsync(dynamic)));

        await RestartAsync(PbmProcess.Program, "firewall = false");
        await Eventually.IsSoAsync(() => AnswersAsync(dynamic), "everybody is admitted");

        await RunOnHostAsync("iptables", "--policy", "FORWARD", "ACCEPT");
        await RestartAsync(PbmProcess.Program, "firewall = true, stop-tasks-on-shutdown = true");
        await Eventually.IsSoAsync(async () => !await AnswersAsync(dynamic), "the port is closed");
        Assert.True(await AnswersAsync(8080));

        await StopAsync();
        Assert.DoesNotContain("actors_", await RunOnHostAsync("nft", "list", "tables"), StringComparison.Ordinal);
    }

    public async Task DisposeAsync()
    {
        // Only an agent can end the task.
        if (_agent is not null)
            await RestartAsync(PbmProcess.Program, "stop-tasks-on-shutdown = true");
        await StopAsync();
        _api.Dispose();
        await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    private async Task RestartAsync(string program, string clientSettings = "")
    {
        await StopAsync();
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), $$"""
            actors.client { cloud-metadata = "", driver-allowlist = [raw_exec], drivers.raw_exec.enabled = true, bridge.subnet = "172.31.96.0/24" }
            actors.client { {{clientSettings}} }
            """);
        string[] agent = ["agent", "-server", "-client", "-bind", _hosts.Address(0), "-config", _folder.At("agent.hocon"), "-data-dir", _folder.At("data")];
        var (command, arguments) = _hosts.InNetworkOf(0, "env", ["--unset=ACTORS_FIREWALL", "dotnet", "exec", program, .. agent]);
        _agent = PbmProcess.StartProgram(command, arguments);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (bool?)(await _api.GetAsync("/v1/agent/health"))["client"]?["ok"] == true, "the client is connected", Patience);
    }

    /// <summary>Nodes that began with a release without the firewall have stored no decision about it.</summary>
    private async Task ForgetFirewallAsync()
    {
        await using var store = new SqliteConnection($"Data Source={_folder.At("data", "client", "state.db")};Pooling=false");
        await store.OpenAsync();
        await using var command = new SqliteCommand("DELETE FROM facts WHERE name = 'firewall'", store);
        Assert.Equal(1, await command.ExecuteNonQueryAsync());
    }

    private async Task StopAsync()
    {
        if (_agent is not { } agent) return;
        _agent = null;
        await using (agent)
        {
            await agent.StopAsync();
            output.WriteLine(agent.Output);
        }
    }

    private async Task<string> RunOnHostAsync(string program, params string[] arguments)
    {
        var (command, all) = _hosts.On(0, program, arguments);
        await using var process = PbmProcess.StartProgram(command, all);
        Assert.True(await process.EndAsync(Patience) == 0, process.Output);
        return process.Output;
    }

    private Task<bool> AnswersAsync(int port) => TcpPorts.CanConnectAsync(_hosts.Address(0), port);
}
