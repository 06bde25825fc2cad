using System.Text;
using Actors.Testing;
using Actors.Testing.Machines;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>The life of a region with the mesh. Each step begins where the last one ended, because a setup takes minutes.</summary>
public sealed class MeshTests(ITestOutputHelper output) : MeshCase(4, output)
{
    private const string BehindNat = """
        name: home
        services:
          files:
            image: box:1
            command: [sh, -c, "head -c 300000 /dev/zero > /tmp/large; echo ok > /tmp/index.html; exec httpd -f -p 80 -h /tmp"]
            stop_signal: SIGKILL
            ports: ["8081:80"]
            deploy: { placement: { constraints: [node.hostname == d] } }
        """;

    private static readonly TimeSpan NamedWithin = TimeSpan.FromMinutes(1);

    private TestMachine D => Machines[3];

    [Fact]
    public async Task Services_talk_only_through_the_tunnel_and_each_of_its_faults_is_named()
    {
        await SetUpShopAsync();
        await CaptureWhileWorkingAsync();
        await DeleteInterfaceAsync();
        await DropPacketsAsync();
        await JoinBehindNatAsync();
        await RemoveNodeAsync();
        await RebootWithoutServersAsync();
    }

    private async Task CaptureWhileWorkingAsync()
    {
        await CaptureAsync(async () =>
        {
            await ExpectAsync(0, "✓ counters", "up", "-yes", "-driver", "exec", Path.Combine(Builds.FindCheckout(), "samples", "akka-cluster"));
            var (address, port) = await FindServiceAsync("counters");

            // The sample answers 503 until a new member knows where the shards are.
            await A.RunAsync($"curl -fsS --retry 4 -X POST http://{address}:{port}/counters/{Planted}");
            foreach (var number in Enumerable.Range(0, 20))
                await A.RunAsync($"curl -fsS -X POST http://{address}:{port}/counters/{Planted}-{number}");
            foreach (var machine in Machines.Take(3))
                await WaitForOrderAsync(machine);
        });
        await ExpectAsync(0, "", "stop", "-purge", "-yes", "counters");
    }

    // The agent would repair the interface before anybody sees it.
    private async Task DeleteInterfaceAsync()
    {
        var (address, port) = await FindServiceAsync("shop-db");
        var containers = await B.RunAsync("docker ps --quiet");
        await CaptureAsync(async () =>
        {
            await B.RunAsync("mv /usr/bin/wireguard-go /root; ip link delete actors0");
            Assert.Contains("No route to host", (await B.TryRunAsync($"curl -vsS -m 5 http://{address}:{port}/{Planted}")).Output, StringComparison.Ordinal);
            await UntilSaysAsync("The tunnel of node b is down.\n  The interface actors0 is missing", NamedWithin, "doctor");
            await UntilSaysAsync("The tunnel of node b is down", NamedWithin, "why", "shop");
            await B.RunAsync("mv /root/wireguard-go /usr/bin");
            await UntilSaysAsync("All nodes (3) are ready", Patience, "doctor");
            await WaitForOrderAsync(A);
        });
        Assert.Equal(containers, await B.RunAsync("docker ps --quiet"));
    }

    private async Task DropPacketsAsync()
    {
        await Hosts.DropAsync("udp length > 1300");
        await UntilSaysAsync("Set client.mesh.mtu = 1200", NamedWithin, "doctor");
        await UntilSaysAsync("are lost, so large answers hang", NamedWithin, "why", "shop");
        await Hosts.DropAsync("udp dport 4651");
        await UntilSaysAsync("UDP port 4651 is probably blocked", NamedWithin, "doctor");
        await UntilSaysAsync("UDP port 4651 is probably blocked", NamedWithin, "why", "shop");
        await Hosts.DropAsync(null);
        await UntilSaysAsync("All nodes (3) are ready", Patience, "doctor");
    }

    private async Task JoinBehindNatAsync()
    {
        await Hosts.PutBehindNatAsync(3);
        await D.ImportBoxAsync();
        await SteadyVisitors.LoseNothingAsync(Machines.Take(3), "", Output, () =>
            ExpectAsync(0, "✓ 4 nodes ready, 12 of 12", "machine", "add", "-yes", "-package", Builds.Package, D.Destination));

        await File.WriteAllTextAsync(Laptop.PathOf("compose.yaml"), BehindNat);
        await ExpectAsync(0, "✓ files", "up", "-yes", Laptop.PathOf("compose.yaml"));
        Assert.Equal("300000", (await A.RunAsync($"curl -fsS -m 20 http://{A.Address}:8081/large | wc -c")).Trim());
        await ExpectAsync(0, "", "stop", "-purge", "-yes", "home");
    }

    // The machine keeps its tunnel, as one that was taken over would.
    private async Task RemoveNodeAsync()
    {
        var (address, port) = await FindServiceAsync("shop-web");
        var ask = $"curl -fsS -m 3 -o /dev/null http://{address}:{port}/";
        await D.RunAsync(ask);
        await D.RunAsync("systemctl stop actors");
        await UntilSaysAsync("Node d is down", Patience, "doctor");
        await D.RunAsync(ask);

        await ExpectAsync(0, "Removed", "machine", "remove", "-yes", "-gone", "d");

        await Eventually.IsSoAsync(async () => (await D.TryRunAsync(ask)).ExitCode != 0, "the tunnel is closed to the removed node");
        Assert.NotEqual(0, (await D.TryRunAsync($"curl -fsS -m 3 http://{B.Address}:{port}/")).ExitCode);
    }

    // Machine c has the only server that runs then, which is no majority.
    private async Task RebootWithoutServersAsync()
    {
        await A.RunAsync("systemctl stop actors");
        await B.RunAsync("systemctl stop actors");
        await C.ShutDownAsync();
        await C.BootAsync();

        // The database waits a minute for a server, and Adminer locks a visitor out after 30 failed logins.
        await Eventually.BecomesAsync(
            () => C.RunAsync("ps -eo args"), found => found.Contains("postgres: walwriter", StringComparison.Ordinal), "the database runs", Patience);
        await WaitForOrderAsync(A);
    }

    /// <summary>Fails if the machines send each other anything but the tunnel and the TLS of their agents.</summary>
    private async Task CaptureAsync(Func<Task> work)
    {
        var file = Laptop.PathOf("capture");
        string[] capture = ["netns", "exec", Hosts.Hub, "tcpdump", "-U", "-Z", "root", "-i", "any", "-w", file, $"ip and not host {Hosts.TestAddress}"];
        await using (var tcpdump = PbmProcess.StartProgram("ip", capture))
        {
            await Eventually.IsSoAsync(() => Task.FromResult(tcpdump.Output.Contains("listening", StringComparison.Ordinal)), "tcpdump listens");
            await work();
            await tcpdump.StopAsync();
        }

        var others = await Programs.RunAsync("sh", "-c", $"tcpdump -n -r {file} 'not tcp portrange 4646-4649 and not udp port 4651 and not icmp' 2>/dev/null");
        Assert.Equal("", others);
        Assert.NotEqual("", await Programs.RunAsync("sh", "-c", $"tcpdump -n -c 1 -r {file} udp port 4651 2>/dev/null"));
        Assert.Equal(-1, (await File.ReadAllBytesAsync(file)).AsSpan().IndexOf(Encoding.ASCII.GetBytes(Planted)));
    }
}
