using System.Text.Json.Nodes;

namespace Actors.Testing.Machines;

/// <summary>
/// A region as <c>pbm machine init</c> sets it up: three machines with the Debian package, each a server and a client. <c>pbm up</c> has deployed
/// the web service of <c>Shop</c> to machine b, and its PostgreSQL to machine c. The test itself is a fourth machine, outside the region.
/// </summary>
public class ThreeMachines
{
    private readonly TemporaryFolder _folder = new("actors-machines-");
    private TestHosts? _hosts;

    public IReadOnlyList<TestMachine> All { get; private set; } = [];

    /// <summary>The machine on which commands are typed. It runs no service.</summary>
    public TestMachine A => All[0];

    public TestMachine Web => All[1];

    public TestMachine Database => All[2];

    /// <summary>The address at which the machines see the test.</summary>
    public string OutsideAddress => _hosts!.TestAddress;

    public AlertReceiver Alerts { get; private set; } = null!;

    public Laptop Laptop { get; private set; } = null!;

    /// <summary>What <c>pbm machine init</c> printed.</summary>
    public string InitOutput { get; private set; } = "";

    /// <summary>How many connections it has opened over SSH.</summary>
    public int InitLogins { get; private set; }

    /// <summary>What the first <c>pbm up</c> printed.</summary>
    public string UpOutput { get; private set; } = "";

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(3);
        (All, Laptop) = (TestMachine.On(_hosts, _folder.Path), await Laptop.CreateAsync(_folder.At("laptop")));
        Alerts = new AlertReceiver(OutsideAddress);
        await TestMachine.StartAllAsync(All, Laptop);

        // Machine a keeps the runtime's defaults.
        const string Unit = "/etc/systemd/system/actors.service.d";
        foreach (var machine in All.Skip(1))
            await machine.RunAsync($"mkdir -p {Unit}; printf '[Service]\nEnvironment={CheapRuntime.Assignments}\n' >{Unit}/runtime.conf");

        // The agent of machine b sees 2 GiB of memory, so it has the settings and the proxy of a small machine.
        await Web.RunAsync($"echo Environment=DOTNET_GCTotalPhysicalMemory=0x80000000 >>{Unit}/runtime.conf");

        // A login on machine b prints a line. Machine c has neither Docker nor ICU yet, and admits a user with sudo.
        await Web.RunAsync("echo 'echo Welcome to b' >/root/.bashrc");
        await Database.RunAsync("systemctl stop docker.socket docker; dpkg --purge docker.io libicu72; nft flush ruleset; sysctl net.ipv4.ip_forward=0");
        await Database.RunAsync("useradd -m admin; cp -r /root/.ssh ~admin; chown -R admin ~admin; echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers.d/admin");
        InitOutput = await Laptop.RunAsync(
            "machine", "init", "-yes", "-package", Builds.Package, "-config", Laptop.SiteFile,
            A.Destination, Web.Destination, $"admin@{Database.Address}");
        InitLogins = Laptop.SshCalls.Count(call => !call.StartsWith("-G ", StringComparison.Ordinal));

        await A.RunAsync($"echo {Alerts.Url} | pbm alert set -url-file -");
        await Programs.RunAsync("bash", Programs.Script("shop"), A.PathOf("/root/shop"));
        Laptop.BuildOn(A);
        UpOutput = await Laptop.RunAsync("up", "-yes", A.PathOf("/root/shop"));
        await Visitor.QueryAsync(A, "create table orders as select 'first order' as name");
    }

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await A.RunAsync($"{Curl}{path}"))!;

    /// <summary>The HTML of the web UI's first page.</summary>
    public Task<string> ReadOverviewAsync() => A.RunAsync($"{Curl}/ui");

    public Task WaitForNodesAsync() => Eventually.Despite<ProgramFailedException>().BecomesAsync(
        () => GetAsync("/v1/nodes"),
        nodes => nodes.AsArray().Count(node => (string?)node!["Status"] == "ready" && (bool?)node["Drivers"]?["docker"]?["Healthy"] == true) == All.Count,
        "all nodes are ready and have Docker",
        TimeSpan.FromMinutes(3));

    /// <summary>Waits until a visitor reads the first order through the ingress of every machine.</summary>
    public async Task WaitForSiteAsync()
    {
        foreach (var machine in All)
        {
            await Eventually.DespiteHttpErrors.BecomesAsync(
                () => Visitor.QueryAsync(machine, "select name from orders"),
                page => page.Contains("first order", StringComparison.Ordinal),
                $"the site answers on machine {machine.Name}",
                TimeSpan.FromMinutes(3));
        }
    }

    /// <summary>The dynamic port of a service's running instance.</summary>
    public async Task<int> FindPortAsync(string service)
    {
        var allocations = await Eventually.Despite<ProgramFailedException>().BecomesAsync(
            async () => (await GetAsync("/v1/job/shop/allocations")).AsArray().Where(IsRunning).ToList(),
            running => running.Count == 1,
            $"one instance of {service} runs",
            TimeSpan.FromMinutes(2));
        var allocation = await GetAsync($"/v1/allocation/{allocations[0]!["ID"]}");
        return (int)allocation["AllocatedResources"]!["Shared"]!["Ports"]![0]!["Value"]!;

        bool IsRunning(JsonNode? allocation) => (string?)allocation!["TaskGroup"] == service && (string?)allocation["ClientStatus"] == "running";
    }

    /// <summary>The end of each agent's log, for the output of a test.</summary>
    public Task<string> ReadLogsAsync() => TestMachine.ReadLogsAsync(All);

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
}
