using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

public sealed class MachineUpgradeTests(ITestOutputHelper output) : FreshMachinesCase(3, output)
{
    private const string ManualConfiguration = """
        actors {
          data-dir  = /var/lib/actors
          bind-addr = "0.0.0.0"
          tls.auto  = true
          acl { enabled = true, token-file = /var/lib/actors/management-token }
          server { enabled = true, bootstrap-expect = 3, join = ["a:4648", "b:4648", "c:4648"] }
          client { enabled = true, cloud-metadata = "", strict-containers = false }
        }
        """;

    [Fact]
    public async Task A_released_region_that_was_set_up_by_hand_refuses_a_broken_package_and_is_upgraded_without_a_failed_request()
    {
        await StartByHandAsync();
        await RunWebAsync();
        await Programs.RunAsync("bash", Programs.Script("broken-package"), Laptop.PathOf("broken.deb"));
        string[] upgrade = ["machine", "upgrade", "-yes", .. Machines.Select(machine => machine.Destination), "-package"];
        await SteadyVisitors.LoseNothingAsync(Machines, "motd", Output, async () =>
        {
            var before = await ReadStateAsync();
            await ExpectAsync(1, "does not start", [.. upgrade, Laptop.PathOf("broken.deb")]);
            Assert.Equal(before, await ReadStateAsync());
            await ExpectAsync(0, "✓ c runs", [.. upgrade, Builds.Package]);
            await ExpectAsync(0, "All nodes (3) are ready", "doctor");
            before = await ReadStateAsync();
            await ExpectAsync(1, "add -allow-downgrade", [.. upgrade, Builds.ReleasedPackage]);
            Assert.Equal(before, await ReadStateAsync());
        });
    }

    [Fact]
    public async Task A_rolling_upgrade_skips_no_release_and_all_servers_can_be_upgraded_while_they_are_stopped()
    {
        await StartByHandAsync();
        await RunWebAsync();

        // The name of its file tells the version of a package.
        var distant = Laptop.PathOf("actors_0.99.1_amd64.deb");
        File.Copy(Builds.Package, distant);
        string[] upgrade = ["machine", "upgrade", "-yes", .. Machines.Select(machine => machine.Destination), "-package"];
        await SteadyVisitors.LoseNothingAsync(Machines, "motd", Output, async () =>
        {
            var before = await ReadStateAsync();
            await ExpectAsync(1, "would skip release", [.. upgrade, distant]);
            Assert.Equal(before, await ReadStateAsync());

            await Task.WhenAll(Machines.Select(machine => machine.RunAsync("systemctl stop actors")));
            await ExpectAsync(0, "✓ c runs", [.. upgrade, Builds.Package]);
            await ExpectAsync(0, "All nodes (3) are ready", "doctor");
        });
    }

    [Fact]
    public async Task A_released_region_changes_to_the_mesh_and_a_service_with_two_instances_loses_no_request()
    {
        await StartByHandAsync();
        await RunWebAsync(instances: 2);
        await RunWithDeviceAsync();
        string[] upgrade = ["machine", "upgrade", "-yes", "-mesh", "-package", Builds.Package];
        await ExpectAsync(1, "Node c would not reach the services in the mesh", [.. upgrade, Machines[0].Destination, Machines[1].Destination]);

        await SteadyVisitors.LoseNothingAsync(Machines, "motd", Output, () =>
            ExpectAsync(0, "✓ Connections between services are encrypted", [.. upgrade, .. Machines.Select(machine => machine.Destination)]));

        var findings = await ExpectAsync(0, "All nodes (3) are ready", "doctor");
        Assert.DoesNotContain("not encrypted", findings, StringComparison.Ordinal);
        var instances = await ExpectAsync(0, "10.212.", "service", "info", "web");
        Assert.DoesNotContain(Machines, machine => instances.Contains(machine.Address, StringComparison.Ordinal));
        await ExpectAsync(0, "", "job", "restart", "-yes", "device");
        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Laptop.RunAsync("exec", "device", "t", "ls", "/dev/x"), listed => listed.Contains("/dev/x", StringComparison.Ordinal), "it has its device");
    }

    private async Task RunWithDeviceAsync()
    {
        await ImportBoxAsync();
        await File.WriteAllTextAsync(Laptop.PathOf("device.nomad.hcl"), """
            job "device" {
              group "g" {
                task "t" {
                  driver      = "docker"
                  kill_signal = "SIGKILL"
                  config {
                    image   = "box:1"
                    args    = ["sleep", "99999"]
                    devices = [{ host_path = "/dev/null", container_path = "/dev/x" }]
                  }
                }
              }
            }
            """);
        await Laptop.RunAsync("run", Laptop.PathOf("device.nomad.hcl"));
    }

    private async Task StartByHandAsync()
    {
        foreach (var machine in Machines)
        {
            File.Copy(Builds.ReleasedPackage, machine.PathOf("/root/actors.deb"));
            await machine.RunAsync("dpkg --install /root/actors.deb");
            await File.WriteAllTextAsync(machine.PathOf("/etc/actors/agent.hocon"), ManualConfiguration);
            await machine.RunAsync("systemctl enable --now actors");
        }

        await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            () => Machines[0].RunAsync("pbm node status"), text => text.Split(" ready").Length == 4, "three nodes are ready");
        var (servers, data) = (string.Join(',', Machines.Select(machine => $"https://{machine.Address}:4646")), Machines[0].PathOf("/var/lib/actors"));
        var token = await File.ReadAllTextAsync($"{data}/management-token");
        await Laptop.RunAsync("context", "add", "prod", "-address", servers, "-ca-cert", $"{data}/tls/ca.pem", "-token", token);
    }
}
