using System.Security.Cryptography;
using Actors.Testing.Tiers;

namespace Actors.Testing;

/// <summary>Three servers and two clients, each a process of its own: on one PostgreSQL, set up from the files in <c>hocon/</c>, or without a database, as README says.</summary>
public sealed class ThreeServers
{
    private readonly TemporaryFolder _folder = new("actors-cluster-");
    private readonly int[] _http = FreePorts.Take(18);
    private readonly PbmProcess?[] _servers = new PbmProcess?[3];
    private readonly PbmProcess?[] _clients = new PbmProcess?[2];
    private readonly OwnClock?[] _clocks = new OwnClock?[3];
    private PostgresServer? _postgres;
    private TestHosts? _hosts;
    private string _database = "";

    /// <summary>Each server runs on a host of its own (<see cref="TestHosts"/>), so that the network between them can be cut.</summary>
    public bool OnHosts { get; init; }

    /// <summary>The servers replicate their log among themselves.</summary>
    public bool WithoutDatabase { get; init; }

    /// <summary>How a server's <c>pbm</c> is started, by the server's number.</summary>
    public Func<int, string[]> Pbm { get; init; } = _ => ["dotnet", "exec", PbmProcess.Program];

    /// <summary>The size of each server's disk in MiB, so that it can be filled and slowed down; 0: it is the machine's.</summary>
    public int DiskMegabytes { get; init; }

    /// <summary>Each server has a clock of its own, so that it can be wrong.</summary>
    public bool OwnClocks { get; init; }

    /// <summary>Access control is enabled, and <see cref="Servers"/> send a management token.</summary>
    public bool WithTokens { get; init; }

    /// <summary>The secret of the management token, or null without access control.</summary>
    public string? Token { get; private set; }

    /// <summary>How many clients there are, at most 2.</summary>
    public int Clients { get; init; } = 2;

    /// <summary>The HTTP API of each server.</summary>
    public AgentApi[] Servers { get; private set; } = [];

    /// <summary>The Akka port of each server, <c>host:port</c>.</summary>
    public IReadOnlyList<string> ClusterAddresses => [.. Enumerable.Range(0, 3).Select(i => $"{Host(i)}:{Port(i, 2)}")];

    /// <summary>What every process wrote, for a failure's message: the servers last, and without the lines that sharding repeats while it looks for its coordinator.</summary>
    public string Output => string.Join("\n", _clients.Select((p, i) => $"===== client {i}\n{p?.Output}")
        .Concat(_servers.Select((p, i) => $"===== server {i}{DescribeExit(p)}\n{string.Join('\n', (p?.Output ?? "").Split('\n').Where(Tells))}")));

    /// <summary>Starts everything, and waits until it is ready.</summary>
    public async Task InitializeAsync()
    {
        if (OnHosts)
            _hosts = await TestHosts.CreateAsync(3);
        if (!WithoutDatabase)
        {
            _postgres = await PostgresServer.StartAsync();
            _database = await _postgres.CreateDatabaseAsync("region");
            if (OnHosts)
                _database = _postgres.SocketConnectionString("region");
        }

        Servers = [.. Enumerable.Range(0, 3).Select(i => new AgentApi($"{Host(i)}:{Port(i, 0)}"))];
        if (WithTokens)
            await File.WriteAllTextAsync(AccessFile, "actors.acl.enabled = true");

        // Without TLS, servers do not share the key that encrypts variables.
        var masterKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        for (var i = 0; i < 3; i++)
        {
            await File.WriteAllTextAsync($"{DataOf(i)}.master-key", masterKey);
            if (DiskMegabytes > 0)
                await CreateDiskAsync(i);
            StartServer(i);
        }

        for (var i = 0; i < Clients; i++)
            StartClient(i);

        try
        {
            if (WithTokens)
                await BootstrapAsync();
            foreach (var server in Servers)
                await server.ReadyAsync(nodes: Clients, within: TimeSpan.FromMinutes(4));

            await WaitForMembersAsync();
        }
        catch (TimeoutException e)
        {
            // xunit does not dispose what could not be initialized.
            var output = Output;
            await DisposeAsync();
            throw new InvalidOperationException($"the cluster did not form: {e.Message}\n{output}", e);
        }
    }

