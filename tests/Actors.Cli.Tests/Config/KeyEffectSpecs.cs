using System.Text.Json.Nodes;
using Actors.Agent.Configuration;
using Actors.Drivers.Docker;
using Actors.Hocon;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Config;

/// <summary>A key that the agent accepts has its effect, or the agent says that it has none.</summary>
public sealed class KeyEffectSpecs
{
    [Fact]
    [Needs(Need.Time)]
    public async Task The_agent_names_the_keys_that_have_no_effect()
    {
        using var folder = new TemporaryFolder();
        var ports = FreePorts.Take(3);
        await File.WriteAllTextAsync(folder.At("agent.hocon"), $$"""
            actors {
              ports { http = {{ports[0]}}, rpc = {{ports[1]}}, cluster = {{ports[2]}} }
              tls.verify-https-client = true
              server.backups.keep = 3
              client {
                services.dns.listen = []
                drivers { raw-exec.enabled = false, podman.recover_stopped = true, qemu.enabled = false }
                plugins.absent.args = [a]
                driver-allowlist = [exce, qemu]
              }
            }
            """);
        await using var agent = PbmProcess.Start("agent", "-dev", "-config", folder.At("agent.hocon"));
        string[] expected =
        [
            "tls.verify-https-client has no effect", "server.backups has no effect without server.backups.target",
            "client.drivers.raw-exec has no effect", "Did you mean \"raw_exec\"?", "client.drivers.podman.recover_stopped has no effect",
            "client.plugins.absent has no effect", "\"exce\" in client.driver-allowlist has no effect",
        ];

        await Eventually.BecomesAsync(
            () => Task.FromResult(agent.Output),
            text => !agent.Running || text.Contains(") is starting with", StringComparison.Ordinal),
            "the client starts",
            TimeSpan.FromMinutes(2));

        await agent.StopAsync();
        var output = agent.Output;
        Assert.All(expected, warning => Assert.Contains(warning, output, StringComparison.Ordinal));
        Assert.Equal(6, output.Split("has no effect").Length - 1);
    }

    [Fact]
    public void A_later_file_replaces_the_options_of_a_driver_and_the_dropped_keys_are_named()
    {
        var first = Apply(new AgentSettings(), "client.drivers.docker { allow_privileged = true, pids_limit = 1, gc.image = false }");

        var both = Apply(first, "client.drivers.docker { pids_limit = 2, gc.container = false }");

        var expected = JsonNode.Parse("""{"pids_limit":2,"gc":{"container":false}}""");
        Assert.True(JsonNode.DeepEquals(expected, both.Client.DriverOptions["docker"]), both.Client.DriverOptions["docker"].ToJsonString());
        Assert.Empty(IneffectiveSettings.Find(first));
        Assert.Equal(
            ["client.drivers.docker.allow_privileged", "client.drivers.docker.gc.image"],
            IneffectiveSettings.Find(both).Select(warning => warning.Split(" has no effect")[0]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Names_that_are_data_keep_their_dashes()
    {
        var drivers = Apply(new AgentSettings(), """
            client.drivers { docker { pids-limit = 1, logging.config.max-size = 5m }, exec.chroot-env { "/opt/my-tools" = /tools } }
            """).Client.DriverOptions;

        var docker = DockerOptions.Read(drivers["docker"]);
        Assert.Equal((1, "max-size"), (docker.PidsLimit, docker.LogOptions.Keys.Single()));
        Assert.Equal("/opt/my-tools", drivers["exec"]["chroot_env"]!.AsObject().Single().Key);
    }

    [Fact]
    public void A_dry_run_removes_no_containers()
    {
        var settings = Apply(new AgentSettings(), "client.drivers.docker.gc.dangling_containers.dry_run = true");

        Assert.False(DockerOptions.Read(settings.Client.DriverOptions["docker"]).RemoveDangling);
    }

    private static AgentSettings Apply(AgentSettings settings, string text) =>
        SettingsReader.Apply(settings, HoconReader.ReadText($"actors {{ {text} }}", "test.hocon", _ => null));
}
