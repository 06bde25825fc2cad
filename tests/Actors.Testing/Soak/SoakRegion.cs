using System.Globalization;
using Actors.Testing.Torture;

namespace Actors.Testing.Soak;

/// <summary>The region under test: PostgreSQL, three servers, three clients and two processes that simulate many more, each on a host of its own.</summary>
internal sealed class SoakRegion : IAsyncDisposable
{
    private const int Servers3 = 3;
    private const int Clients3 = 3;
    private const int Fleets2 = 2;

    // A simulator collects its garbage after each 128 MB, and gives nothing back when idle. Its memory would only show how long ago it was started.
    private static readonly Dictionary<string, string> FleetEnvironment = new() { ["DOTNET_GCgen0size"] = "0x400000" };

    private readonly string _id;
    private readonly string _folder;
    private readonly SoakNetwork _network;
    private readonly Dictionary<string, string> _environment = [];
    private PostgresServer? _postgres;

    /// <param name="id">Unique name of the run, which starts the names of everything that it creates on the machine.</param>
    /// <param name="folder">Folder for data.</param>
    /// <param name="logs">Folder for logs.</param>
    /// <param name="simulated">Number of simulated clients.</param>
    public SoakRegion(string id, string folder, string logs, int simulated)
    {
        (_id, _folder, _network) = (id, folder, new SoakNetwork(id));
        Servers = [.. Names("server", Servers3).Select(name => new SoakAgent(name, _network, logs, ServerArguments(name)))];
        Clients = [.. Names("client", Clients3).Select(name => new SoakAgent(name, _network, logs, ClientArguments(name)))];
        Fleets = [.. Names("fleet", Fleets2).Select(name => new SoakAgent(name, _network, logs, FleetArguments(name, simulated / Fleets2)))];
    }

    public IReadOnlyList<SoakAgent> Servers { get; }

    public IReadOnlyList<SoakAgent> Clients { get; }

    /// <summary>Processes that simulate clients.</summary>
    public IReadOnlyList<SoakAgent> Fleets { get; }

    public IEnumerable<SoakAgent> Agents => [.. Servers, .. Clients, .. Fleets];

    public SoakNetwork Network => _network;

    /// <summary>The HTTP API of each server.</summary>
    public IReadOnlyList<AgentApi> Apis { get; private set; } = [];

    public async Task StartAsync()
    {
        await _network.CreateAsync([.. Names("server", Servers3), .. Names("client", Clients3), .. Names("fleet", Fleets2)]);
        _postgres = await PostgresServer.StartAsync(_folder, _network.HubPath, SoakNetwork.HubAddress);
        _environment["ACTORS_POSTGRESQL"] = await _postgres.CreateDatabaseAsync("region");
        Apis = [.. Servers.Select(server => new AgentApi($"{_network.Address(server.Name)}:4646", _network.CreateHttpHandler(), TimeSpan.FromSeconds(20)))];
        foreach (var client in Clients) await File.WriteAllTextAsync(ClientConfig(client.Name), ClientSettings(client.Name));
        foreach (var agent in Agents) Start(agent);
    }

    public void Start(SoakAgent agent) => agent.Start(Fleets.Contains(agent) ? FleetEnvironment : _environment);

    /// <summary>Runs <c>pbm</c> as an operator does, against the first server.</summary>
    public Task<(int ExitCode, string Output)> RunCommandAsync(string arguments) =>
        Shell.RunAsync($"nsenter --net={_network.HubPath} dotnet exec {PbmProcess.Program} {arguments} -address http://{Apis[0].Address}");

    /// <summary>Data folder of a client.</summary>
    public string DataOf(string client) => Path.Combine(_folder, client);

    public async ValueTask DisposeAsync()
    {
        foreach (var api in Apis) api.Dispose();
        foreach (var agent in Agents) await agent.DisposeAsync();
        if (_postgres is not null) await _postgres.DisposeAsync();
        await _network.DisposeAsync();
        await Shell.RunAsync($"rm -rf {string.Join(' ', Clients.Select(client => $"/var/lib/cni/networks/{BridgeOf(client.Name)}"))}");
    }

    private static IEnumerable<string> Names(string kind, int count) => Enumerable.Range(1, count).Select(i => string.Create(CultureInfo.InvariantCulture, $"{kind}-{i}"));

    private static string Hocon(string name) => Path.Combine(AppContext.BaseDirectory, "hocon", name);

    private static string Addresses(int port) => string.Join(',', Enumerable.Range(0, Servers3).Select(i => string.Create(CultureInfo.InvariantCulture, $"{SoakNetwork.AddressAt(i)}:{port}")));

    private string[] ServerArguments(string name) =>
        ["agent", "-config", Hocon("server.hocon"), "-config", Hocon("postgresql.hocon"), "-node-name", name, "-data-dir", Path.Combine(_folder, name), "-join", Addresses(4648)];

    private string[] ClientArguments(string name) =>
        ["agent", "-config", Hocon("client.hocon"), "-config", ClientConfig(name), "-node-name", name, "-data-dir", DataOf(name), "-servers", Addresses(4647)];

    private static string[] FleetArguments(string name, int count) =>
    [
        "bench", "clients", "-servers", Addresses(4647), "-name-prefix", name, "-count", $"{count}", "-connect-rate", "100", "-racks", $"{SoakJobs.Racks}",
        "-cpu", "4000", "-memory", "4096", "-start-jitter", "1s", "-interval", "5s", "-json",
    ];

    private string ClientConfig(string name) => Path.Combine(_folder, $"{name}.hocon");

    // Names of bridges are shared by the machine, because CNI keeps its leases by them, and have at most 15 characters.
    private string BridgeOf(string client) => $"{_id}{client[^1]}";

    private string ClientSettings(string name) => $$"""
        actors.client {
          network-interface = eth0
          cpu-total-compute = 4000
          memory-total-mb = 4096
          bridge { name = {{BridgeOf(name)}}, subnet = "172.31.192.0/22" }
          gc { interval = 5s, leftover-interval = 10s, max-allocs = 20 }
        }
        """;
}
