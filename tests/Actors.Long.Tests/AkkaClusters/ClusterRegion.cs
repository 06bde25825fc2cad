using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Actors.Testing;

namespace Actors.Long.Tests.AkkaClusters;

/// <summary>A server and three clients with access control, each on a host of its own. The server is host 0.</summary>
internal sealed class ClusterRegion : IAsyncDisposable
{
    public const int Nodes = 3;

    // Further down are the mounts of the tasks.
    private static readonly EnumerationOptions NearTheTop = new() { RecurseSubdirectories = true, MaxRecursionDepth = 4 };

    private readonly TemporaryFolder _folder = new("actors-akka-");
    private readonly List<PbmProcess> _agents = [];
    private string _token = "";

    public TestHosts Hosts { get; private set; } = null!;

    public AgentApi Api { get; private set; } = null!;

    public string AgentOutput => string.Join('\n', _agents.Select((agent, host) => $"===== host {host}\n{agent.Output}"));

    public async Task StartAsync()
    {
        // Tests read the logs of ended allocations, which a node removes early when its disk fills up.
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), """
            actors.acl.enabled = true
            actors.client { cloud-metadata = "", stop-tasks-on-shutdown = true, gc.disk-usage = 1 }
            """);
        Hosts = await TestHosts.CreateAsync(Nodes + 1);
        Api = new AgentApi($"{Hosts.Address(0)}:4646");
        StartAgent(0, "-server");
        await Api.ReadyAsync(within: TimeSpan.FromMinutes(3));
        _token = (string)(await Api.PutAsync("/v1/acl/bootstrap", new JsonObject()))["SecretID"]!;
        Api.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", _token);
        for (var host = 1; host <= Nodes; host++)
            StartAgent(host, "-client", "-servers", $"{Hosts.Address(0)}:4647");
        await Api.ReadyAsync(Nodes, TimeSpan.FromMinutes(3));
    }

    /// <returns>What the command wrote.</returns>
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public async Task<string> PbmAsync(IEnumerable<string> arguments, params (string Name, string Value)[] variables)
    {
        var environment = CheapBuilds.With(variables.ToDictionary());
        environment["NOMAD_ADDR"] = $"http://{Api.Address}";
        environment["NOMAD_TOKEN"] = _token;
        var (code, output) = await PbmProcess.RunAsync(arguments, environment, TimeSpan.FromMinutes(15));
        return code == 0 ? output : throw new InvalidOperationException($"pbm ended with {code}:\n{output}");
    }

    /// <summary>What all tasks have written so far.</summary>
    public string ReadTaskLogs() => string.Concat(Enumerable.Range(1, Nodes)
        .SelectMany(host => Directory.EnumerateDirectories(_folder.At($"{host}"), "logs", NearTheTop))
        .SelectMany(logs => Directory.EnumerateFiles(logs, "*.std*.0"))
        .Select(file => $"===== {file}\n{File.ReadAllText(file)}"));

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in Enumerable.Reverse(_agents))
        {
            await agent.StopAsync(TimeSpan.FromMinutes(2));
            await agent.DisposeAsync();
        }

        Api?.Dispose();
        if (Hosts is not null)
            await Hosts.DisposeAsync();
        _folder.Dispose();
    }

    private void StartAgent(int host, params string[] role)
    {
        var config = _folder.At("agent.hocon");
        string[] common = ["-node-name", $"node-{host}", "-bind", Hosts.Address(host), "-data-dir", _folder.At($"{host}"), "-config", config];
        var (program, arguments) = Hosts.InNetworkOf(host, "dotnet", ["exec", PbmProcess.Program, "agent", .. role, .. common]);
        _agents.Add(PbmProcess.StartProgram(program, arguments));
    }
}
