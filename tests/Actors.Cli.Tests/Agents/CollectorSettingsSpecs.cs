using System.Net.Sockets;
using Actors.Agent.Runtime;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

public sealed class CollectorSettingsSpecs
{
    [Theory]
    [InlineData(64L << 30, "0x8000000")]
    [InlineData(4L << 30, "0x8000000")]
    [InlineData(3L << 30, "0x6000000")]
    [InlineData(2L << 30, "400000")]
    public void What_is_allocated_between_two_collections_depends_on_the_memory_of_the_machine(long memory, string expected) =>
        Assert.Equal(expected, CollectorSettings.Choose(new MachineSize(memory))[CollectorSettings.YoungSize]);

    [Fact]
    [Needs(Need.Night)]
    public async Task A_server_has_them_whatever_its_environment_and_stays_the_process_that_was_started()
    {
        using var folder = new TemporaryFolder("actors-young-");
        var ports = FreePorts.Take(3);
        await using var server = PbmProcess.Start(
            "agent", "-server", "-data-dir", folder.Path, "-bind", "127.0.0.1", "-node-name", "young",
            "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}");
        using var api = new AgentApi($"127.0.0.1:{ports[0]}");
        await api.ReadyAsync(within: RunningAgent.Patience);

        using (var tools = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            // What dotnet-trace and dotnet-counters connect to.
            var port = Assert.Single(Directory.GetFiles(Path.GetTempPath(), $"dotnet-diagnostic-{server.Id}-*-socket"));
            await tools.ConnectAsync(new UnixDomainSocketEndPoint(port));
        }

        var environment = await File.ReadAllTextAsync($"/proc/{server.Id}/environ");
        Assert.Contains($"{CollectorSettings.YoungSize}=0x", environment);
        Assert.Contains($"{CollectorSettings.AllProcessors}=1", environment);
        Assert.Equal(0, await server.StopAsync());
    }
}
