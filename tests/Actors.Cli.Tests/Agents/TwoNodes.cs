using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Cli.Tests.Agents;

/// <summary>A region on two hosts with networks of their own: <c>node-0</c> is server and client, <c>node-1</c> a client.</summary>
internal sealed class TwoNodes : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);

    private readonly PbmProcess?[] _agents = new PbmProcess?[2];

    private TwoNodes(TestHosts hosts)
    {
        Hosts = hosts;
        Api = new AgentApi($"{hosts.Address(0)}:4646");
    }

    public TestHosts Hosts { get; }

    public AgentApi Api { get; }

    public TemporaryFolder Folder { get; } = new("pbm-two-");

    /// <summary>The hosts drop forwarded packets, as machines with Docker or ufw do.</summary>
    public static async Task<TwoNodes> CreateAsync()
    {
        var hosts = await TestHosts.CreateAsync(2);
        foreach (var (program, arguments) in Enumerable.Range(0, hosts.Count).Select(host => hosts.On(host, "iptables", "--policy", "FORWARD", "DROP")))
            await BaseImage.RunAsync(program, arguments);
        return new TwoNodes(hosts);
    }

    /// <summary>Starts the agent of a node. One that runs is killed first, which leaves its tasks and its proxy running.</summary>
    /// <param name="settings">The contents of the block <c>actors</c> of its configuration.</param>
    public async Task StartAsync(int node, string settings)
    {
        if (_agents[node] is { } running) await running.DisposeAsync();
        var file = Folder.At($"{node}.hocon");

        // On a busy machine, an agent may need longer to restart than a server waits for it.
        await File.WriteAllTextAsync(file, $$"""
            actors {
              {{(node == 0 ? "server.heartbeat-grace = 5m" : "")}}
              client { cloud-metadata = "", network-interface = eth0, stop-tasks-on-shutdown = true, bridge.name = {{Bridge(node)}} }
              {{settings}}
            }
            """);
        string[] role = node == 0 ? ["-dev"] : ["-client", "-servers", $"{Hosts.Address(0)}:4647"];
        var (program, arguments) = Hosts.InNetworkOf(
            node, "dotnet", ["exec", PbmProcess.Program, "agent", .. role, "-config", file, "-node-name", $"node-{node}", "-data-dir", Folder.At($"{node}"), "-bind", Hosts.Address(node)]);
        _agents[node] = PbmProcess.StartProgram(program, arguments, new Dictionary<string, string> { ["ACTORS_FIREWALL"] = "true" });
    }

    /// <summary>Runs a command that must succeed, and returns what it wrote.</summary>
    public async Task<string> PbmAsync(params string[] arguments)
    {
        var (exitCode, output) = await PbmProcess.RunAsync(arguments, new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://{Api.Address}" }, Patience);
        return exitCode == 0 ? output : throw new ProgramFailedException($"pbm {string.Join(' ', arguments)} ended with {exitCode}:\n{output}");
    }

    /// <summary>What a task has written to its standard output.</summary>
    public Task<string> OutputAsync(JsonNode allocation, string task) =>
        Api.Http.GetStringAsync($"/v1/client/fs/logs/{allocation["ID"]}?task={task}&type=stdout&plain=true");

    /// <summary>The status of a job and the logs of the agents, for the message of a failure.</summary>
    public async Task<string> DescribeAsync(string job) =>
        $"{await PbmAsync("job", "status", job)}\n{string.Join('\n', _agents.Select((agent, node) => $"node-{node}:\n{agent?.Output}"))}";

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await Task.WhenAll(_agents.OfType<PbmProcess>().Select(async agent =>
        {
            await using (agent) await agent.StopAsync(Patience);
        }));
        await Hosts.DisposeAsync();
        await BaseImage.RunAsync("rm", "-rf", $"/var/lib/cni/networks/{Bridge(0)}", $"/var/lib/cni/networks/{Bridge(1)}");
        Folder.Dispose();
    }

    // The leases of all bridges with the same name are in one directory of the machine.
    private string Bridge(int node) => $"{Hosts.Hub[..^"hub".Length]}b{node}";
}
