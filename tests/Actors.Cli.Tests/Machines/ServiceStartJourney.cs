using System.Net.Sockets;
using System.Text;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Machines;

/// <summary>What an agent tells systemd, and what happens when it is configured after its first start.</summary>
[Needs(Need.Night)]
public sealed class ServiceStartJourney : IDisposable
{
    private readonly TemporaryFolder _folder = new("pbm-unit-");
    private readonly Socket _systemd = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
    private readonly int[] _ports = FreePorts.Take(4);

    public ServiceStartJourney() => _systemd.Bind(new UnixDomainSocketEndPoint(_folder.At("notify")));

    public void Dispose()
    {
        _systemd.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task An_error_in_the_configuration_ends_the_unit_with_its_reason()
    {
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), "actors.data-dri = /x");
        await using var agent = Start("-config", _folder.At("agent.hocon"));

        await WaitForMessageAsync("data-dri");
        Assert.Equal(78, await agent.EndAsync(RunningAgent.Patience));
    }

    [Theory]
    [InlineData("status", "replicated by the servers", 1)]
    [InlineData("var put shop key=value", "storage migrate", 0)]
    public async Task Only_a_region_that_nobody_has_used_is_set_aside(string command, string expected, int setAside)
    {
        await using (var alone = Start())
        {
            await WaitForMessageAsync("READY=1\nSTATUS=Ready");
            var run = await PbmRun.InProcessAsync(command.Split(' '), environment: new Dictionary<string, string> { ["NOMAD_ADDR"] = $"127.0.0.1:{_ports[0]}" });
            Assert.True(run.ExitCode == 0, run.Error);
            await alone.StopAsync(RunningAgent.Patience);
        }

        await using var configured = Start("-join", $"127.0.0.1:{_ports[2]}");

        await Eventually.BecomesAsync(() => Task.FromResult(configured.Output), text => text.Contains(expected, StringComparison.Ordinal), expected);
        Assert.Equal(setAside, Directory.GetDirectories(_folder.At("data"), "unused-region-*").Length);
    }

    private PbmProcess Start(params string[] flags) => PbmProcess.Start(
        [
            "agent", "-server", "-bind=127.0.0.1", "-data-dir", _folder.At("data"),
            $"-http-port={_ports[0]}", $"-rpc-port={_ports[1]}", $"-cluster-port={_ports[2]}", $"-raft-port={_ports[3]}", .. flags,
        ],
        new Dictionary<string, string> { ["NOTIFY_SOCKET"] = _folder.At("notify") });

    private async Task WaitForMessageAsync(string expected)
    {
        var buffer = new byte[4096];
        string message;
        do
            message = Encoding.UTF8.GetString(buffer, 0, await _systemd.ReceiveAsync(buffer).WaitAsync(RunningAgent.Patience));
        while (message.Contains("STATUS=Waiting", StringComparison.Ordinal));
        Assert.Contains(expected, message, StringComparison.Ordinal);
    }
}
