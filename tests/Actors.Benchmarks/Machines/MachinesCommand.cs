using System.Diagnostics;
using Actors.Testing.Machines;
using Actors.Testing;

namespace Actors.Benchmarks.Machines;

/// <summary>Takes <c>pbm machine</c> through what needs fresh machines, and is therefore too slow for the tests.</summary>
internal sealed class MachinesCommand(IReadOnlyList<TestMachine> machines, Laptop laptop, string package, Report report)
{
    public const string Name = "machines";

    public const string What = "Debian machines over SSH: \"setup NEW.deb\" interrupts, adds and removes; \"upgrade NEW.deb OLD.deb\" upgrades under load; "
        + "\"data NEW.deb\" drains and loses the machines of a database";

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

    private const string WebJob = """
        job "web" {
          group "web" {
            count = 3
            network {
              port "http" {}
            }
            service {
              name     = "web"
              port     = "http"
              provider = "nomad"
              meta { ingress = "http://:8080" }
            }
            task "web" {
              driver = "raw_exec"
              config {
                command = "/usr/local/bin/busybox"
                args    = ["httpd", "-f", "-p", "${NOMAD_PORT_http}", "-h", "/usr/share/base-files"]
              }
            }
          }
        }
        """;

    /// <returns>0 when all steps held, 1 when not and 2 for wrong arguments.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not (["setup" or "data", _] or ["upgrade", _, _]))
        {
            await Console.Error.WriteLineAsync($"{What}. It needs root, and what \"tests/run Machines\" installs.");
            return 2;
        }

