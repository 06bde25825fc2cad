using Actors.Contracts.Collections;
using Actors.Drivers.Podman;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Config;

/// <summary>Driver settings in the forms that Nomad accepts.</summary>
public sealed class NomadDriverSpecs
{
    [Fact]
    public async Task Podman_takes_devices_and_sizes_as_strings()
    {
        await using var driver = new PodmanDriver(null, TimeProvider.System);
        var devices = ConfigValue.Of([ConfigValue.Of("/dev/net/tun:r")]);
        var config = EquatableMap.Of(("image", ConfigValue.Of("busybox:1")), ("devices", devices), ("shm_size", ConfigValue.Of("2k")));

        var canonical = driver.Schema.Canonical(config);

        Assert.Empty(driver.Schema.Validate(config));
        Assert.Equal(2048, canonical["shm_size"].AsInteger());
        var device = canonical["devices"].AsList()[0].AsMap();
        Assert.Equal("/dev/net/tun", device["container_path"].ToText());
        Assert.Equal("r", device["cgroup_permissions"].ToText());
    }

    [Fact]
    [Needs(Need.Time)]
    public async Task An_unknown_option_of_a_driver_ends_the_agent_without_a_stack_trace()
    {
        using var folder = new TemporaryFolder();
        var ports = FreePorts.Take(3);
        await File.WriteAllTextAsync(folder.At("agent.hocon"), $$"""
            actors.ports { http = {{ports[0]}}, rpc = {{ports[1]}}, cluster = {{ports[2]}} }
            actors.client { cloud-metadata = "", drivers.raw_exec { no_cgroups = true, wrong = true } }
            """);

        var (exitCode, output) = await PbmProcess.RunAsync(["agent", "-dev", "-config", folder.At("agent.hocon")]);

        Assert.NotEqual(0, exitCode);
        Assert.Contains("wrong", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Exception", output, StringComparison.Ordinal);
    }
}
