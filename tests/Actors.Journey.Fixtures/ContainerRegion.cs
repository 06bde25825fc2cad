using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>An encrypted region with access control on three machines that were set up as README says, each with a container engine.</summary>
public partial class ContainerRegion : IAsyncLifetime
{
    public const int Machines = 3;

    // No server stays away here, so the servers need not spend processor time on noticing that early.
    private const string Settings = """
        actors.client.cloud-metadata = ""
        akka.cluster {
          gossip-interval = 1s
          leader-actions-interval = 1s
          unreachable-nodes-reaper-interval = 2s
          failure-detector.heartbeat-interval = 2s
        }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    private readonly TemporaryFolder _folder = new("pbm-region-");
    private readonly Dictionary<int, PbmProcess> _agents = [];
    private TestHosts _hosts = null!;
    private HostEngines _engines = null!;

    /// <summary>The number of its machines. A journey that needs only one costs much less processor time.</summary>
    public int Size { get; set; } = Machines;

    /// <summary>The environment variables of a user with a management token.</summary>
    public Dictionary<string, string> User { get; } = [];

    /// <summary>The machine that commands and requests go to first.</summary>
    public int Entrance { get; set; }

    public string Address(int machine) => _hosts.Address(machine);

    /// <summary>The address at which the machines reach the test.</summary>
    public string TestAddress => _hosts.TestAddress;

    /// <summary>The servers have a target for backups.</summary>
    protected virtual bool HasBackups => false;

    /// <summary>Further settings of a machine's agent.</summary>
    protected virtual string SettingsOf(int machine) => "";

    /// <summary>The address of a machine's engine.</summary>
    public string Socket(int machine) => _engines.Socket(machine);

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(Size);
        _engines = new HostEngines(_hosts);
        for (var machine = 0; machine < Size; machine++)
        {
            var target = HasBackups ? $"actors.server.backups.target = \"{BackupTarget(machine)}\"" : "";
            await File.WriteAllTextAsync(_folder.At($"agent-{machine}.hocon"), $"{Settings}\n{target}\n{SettingsOf(machine)}");
            StartAgent(machine);
        }

        (User["NOMAD_ADDR"], User["NOMAD_CACERT"]) = ($"https://{Address(0)}:4646", _folder.At("agent-0", "tls", "ca.pem"));
        User["NOMAD_TOKEN"] = SecretOf(await Eventually.BecomesAsync(BootstrapAsync, output => SecretOf(output).Length > 0, "the region exists", Patience));

        // An agent may be ready before its engine.
        await Eventually.Despite<JsonException>().BecomesAsync(
            CountNodesWithDockerAsync, count => count == Size, "all nodes are ready and have Docker", Patience);
    }

    public async Task DisposeAsync()
    {
        // Agents first, or they would start the containers again.
        foreach (var agent in _agents.Values)
            await agent.DisposeAsync();
        await _engines.DisposeAsync();

        // The proxies outlive their agents.
        await BaseImage.RunAsync("bash", "-c", $"for n in {_hosts.Hub[..^"hub".Length]}n{{0..{Size - 1}}}; do ip netns pids $n; done | xargs --no-run-if-empty kill -KILL || true");
        await _hosts.DisposeAsync();

        // One at a time, because a mount can take others with it.
        await BaseImage.RunAsync("bash", "-ec", $"while mount=$(grep -o -m 1 ' {_folder.Path}[^ ]*' <(cut -d ' ' -f 4,5 /proc/self/mountinfo | tac)); do umount --lazy $mount; done");
        _folder.Dispose();
    }

    /// <summary>Kills the agent of a machine and starts it again. Its containers and its proxy go on.</summary>
    public async Task CrashAgentAsync(int machine)
    {
        await _agents[machine].DisposeAsync();
        StartAgent(machine);
    }

    /// <summary>Kills the agent of a machine and its containers, until <see cref="CrashAgentAsync"/>.</summary>
    public async Task PowerOffAsync(int machine)
    {
        await _agents[machine].KillHardAsync();

        // Some end with their agent.
        var docker = $"docker --host {Socket(machine)}";
        await BaseImage.RunAsync("bash", "-c", $"while running=$({docker} ps --quiet) && [ -n \"$running\" ]; do {docker} kill $running; done; true");
    }

    /// <summary>The packets between a machine and the others vanish, until <see cref="ReconnectAsync"/>. The test still reaches it.</summary>
    public async Task CutOffAsync(int machine)
    {
        foreach (var other in Others(machine)) await _hosts.CutAsync(machine, other);
    }

    public async Task ReconnectAsync(int machine)
    {
        foreach (var other in Others(machine)) await _hosts.HealAsync(machine, other);
    }

    /// <summary>Reads a route from the first server that answers it. That is much faster than a start of <c>pbm</c>.</summary>
    public async Task<JsonNode> GetAsync(string route) => JsonNode.Parse(await GetTextAsync(route))!;

    public Task<string> GetTextAsync(string route)
    {
        var attempt = Entrance;
        return Eventually.DespiteHttpErrors.BecomesAsync(ReadAsync, _ => true, $"a server answers {route}", TimeSpan.FromMinutes(3));

        async Task<string> ReadAsync()
        {
            using var http = CreateClient();
            return await http.GetStringAsync(new Uri($"https://{Address(attempt++ % Size)}:4646{route}"));
        }
    }

    /// <summary>A client for the API of any server, with the management token.</summary>
    public HttpClient CreateClient()
    {
        var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } };
        return new HttpClient(handler) { DefaultRequestHeaders = { { "X-Nomad-Token", User["NOMAD_TOKEN"] } } };
    }

    public static IEnumerable<int> Others(int machine) => Enumerable.Range(0, Machines).Except([machine]);

    public PbmProcess Agent(int machine) => _agents[machine];

    public string BackupTarget(int machine) => _folder.At($"backups-{machine}");

    /// <summary>The data directory of one agent.</summary>
    public string Data(int machine) => _folder.At($"agent-{machine}");

    /// <summary>The secret ID in what <c>pbm acl</c> wrote; "": there is none.</summary>
    public static string SecretOf(string output) => SecretId().Match(output).Groups[1].Value;

    private async Task<string> BootstrapAsync()
    {
        Assert.All(_agents.Values, agent => Assert.True(agent.Running, agent.Output));
        return (await PbmProcess.RunAsync(["acl", "bootstrap"], User)).Output;
    }

    private async Task<int> CountNodesWithDockerAsync()
    {
        var nodes = JsonNode.Parse((await PbmProcess.RunAsync(["node", "status", "-json"], User)).Output)!.AsArray();
        return nodes.Count(node => (string?)node!["Status"] == "ready" && (bool?)node["Drivers"]?["docker"]?["Healthy"] == true);
    }

    private void StartAgent(int machine)
    {
        var servers = string.Join(',', Enumerable.Range(0, Size).Select(other => $"{Address(other)}:4648"));
        string[] place = ["-config", _folder.At($"agent-{machine}.hocon"), "-data-dir", Data(machine), "-bind", Address(machine)];
        string[] peers = Size == 1 ? [] : ["-bootstrap-expect", $"{Size}", "-join", servers];
        string[] role = ["-node-name", $"node-{machine}", "-server", "-client", .. peers];
        var (command, arguments) = _hosts.InNetworkOf(machine, "dotnet", ["exec", PbmProcess.Program, "agent", .. place, .. role]);
        var environment = new Dictionary<string, string> { ["DOCKER_HOST"] = Socket(machine), ["ACTORS_TLS"] = "" };
        _agents[machine] = PbmProcess.StartProgram(command, arguments, environment);
    }

    [GeneratedRegex(@"Secret ID\s*= (\S+)")]
    private static partial Regex SecretId();
}