        var (report, folder) = (new Report(Console.Out), Directory.CreateTempSubdirectory("actors-machines-").FullName);
        await using var hosts = await TestHosts.CreateAsync(arguments[0] == "setup" ? 4 : 3);
        var (machines, laptop) = (TestMachine.On(hosts, folder), await Laptop.CreateAsync(Path.Combine(folder, "laptop")));
        try
        {
            await TestMachine.StartAllAsync(machines, laptop);
            var trial = new MachinesCommand(machines, laptop, Path.GetFullPath(arguments[1]), report);
            await (arguments switch
            {
                ["data", var package] => new DataTrial(machines, laptop, Path.GetFullPath(package), report).RunAsync(hosts.TestAddress),
                [_, _, var released] => trial.UpgradeAsync(released),
                _ => trial.SetUpAsync(),
            });
            return report.Missed.Count == 0 ? 0 : 1;
        }
        catch (Exception e) when (e is InvalidOperationException or TimeoutException)
        {
            Console.WriteLine($"{e.Message}\n{await TestMachine.ReadLogsAsync(machines)}");
            return 1;
        }
        finally
        {
            await Task.WhenAll(machines.Select(machine => machine.CutPowerAsync()));
            await Programs.RunAsync("rm", "-rf", "--one-file-system", folder);
        }
    }

    private async Task SetUpAsync()
    {
        var (a, b, c, d) = (machines[0], machines[1], machines[2], machines[3]);
        string[] init = ["machine", "init", "-yes", "-package", package, "-config", laptop.SiteFile, a.Destination, b.Destination];
        report.Title("A changed host key, and a firewall");
        await File.WriteAllTextAsync(laptop.KnownHostsFile, $"{b.Address} {laptop.PublicKey}");
        await ExpectAsync(1, "Host key verification failed", init);
        File.Delete(laptop.KnownHostsFile);
        await a.RunAsync("ufw allow 22/tcp; ufw --force enable");
        await ExpectAsync(1, $"ufw allow from {b.Address}", init);
        await a.RunAsync("ufw disable; test ! -e /etc/actors");

        report.Title("Two machines, with pbm killed after each step");
        await InterruptAsync(init, "install_dependencies", "install_package .*", "start", "create_token .*", "use_token .*", "wait_ready", "pbm acl .*", "cat /var.*");
        await ExpectAsync(0, "✓ 2 nodes ready, 2 of 2", init);
        var before = await ReadStateAsync();
        await ExpectAsync(0, "✓ 2 nodes ready, 2 of 2", init);
        report.AtMost("machines that a second run changed", before.Except(await ReadStateAsync()).Count(), "", 0);
        await RunWebAsync();
        await File.WriteAllTextAsync(laptop.PathOf("servers.hocon"), "actors.server.backups.target = /var/backups/actors");
        await ExpectAsync(0, "✓ b runs", "machine", "upgrade", "-yes", "-server-config", laptop.PathOf("servers.hocon"));
        await ExpectAsync(0, "/var/backups/actors", "operator", "snapshot", "list");

        report.Title("From one server to three, and a fourth machine");
        string[] add = ["machine", "add", "-yes", "-package", package];
        await InterruptAsync([.. add, c.Destination], "prepare_replication", "use_token .*");
        await ExpectAsync(0, "✓ 3 nodes ready, 6 of 6", [.. add, c.Destination]);
        File.Copy(package, d.PathOf("/root/actors.deb"));
        await File.WriteAllTextAsync(d.PathOf("/root/join"), await laptop.RunAsync("machine", "script", "file:///root/actors.deb"));
        await d.RunAsync("sh /root/join");
        await ExpectAsync(0, "✓ 4 nodes ready, 12 of 12", [.. add, d.Destination]);

        report.Title("A server is removed, and another one is lost");
        await ExpectAsync(0, "d becomes a server", "machine", "remove", "-yes", "a");
        await b.CutPowerAsync();
        await Eventually.BecomesAsync(() => laptop.RunAsync("node", "status"), text => text.Split(" ready").Length == 3, "two nodes are ready");
        await ExpectAsync(0, "Two servers remain", "machine", "remove", "-yes", "-gone", "b");
        await ExpectAsync(1, "no majority", "machine", "remove", "-yes", "c");
        await ExpectAsync(0, "✓ 3 nodes ready, 6 of 6", [.. add, a.Destination]);
        await a.RunAsync($"curl -fsS --retry 20 --retry-all-errors --retry-delay 2 http://{a.Address}:8080/motd");
    }

    private async Task UpgradeAsync(string released)
    {
        report.Title("A region of the release, set up by hand, is upgraded under load");
        await StartByHandAsync(released);
        await RunWebAsync();
        await Programs.RunAsync("bash", Programs.Script("broken-package"), laptop.PathOf("broken.deb"));
        string[] upgrade = ["machine", "upgrade", "-yes", .. machines.Select(machine => machine.Destination), "-package"];
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(20));
        var visits = Task.WhenAll((await Task.WhenAll(machines.Select(WaitForPageAsync))).Select(page => VisitAsync(page, stop.Token)));
        try
        {
            var before = await ReadStateAsync();
            await ExpectAsync(1, "does not start", [.. upgrade, laptop.PathOf("broken.deb")]);
            report.AtMost("machines that a broken package changed", before.Except(await ReadStateAsync()).Count(), "", 0);
            await ExpectAsync(0, "✓ c runs", [.. upgrade, package]);
            await ExpectAsync(0, "All nodes (3) are ready", "doctor");
        }
        finally
        {
            await stop.CancelAsync();
        }

        report.AtLeast("answered requests", (await visits).Sum(count => count.Answered), "", 100);
        report.AtMost("failed requests", (await visits).Sum(count => count.Failed), "", 0);
    }

    private async Task StartByHandAsync(string released)
    {
        foreach (var machine in machines)
        {
            File.Copy(released, machine.PathOf("/root/actors.deb"));
            await machine.RunAsync("dpkg --install /root/actors.deb");
            await File.WriteAllTextAsync(machine.PathOf("/etc/actors/agent.hocon"), ManualConfiguration);
            await machine.RunAsync("systemctl enable --now actors");
        }

        await Eventually.BecomesAsync(() => machines[0].RunAsync("pbm node status"), text => text.Split(" ready").Length == 4, "three nodes are ready");
        var (servers, data) = (string.Join(',', machines.Select(machine => $"https://{machine.Address}:4646")), machines[0].PathOf("/var/lib/actors"));
        var token = await File.ReadAllTextAsync($"{data}/management-token");
        await laptop.RunAsync("context", "add", "prod", "-address", servers, "-ca-cert", $"{data}/tls/ca.pem", "-token", token);
    }

    private async Task RunWebAsync()
    {
        foreach (var machine in machines)
            File.Copy("/bin/busybox", machine.PathOf("/usr/local/bin/busybox"));
        await File.WriteAllTextAsync(laptop.PathOf("web.nomad.hcl"), WebJob);
        await laptop.RunAsync("run", laptop.PathOf("web.nomad.hcl"));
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
                    report.Note($"{page}: {e.GetBaseException().Message}");
            }
        }

        return (answered, failed);
    }

    private async Task InterruptAsync(string[] command, params string[] steps)
    {
        const int Killed = 137;
        foreach (var step in steps)
        {
            await File.WriteAllTextAsync(laptop.PathOf("interrupt"), step);
            await ExpectAsync(Killed, "Plan", command);
        }

        File.Delete(laptop.PathOf("interrupt"));
    }

    private async Task ExpectAsync(int expectedCode, string expectedText, params string[] command)
    {
        var watch = Stopwatch.StartNew();
        var (exitCode, output) = await laptop.TryRunAsync(command);
        report.Note($"{watch.Elapsed.TotalSeconds,4:0} s  pbm {string.Join(' ', command.Take(2))} ended with {exitCode}: {output.TrimEnd().Split('\n')[^1].Trim()}");
        if (exitCode != expectedCode || !output.Contains(expectedText, StringComparison.Ordinal))
            throw new InvalidOperationException($"Expected exit code {expectedCode} and \"{expectedText}\":\n{output}");
    }

    private Task<string[]> ReadStateAsync() => Task.WhenAll(machines.Select(machine =>
        machine.RunAsync("uname -n; systemctl show -p MainPID actors; stat -c '%n %z' /etc/actors/* /etc/default/actors /usr/bin/pbm 2>/dev/null || true")));
}
