using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Journey.Fixtures;

/// <summary>An encrypted region with access control on three machines that were set up as README says, each with a container engine.</summary>
public sealed partial class ContainerRegion : IAsyncLifetime
{
    public const int Machines = 3;

    // No server fails here, so the servers need not spend processor time on noticing that early.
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
    private readonly List<PbmProcess> _processes = [];
    private TestHosts _hosts = null!;
    private HostEngines _engines = null!;

    /// <summary>The environment variables of a user with a management token.</summary>
    public Dictionary<string, string> User { get; } = [];

    public string Address(int machine) => _hosts.Address(machine);

    /// <summary>The address of a machine's engine.</summary>
    public string Socket(int machine) => _engines.Socket(machine);

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(Machines);
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), Settings);
        var servers = string.Join(',', Enumerable.Range(0, Machines).Select(machine => $"{Address(machine)}:4648"));
        _engines = new HostEngines(_hosts);
        for (var machine = 0; machine < Machines; machine++)
        {
            Start(
                machine, new() { ["DOCKER_HOST"] = Socket(machine), ["ACTORS_TLS"] = "" }, "dotnet", "exec", PbmProcess.Program, "agent", "-config", _folder.At("agent.hocon"),
                "-node-name", $"node-{machine}", "-data-dir", _folder.At($"agent-{machine}"), "-bind", Address(machine), "-server", "-client", "-bootstrap-expect", "3", "-join", servers);
        }

        (User["NOMAD_ADDR"], User["NOMAD_CACERT"]) = ($"https://{Address(0)}:4646", _folder.At("agent-0", "tls", "ca.pem"));
        User["NOMAD_TOKEN"] = SecretOf(await Eventually.BecomesAsync(BootstrapAsync, output => SecretOf(output).Length > 0, "the region exists", Patience));

        // An agent may be ready before its engine.
        await Eventually.Despite<JsonException>().BecomesAsync(
            CountNodesWithDockerAsync, count => count == Machines, "all nodes are ready and have Docker", Patience);
    }

    public async Task DisposeAsync()
    {
        // Agents first, or they would start the containers again.
        foreach (var agent in _processes)
            await agent.DisposeAsync();
        await _engines.DisposeAsync();

        // The proxies outlive their agents.
        await BaseImage.RunAsync("bash", "-c", $"for n in {_hosts.Hub[..^"hub".Length]}n{{0..{Machines - 1}}}; do ip netns pids $n; done | xargs --no-run-if-empty kill -KILL || true");
        await _hosts.DisposeAsync();

        // One at a time, because a mount can take others with it.
        await BaseImage.RunAsync("bash", "-ec", $"while mount=$(grep -o -m 1 ' {_folder.Path}[^ ]*' <(cut -d ' ' -f 4,5 /proc/self/mountinfo | tac)); do umount --lazy $mount; done");
        _folder.Dispose();
    }

    /// <summary>The secret ID in what <c>pbm acl</c> wrote; "": there is none.</summary>
    public static string SecretOf(string output) => SecretId().Match(output).Groups[1].Value;

    private async Task<string> BootstrapAsync()
    {
        Assert.All(_processes, agent => Assert.True(agent.Running, agent.Output));
        return (await PbmProcess.RunAsync(["acl", "bootstrap"], User)).Output;
    }

    private async Task<int> CountNodesWithDockerAsync()
    {
        var nodes = JsonNode.Parse((await PbmProcess.RunAsync(["node", "status", "-json"], User)).Output)!.AsArray();
        return nodes.Count(node => (string?)node!["Status"] == "ready" && (bool?)node["Drivers"]?["docker"]?["Healthy"] == true);
    }

    private void Start(int machine, Dictionary<string, string> environment, string program, params string[] arguments)
    {
        var (command, all) = _hosts.InNetworkOf(machine, program, arguments);
        _processes.Add(PbmProcess.StartProgram(command, all, environment));
    }

    [GeneratedRegex(@"Secret ID\s*= (\S+)")]
    private static partial Regex SecretId();
}
