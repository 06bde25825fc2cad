using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Machines.Tests;

/// <summary>
/// A region as <c>team.md</c> sets it up: three machines with the Debian package, each a server and a client. <c>pbm up</c> has deployed
/// the web service of <c>Shop</c> to machine b, and its PostgreSQL to machine c. The test itself is a fourth machine, outside the region.
/// </summary>
public sealed class ThreeMachines : IAsyncLifetime
{
    private const string Configuration = """
        actors {
          data-dir  = /var/lib/actors
          bind-addr = "0.0.0.0"
          tls.auto  = true
          acl { enabled = true, token-file = /var/lib/actors/management-token }
          server { enabled = true, bootstrap-expect = 3, join = ["a:4648", "b:4648", "c:4648"] }
          client { enabled = true, cloud-metadata = "" }
        }
        """;

    private readonly TemporaryFolder _folder = new("actors-machines-");
    private TestHosts? _hosts;

    public IReadOnlyList<Machine> All { get; private set; } = [];

    /// <summary>The machine on which commands are typed. It runs no service.</summary>
    public Machine A => All[0];

    public Machine Web => All[1];

    public Machine Database => All[2];

    /// <summary>The address at which the machines see the test.</summary>
    public string OutsideAddress => _hosts!.TestAddress;

    public AlertReceiver Alerts { get; private set; } = null!;

    /// <summary>What the first <c>pbm up</c> printed.</summary>
    public string UpOutput { get; private set; } = "";

    public async Task InitializeAsync()
    {
        var package = Environment.GetEnvironmentVariable("ACTORS_DEB") ?? throw new InvalidOperationException("ACTORS_DEB names no Debian package. Run: tests/run Machines");
        var system = (await Programs.RunAsync("bash", Programs.Script("debian"))).TrimEnd().Split('\n')[^1];
        var hosts = _hosts = await TestHosts.CreateAsync(3);
        All = [.. ((string[])["a", "b", "c"]).Select((name, i) => new Machine(name, hosts.Address(i), _folder.At(name), hosts.Namespace(i)))];
        Alerts = new AlertReceiver(OutsideAddress);
        await Task.WhenAll(All.Select(machine => SetUpAsync(machine, system, package)));
        await Task.WhenAll(All.Select(machine => machine.RunAsync("systemctl enable --now actors")));
        await WaitForNodesAsync();

        await A.RunAsync($"echo {Alerts.Url} | pbm alert set -url-file -");
        await Programs.RunAsync("bash", Programs.Script("shop"), A.PathOf("/root/shop"));
        UpOutput = await A.RunAsync("cd /root/shop; pbm up -yes");
        await Visitor.QueryAsync(A, "create table orders as select 'first order' as name");
    }

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await A.RunAsync($"{Curl}{path}"))!;

    /// <summary>The HTML of the web UI's first page.</summary>
    public Task<string> ReadOverviewAsync() => A.RunAsync($"{Curl}/ui");

    public Task WaitForNodesAsync() => Eventually.BecomesAsync(
        () => GetAsync("/v1/nodes"),
        nodes => nodes.AsArray().Count(node => (string?)node!["Status"] == "ready" && (bool?)node["Drivers"]?["docker"]?["Healthy"] == true) == All.Count,
        "all nodes are ready and have Docker",
        TimeSpan.FromMinutes(3));

    /// <summary>Waits until a visitor reads the first order through the ingress of every machine.</summary>
    public async Task WaitForSiteAsync()
    {
        foreach (var machine in All)
        {
            await Eventually.BecomesAsync(
                () => Visitor.QueryAsync(machine, "select name from orders"),
                page => page.Contains("first order", StringComparison.Ordinal),
                $"the site answers on machine {machine.Name}",
                TimeSpan.FromMinutes(3));
        }
    }

    /// <summary>The end of each agent's log, for the output of a test.</summary>
    public async Task<string> ReadLogsAsync()
    {
        var logs = await Task.WhenAll(All.Where(machine => machine.IsOn).Select(machine => machine.TryRunAsync("journalctl --unit actors --lines 40 --no-pager")));
        return string.Join('\n', logs.Select(log => log.Output));
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(All.Select(machine => machine.CutPowerAsync()));
        Alerts?.Dispose();
        if (_hosts is not null)
            await _hosts.DisposeAsync();
        await Programs.RunAsync("rm", "-rf", "--one-file-system", _folder.Path);
    }

    private string Curl =>
        $"""curl -fsSL -m 20 --cacert /var/lib/actors/tls/ca.pem -H "X-Nomad-Token: $(cat /var/lib/actors/management-token)" https://{A.Address}:4646""";

    private async Task SetUpAsync(Machine machine, string system, string package)
    {
        await machine.InstallAsync(system, string.Concat(All.Select(other => $"{other.Address} {other.Name}\n")));
        File.Copy(package, machine.PathOf("/root/actors.deb"));
        await machine.BootAsync();
        await machine.RunAsync("dpkg --force-unsafe-io --install /root/actors.deb");
        await File.WriteAllTextAsync(machine.PathOf("/etc/actors/agent.hocon"), Configuration);
    }
}