    /// <summary>Waits until the region can lose any server. It has a leader before all servers know each other and vote.</summary>
    public async Task WaitForMembersAsync()
    {
        foreach (var server in Servers)
            await Eventually.DespiteHttpErrors.IsSoAsync(() => HasAllMembersAsync(server), $"{server.Address} knows three members", TimeSpan.FromMinutes(4));
    }

    /// <summary>Which server leads, by number. Waits while there is no leader.</summary>
    public Task<int> LeaderAsync(int askedOf) => Eventually.DespiteHttpErrors.BecomesAsync(
        () => ReadLeaderAsync(askedOf), leader => leader >= 0, $"server {askedOf} knows a leader");

    private async Task BootstrapAsync()
    {
        Token = await Servers[0].BootstrapAsync(TimeSpan.FromMinutes(4));
        foreach (var server in Servers.Skip(1))
            server.Http.DefaultRequestHeaders.Add("X-Nomad-Token", Token);
    }

    private async Task<bool> HasAllMembersAsync(AgentApi server)
    {
        var members = (await server.GetAsync("/v1/agent/members"))["Members"]!.AsArray();
        if (members.Count(member => (string?)member!["Status"] == "alive") != 3)
            return false;

        return !WithoutDatabase || (await server.GetAsync("/v1/operator/autopilot/health"))["Servers"]!.AsArray().Count(s => (bool)s!["Voter"]!) == 3;
    }

    /// <returns>-1 if the server knows no leader.</returns>
    private async Task<int> ReadLeaderAsync(int askedOf)
    {
        var address = (await Servers[askedOf].GetAsync("/v1/status/leader")).GetValue<string>();
        var members = (await Servers[askedOf].GetAsync("/v1/agent/members"))["Members"]!.AsArray();
        var leader = members.FirstOrDefault(m => address == $"{(string)m!["Addr"]!}:{(string)m["Tags"]!["port"]!}");
        if (leader is null)
            return -1;
        return int.Parse(((string)leader["Name"]!).Split('.')[0]["server-".Length..], System.Globalization.CultureInfo.InvariantCulture);
    }

    /// <summary>The network between the servers, if each is on a host of its own.</summary>
    public TestHosts Hosts => _hosts ?? throw new InvalidOperationException("the servers share one network");

    /// <summary>The connection string of the servers' PostgreSQL database.</summary>
    public string Database => _database;

    /// <summary>The process of a server, running or not.</summary>
    public PbmProcess Process(int i) => _servers[i]!;

    /// <summary>Starts (or starts again) a server.</summary>
    public void StartServer(int i)
    {
        var pbm = Pbm(i);
        (string Program, string[] Arguments) command = (pbm[0],
        [
            .. pbm[1..],
            .. WithoutDatabase ? ["agent", "-server"] : (string[])["agent", "-config", Hocon("server.hocon"), "-config", Hocon("postgresql.hocon")],
            .. WithTokens ? ["-config", AccessFile] : Array.Empty<string>(),
            "-node-name", $"server-{i}", "-data-dir", DataOf(i), "-bind", Host(i),
            "-http-port", $"{Port(i, 0)}", "-rpc-port", $"{Port(i, 1)}", "-cluster-port", $"{Port(i, 2)}", "-raft-port", $"{RaftPortOf(i)}",
            "-bootstrap-expect", "3", "-join", string.Join(',', ClusterAddresses),
        ]);
        if (_hosts is not null)
            command = _hosts.On(i, command.Program, command.Arguments);
        var environment = new Dictionary<string, string> { ["ACTORS_POSTGRESQL"] = _database };
        if (OwnClocks)
            (_clocks[i] ??= new OwnClock(_folder.At($"clock-{i}"))).AddTo(environment);
        _servers[i] = PbmProcess.StartProgram(command.Program, command.Arguments, environment);
    }

    /// <summary>The ports of the servers for clients, <c>host:port</c> with commas.</summary>
    public string RpcAddresses => string.Join(',', Enumerable.Range(0, 3).Select(i => $"{Host(i)}:{Port(i, 1)}"));

