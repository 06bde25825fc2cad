using Actors.Testing;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Machines;

/// <summary>The environment <c>staging</c> runs beside the shop, with its application on b and its database on c.</summary>
public sealed class ConfinementTests(ITestOutputHelper output) : MeshCase(3, output)
{
    private const string ComposeFile = """
        name: trial
        services:
          app:
            image: box:1
            command: [sleep, "99999"]
            stop_signal: SIGKILL
            deploy: { placement: { constraints: [node.hostname == b] } }
          store:
            image: box:1
            command: [sh, -c, "echo own rows > /tmp/index.html; httpd -p 81 -h /tmp; exec httpd -f -p 80 -h /tmp"]
            expose: ["80"]
            stop_signal: SIGKILL
            deploy: { placement: { constraints: [node.hostname == c] } }
        """;

    // A container on Docker's own bridge, with a port on the localhost of every group.
    private const string ToolsJob = """
        job "tools" {
          constraint {
            attribute = "${node.unique.name}"
            value     = "b"
          }
          group "tools" {
            update { min_healthy_time = "1s" }
            network {
              port "http" { to = 80 }
            }
            service {
              name     = "tools"
              port     = "http"
              provider = "nomad"
              meta { ingress_port = "7001" }
            }
            task "tools" {
              driver      = "docker"
              kill_signal = "SIGKILL"
              config {
                image = "box:1"
                args  = ["httpd", "-f", "-p", "80"]
                ports = ["http"]
              }
            }
          }
        }
        """;

    [Fact]
    public async Task A_confined_task_reaches_its_own_services_and_public_addresses_and_nothing_of_other_namespaces()
    {
        await SetUpShopAsync();
        await ImportBoxAsync();
        await File.WriteAllTextAsync(Laptop.PathOf("tools.nomad.hcl"), ToolsJob);
        await Laptop.RunAsync("run", Laptop.PathOf("tools.nomad.hcl"));
        await Laptop.RunAsync("namespace", "apply", "staging");
        await DeployAsync("");
        var foreign = await ListForeignAsync();
        Assert.Equal(foreign, await FindOpenAsync(foreign));

        Assert.Contains("Namespace staging becomes confined", await DeployAsync("confined = true"), StringComparison.Ordinal);
        await AssertConfinedAsync(foreign);
        await UntilSaysAsync("The confinement of namespace staging refused connections of trial/app", Patience, "why", "-namespace", "staging", "trial");
        await ExpectAsync(0, "refused connections of trial/app", "doctor");

        await B.RunAsync("nft flush ruleset");
        Assert.Empty(await FindOpenAsync(foreign));
        await B.RunAsync("systemctl restart docker; systemctl restart actors");
        foreach (var machine in Machines)
            await machine.RunAsync("ufw allow 22,8080,4646:4649/tcp; ufw allow 4651/udp; ufw --force enable");
        await WaitForOrderAsync(A);
        await AssertConfinedAsync(await ListForeignAsync());
        Assert.Contains("not permitted", (await InAppAsync("arping -c 1 -I eth0 172.26.64.1")).Output, StringComparison.Ordinal);

        await FormClusterAsync();
        await Laptop.RunAsync("namespace", "apply", "-confined=false", "staging");
        foreign = await ListForeignAsync();
        await Eventually.BecomesAsync(() => FindOpenAsync(foreign), open => open.Count == foreign.Count, "the confinement has ended", Patience);
    }

    private async Task FormClusterAsync()
    {
        var sample = Path.Combine(Builds.FindCheckout(), "samples", "akka-cluster");
        await ExpectAsync(0, "✓ counters", "up", "-yes", "-namespace", "staging", "-driver", "exec", sample);
        Assert.DoesNotContain("confinement", await Laptop.RunAsync("why", "-namespace", "staging", "counters"), StringComparison.Ordinal);
    }

    private async Task<string> DeployAsync(string setting)
    {
        var folder = Directory.CreateDirectory(Laptop.PathOf("trial")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "compose.yaml"), ComposeFile);
        await File.WriteAllTextAsync(Path.Combine(folder, "deploy.hcl"), $"environment \"staging\" {{\n  namespace = \"staging\"\n  {setting}\n}}\n");
        return await ExpectAsync(0, "✓ app", "up", "-yes", "-env", "staging", folder);
    }

    private async Task AssertConfinedAsync(List<string> foreign)
    {
        // A static BusyBox cannot look names up.
        const string Own = "store=$(grep -m 1 -w store /etc/hosts | grep -o '^[0-9.]*'); timeout 10 wget -q -O - http://$store/ http://$store:81/";
        await Eventually.BecomesAsync(() => InAppAsync(Own), found => found.Output == "own rows\nown rows\n", "it reaches its own service", Patience);
        await Eventually.BecomesAsync(() => FindOpenAsync(foreign), open => open.Count == 0, "it reaches no other namespace");
        List<string> open = [$"{A.Address} 8080", $"{B.Address} 8080"];
        Assert.Equal(open, await FindOpenAsync(open));

        var bridge = (await B.RunAsync("ip -6 -o address show dev nomad scope link | grep -o 'fe80[^/]*'")).Trim();
        Assert.Empty(await FindOpenAsync([$"{bridge}%eth0 22"]));
    }

    /// <summary>A port of another node, one of its own node, a stable port, and a neighbour on the bridge.</summary>
    private async Task<List<string>> ListForeignAsync()
    {
        var (database, tools) = (await FindServiceAsync("shop-db"), await FindServiceAsync("tools"));
        var neighbour = (await Laptop.RunAsync("exec", "shop", "web", "sh", "-c", "ip -o -4 address show eth0 | grep -o '172[0-9.]*'")).Split('\n')[0];
        return [$"{database.Address} {database.Port}", $"{tools.Address} {tools.Port}", "127.0.0.1 7001", $"{neighbour} 8080"];
    }

    private async Task<List<string>> FindOpenAsync(List<string> destinations)
    {
        var tries = destinations.Select(destination => $"nc -w 3 {destination} -e true 2>/dev/null && echo '{destination}'");
        var (exitCode, open) = await InAppAsync($"{string.Join("; ", tries)}; true");
        Assert.True(exitCode == 0, open);
        return [.. open.Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }

    private Task<(int ExitCode, string Output)> InAppAsync(string script) =>
        Laptop.TryRunAsync("exec", "-i=false", "-namespace", "staging", "trial", "app", "sh", "-c", script);
}
