using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Actors.Testing.Tiers;

namespace Actors.Testing.Volumes;

/// <summary>
/// The agents n0, n1 and n2 as processes, each with a directory for backups. Either n0 is the only server and runs no tasks, with TLS and tokens, or all
/// three are servers and clients. Needs root.
/// </summary>
/// <param name="settings">More configuration for every agent.</param>
/// <param name="parent">Where its files are; null: with the other temporary files.</param>
public sealed class VolumeRegion(bool isReplicated, Action<string> tell, string settings = "", string? parent = null) : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>A server that restarts does not answer, and one with older state does not list every node and volume yet.</summary>
    public static readonly Wait DespiteRestarts = Eventually.DespiteHttpErrors.Or<KeyNotFoundException>();

    private const int PortsPerAgent = 6;

    private readonly TemporaryFolder _folder = new("actors-volumes-", parent);
    private readonly PbmProcess?[] _agents = new PbmProcess?[3];
    private readonly int _firstPort = FreePorts.TakeRow(3 * PortsPerAgent);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(30) };

    /// <summary>The server that gets commands.</summary>
    public int Entry { get; set; }

    public string Logs => string.Join('\n', _agents.Select((agent, i) => $"--- n{i}\n{string.Join('\n', agent?.Output.Split('\n').TakeLast(40) ?? [])}"));

    private string Address => $"http://127.0.0.1:{Port(Entry, 0)}";

    private string Token => File.Exists(At("n0", "token")) ? File.ReadAllText(At("n0", "token")).Trim() : "";

    public PbmProcess Agent(int number) => _agents[number]!;

    public string At(params string[] names) => _folder.At(names);

    /// <summary>The port that tasks of a node find in <c>meta.port</c>.</summary>
    public int TaskPort(int number) => Port(number, 5);

    /// <summary>Starts all agents, on what their disks have.</summary>
    public async Task StartAsync()
    {
        Tier.Require(Need.Root);
        await ShellAsync($"chmod 755 {_folder.Path}");
        if (!File.Exists(At("key"))) await File.WriteAllTextAsync(At("key"), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        Start(0);
        string[] joining = [];
        if (!isReplicated)
        {
            await Eventually.DespiteHttpErrors.BecomesAsync(() => GetAsync("/v1/nodes"), _ => true, "the server answers", Patience);
            joining = ["-join-token", (await PbmAsync("node token -uses 2")).Split('\n').First(line => line.Length > 100 && !line.Contains(' '))];
        }

        Start(1, joining);
        Start(2, joining);
        await WaitForNodesAsync();
    }

    public void Start(int number, params string[] arguments)
    {
        var (name, isServer) = ($"n{number}", isReplicated || number == 0);
        var peers = isReplicated ? $"bootstrap-expect = 3, join = [{Addresses(2)}]," : "";
        var server = $$"""
            keyring.master-key-file = "{{At("key")}}"
            server { enabled = true, {{peers}} backups.target = "{{At($"backups-{name}")}}" }
            {{(isReplicated ? "" : $"acl {{ enabled = true, token-file = \"{At(name, "token")}\" }}")}}
            """;
        File.WriteAllText(At($"{name}.hocon"), $$"""
            actors {
              data-dir = "{{At(name)}}", bind-addr = "127.0.0.1"
              {{(isServer ? server : "")}}
              client {
                enabled = {{(isReplicated || number > 0 ? "true" : "false")}}, servers = [{{Addresses(1)}}], meta.port = "{{TaskPort(number)}}"
                cloud-metadata = "", firewall = false, services.enabled = false, stop-tasks-on-shutdown = true
              }
              {{settings}}
            }
            """);
        var ports = $"-http-port {Port(number, 0)} -rpc-port {Port(number, 1)} -cluster-port {Port(number, 2)}".Split(' ');
        var tls = isReplicated ? "-tls=false" : "-tls";
        _agents[number] = PbmProcess.Start(["agent", tls, "-node-name", name, "-config", At($"{name}.hocon"), .. ports, .. arguments]);
    }

    public Task WaitForNodesAsync() => Eventually.DespiteHttpErrors.BecomesAsync(
        () => GetAsync("/v1/nodes"),
        nodes => nodes.AsArray().Count(node => (string?)node!["Status"] == "ready") == (isReplicated ? 3 : 2),
        "all nodes are ready",
        Patience);

    /// <summary>Waits until a recovery would find the newest backup of each volume.</summary>
    public Task WaitUntilSavedAsync() => Eventually.DespiteHttpErrors.BecomesAsync(
        () => GetAsync("/v1/operator/snapshot/scheduled"),
        status => (bool)status["HasLatestVolumes"]!,
        "the region's backup names that of the volume",
        Patience);

    /// <summary>Deletes the machines as soon as the region is saved. The key is moved to "saved-key".</summary>
    public async Task LoseAsync()
    {
        await WaitUntilSavedAsync();
        await DeleteMachinesAsync();
        File.Move(At("key"), At("saved-key"), overwrite: true);
        Entry = 0;
    }

    /// <summary>Ends all agents and tasks, and deletes their data directories. The backups of n0 and the key stay.</summary>
    public async Task DeleteMachinesAsync()
    {
        // The servers must not learn that the tasks have ended.
        if (!isReplicated) await Agent(0).KillHardAsync();
        await StopAsync();
        await ShellAsync($"cd {_folder.Path}; rm -rf n0 n1 n2 backups-n1 backups-n2");
    }

    public async Task<string> FindNodeIdAsync(int number) =>
        (string?)(await GetAsync("/v1/nodes")).AsArray().FirstOrDefault(node => (string?)node!["Name"] == $"n{number}")?["ID"]
        ?? throw new KeyNotFoundException($"The region does not list node n{number}.");

    public async Task<int> FindLeaderAsync() =>
        (int.Parse(((string)(await GetAsync("/v1/status/leader"))!).Split(':')[1], CultureInfo.InvariantCulture) - _firstPort) / PortsPerAgent;

    public async Task<JsonNode> GetAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Address + path) { Headers = { { "X-Nomad-Token", Token } } };
        using var response = await _http.SendAsync(request);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }

    /// <param name="command">Its words, with spaces between them.</param>
    /// <exception cref="ProgramFailedException">It ended with another code.</exception>
    public async Task<string> PbmAsync(string command, int exitCode = 0)
    {
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = Address, ["NOMAD_TOKEN"] = Token };
        var (code, output) = await PbmProcess.RunAsync(command.Split(' '), environment, 2 * Patience);
        tell($"{DateTime.UtcNow:HH:mm:ss} pbm {command}\n{output}");
        return code == exitCode ? output : throw new ProgramFailedException($"pbm {command} ended with {code}:\n{output}");
    }

    public static async Task<string> ShellAsync(string script)
    {
        await using var shell = PbmProcess.StartProgram("bash", ["-ec", script]);
        return await shell.EndAsync(2 * Patience) == 0 ? shell.Output : throw new ProgramFailedException($"{script}\n{shell.Output}");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        _folder.Dispose();
    }

    private Task StopAsync() => Task.WhenAll(_agents.OfType<PbmProcess>().Where(agent => agent.Running).Select(async agent =>
    {
        await agent.ResumeAsync();
        await agent.StopAsync(Patience);
    }));

    private int Port(int number, int offset) => _firstPort + (number * PortsPerAgent) + offset;

    private string Addresses(int offset) => string.Join(", ", Enumerable.Range(0, isReplicated ? 3 : 1).Select(i => $"\"127.0.0.1:{Port(i, offset)}\""));
}