    public int RaftPortOf(int i) => _http[15 + i];

    /// <summary>The data folder of a server.</summary>
    public string DataOf(int i) => _folder.At($"server-{i}");

    public void SetClock(int i, TimeSpan offset) => _clocks[i]!.Set(offset);

    /// <summary>Nothing is written to a server's disk until <see cref="ThawDiskAsync"/>: whoever writes waits.</summary>
    public Task FreezeDiskAsync(int i) => RunAsync("fsfreeze", "--freeze", DataOf(i));

    /// <summary>No byte fits on a server's disk until <see cref="EmptyDisk"/>.</summary>
    public async Task FillDiskAsync(int i)
    {
        await using var filler = new FileStream(Filler(i), FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        var block = new byte[1 << 16];
        try
        {
            while (true)
                filler.Write(block);
        }
        catch (IOException)
        {
            // Full, as it should be.
        }
    }

    public void EmptyDisk(int i) => File.Delete(Filler(i));

    public Task ThawDiskAsync(int i) => RunAsync("fsfreeze", "--unfreeze", DataOf(i));

    /// <summary>As <c>kill -9</c>.</summary>
    public Task KillServerAsync(int i) => _servers[i]!.KillHardAsync();

    /// <summary>As a service manager stops it.</summary>
    public Task<int> StopServerAsync(int i) => _servers[i]!.StopAsync();

    /// <summary>Stops everything, and removes what it left.</summary>
    public async Task DisposeAsync()
    {
        foreach (var api in Servers)
            api.Dispose();
        // Clients first, gracefully: a task outlives its agent's sudden end, and must not outlive the test.
        foreach (var client in _clients)
        {
            if (client is { Running: true })
                await client.StopAsync();
            if (client is not null)
                await client.DisposeAsync();
        }

        foreach (var server in _servers)
        {
            if (server is not null)
                await server.DisposeAsync();
        }

        foreach (var clock in _clocks)
            clock?.Dispose();
        for (var i = 0; i < 3 && DiskMegabytes > 0; i++)
            await RunAsync("umount", "-l", DataOf(i));
        if (_hosts is not null)
            await _hosts.DisposeAsync();
        if (_postgres is not null)
            await _postgres.DisposeAsync();
        _folder.Dispose();
    }

    private async Task CreateDiskAsync(int i)
    {
        Tier.Require(Need.Root);
        var image = _folder.At($"disk-{i}");
        await using (var file = File.Create(image))
            file.SetLength((long)DiskMegabytes << 20);
        await RunAsync("mkfs.ext4", "-q", "-F", "-m", "0", image);
        await RunAsync("mount", "-o", "loop", image, Directory.CreateDirectory(DataOf(i)).FullName);
    }

    private void StartClient(int i) => _clients[i] = PbmProcess.Start(
        "agent", "-config", Hocon("client.hocon"), "-node-name", $"client-{i}", "-data-dir", _folder.At($"client-{i}"), "-bind", "127.0.0.1",
        "-http-port", $"{Port(3 + i, 0)}", "-servers", RpcAddresses);

    private static async Task RunAsync(string program, params string[] arguments)
    {
        using var process = System.Diagnostics.Process.Start(program, arguments);
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} {string.Join(' ', arguments)} ended with {process.ExitCode}");
    }

    private static string DescribeExit(PbmProcess? server) => server?.ExitCode is { } code ? $" (ended with {code})" : "";

    private static bool Tells(string line) =>
        !line.Contains("Trying to register to coordinator", StringComparison.Ordinal) && !line.Contains("Requested shard homes", StringComparison.Ordinal)
        && !line.Contains("AssociationError", StringComparison.Ordinal) && !line.Contains("Tried to associate with unreachable", StringComparison.Ordinal);

    private string AccessFile => _folder.At("acl.hocon");

    private string Filler(int i) => Path.Combine(DataOf(i), "filler");

    private string Host(int server) => _hosts?.Address(server) ?? "127.0.0.1";

    private int Port(int agent, int purpose) => _http[agent * 3 + purpose];

    private static string Hocon(string name) => Path.Combine(AppContext.BaseDirectory, "hocon", name);
}
