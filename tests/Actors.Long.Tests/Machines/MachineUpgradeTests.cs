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
          client { enabled = true, cloud-metadata = "" }
        }
        """;

    [Fact]
    public async Task A_released_region_that_was_set_up_by_hand_refuses_a_broken_package_and_is_upgraded_without_a_failed_request()
    {
        await StartByHandAsync();
        await RunWebAsync();
        await Programs.RunAsync("bash", Programs.Script("broken-package"), Laptop.PathOf("broken.deb"));
        string[] upgrade = ["machine", "upgrade", "-yes", .. Machines.Select(machine => machine.Destination), "-package"];
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        var visits = Task.WhenAll((await Task.WhenAll(Machines.Select(WaitForPageAsync))).Select(page => VisitAsync(page, stop.Token)));
        try
        {
            var before = await ReadStateAsync();
            await ExpectAsync(1, "does not start", [.. upgrade, Laptop.PathOf("broken.deb")]);
            Assert.Equal(before, await ReadStateAsync());
            await ExpectAsync(0, "✓ c runs", [.. upgrade, Builds.Package]);
            await ExpectAsync(0, "All nodes (3) are ready", "doctor");
        }
        finally
        {
            await stop.CancelAsync();
            await visits;
        }

        var answered = (await visits).Sum(count => count.Answered);
        var failed = (await visits).Sum(count => count.Failed);
        Output.WriteLine($"{answered} requests were answered");
        Assert.True(answered >= 100 && failed == 0, $"{answered} requests were answered, and {failed} failed.");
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

    private static async Task<Uri> WaitForPageAsync(TestMachine machine)
    {
        await Eventually.IsSoAsync(() => TcpPorts.CanConnectAsync(machine.Address, 8080), $"the ingress of {machine.Name} listens");
        return new Uri($"http://{machine.Address}:8080/motd");
    }

    private async Task<(int Answered, int Failed)> VisitAsync(Uri page, CancellationToken stop)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };
        var (answered, failed) = (0, 0);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), CancellationToken.None);
                await http.GetStringAsync(page, CancellationToken.None);
                answered++;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                if (failed++ == 0)
                    Output.WriteLine($"{page}: {e.GetBaseException().Message}");
            }
        }

        return (answered, failed);
    }
}
