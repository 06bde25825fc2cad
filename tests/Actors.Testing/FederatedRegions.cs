using System.Text.Json.Nodes;
using Actors.Testing.Torture;

namespace Actors.Testing;

/// <summary>Regions that are connected with each other; the first one is the authoritative region. Each server is a process on a host of its own, and the first of each region is a client, too.</summary>
/// <param name="regions">The names of the regions and how many servers each has.</param>
public sealed class FederatedRegions(params (string Name, int Servers)[] regions) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new("actors-regions-");
    private readonly PbmProcess?[] _agents = new PbmProcess?[regions.Sum(r => r.Servers)];
    private TestHosts? _hosts;

    public IReadOnlyList<string> Names { get; } = [.. regions.Select(r => r.Name)];

    /// <summary>The API of the first server of each region.</summary>
    public IReadOnlyList<AgentApi> Apis { get; private set; } = [];

    /// <summary>The network between all servers. The servers of a region have hosts next to each other.</summary>
    public TestHosts Hosts => _hosts ?? throw new InvalidOperationException("the regions were not started");

    private string Config => _folder.At("regions.hocon");

    public string Output => string.Join('\n', _agents.Select((agent, host) => $"===== host {host}\n{agent?.Output}"));

    public IReadOnlyList<int> HostsOf(int region) => [.. Enumerable.Range(regions.Take(region).Sum(r => r.Servers), regions[region].Servers)];

    /// <summary>Starts all agents and connects the regions.</summary>
    /// <param name="prepare">Changes the network before anything runs.</param>
    public async Task StartAsync(Func<TestHosts, Task>? prepare = null)
    {
        await File.WriteAllTextAsync(Config, $"actors.server.regions.authoritative = \"{Names[0]}\"");
        _hosts = await TestHosts.CreateAsync(_agents.Length);
        if (prepare is not null)
            await prepare(_hosts);
        for (var host = 0; host < _agents.Length; host++)
            StartAgent(host);
        Apis = [.. regions.Select((_, i) => new AgentApi($"{_hosts.Address(HostsOf(i)[0])}:4646"))];
        foreach (var api in Apis)
            await api.ReadyAsync(nodes: 1, TimeSpan.FromSeconds(180));

        // Each region joins the one before it, and finds the others through it.
        for (var i = 1; i < regions.Length; i++)
            await Apis[i].PutAsync($"/v1/agent/join?address={_hosts.Address(HostsOf(i - 1)[0])}", new JsonObject());
        await ConnectedAsync(TimeSpan.FromMinutes(3));
    }

    /// <summary>Starts an agent, or starts it again.</summary>
    public void StartAgent(int host)
    {
        var region = Enumerable.Range(0, regions.Length).First(r => HostsOf(r).Contains(host));
        var others = HostsOf(region);
        var (program, arguments) = Hosts.On(host, "dotnet",
        [
            "exec", PbmProcess.Program, "agent", "-server", .. host == others[0] ? ["-client"] : (string[])[], "-region", Names[region], "-node-name", $"{Names[region]}-{host - others[0] + 1}",
            "-bind", Hosts.Address(host), "-data-dir", _folder.At($"{host}"), "-config", Config,
            .. others.Count > 1 ? ["-bootstrap-expect", $"{others.Count}", "-join", string.Join(',', others.Select(h => $"{Hosts.Address(h)}:4648"))] : (string[])[],
        ]);
        _agents[host] = PbmProcess.StartProgram(program, arguments);
    }

    public PbmProcess Agent(int host) => _agents[host]!;

    /// <summary>Cuts a region off from all others, or connects it again.</summary>
    public async Task CutAsync(int region, bool isCut = true)
    {
        foreach (var own in HostsOf(region))
        {
            foreach (var other in Enumerable.Range(0, _agents.Length).Except(HostsOf(region)))
                await (isCut ? Hosts.CutAsync(own, other) : Hosts.HealAsync(own, other));
        }
    }

    /// <summary>Waits until each region sees all of them work.</summary>
    public async Task ConnectedAsync(TimeSpan within)
    {
        var start = System.Diagnostics.Stopwatch.StartNew();
        foreach (var api in Apis)
        {
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await HealthAsync(api)).Values.Count(r => (string?)r["Status"] == "healthy") == regions.Length,
                $"{api.Address} reaches all regions",
                within - start.Elapsed);
        }
    }

    /// <summary>The health of all regions, as an agent sees it.</summary>
    public static async Task<IReadOnlyDictionary<string, JsonNode>> HealthAsync(AgentApi api) =>
        (await api.GetAsync("/v1/regions/health")).AsArray().ToDictionary(r => (string)r!["Name"]!, r => r!);

    /// <summary>A job that writes its name and goes on.</summary>
    public static string Job(string name, string region) => $$"""
        job "{{name}}" {
          region = "{{region}}"
          group "main" {
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "echo I am {{name}}; exec sleep 900"]
              }
              resources {
                cpu    = 10
                memory = 16
              }
            }
          }
        }
        """;

    /// <summary>Runs a job of another region, reads its log, executes a command in it and removes it: all by one agent.</summary>
    /// <exception cref="InvalidOperationException">Something did not work.</exception>
    public async Task UseAsync(int from, int to)
    {
        var (api, region, job) = (Apis[from], Names[to], $"from-{Names[from]}");
        await api.RunAsync(Job(job, region));
        var allocation = await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await api.GetAsync($"/v1/job/{job}/allocations?region={region}")).AsArray().FirstOrDefault(a => (string?)a!["ClientStatus"] == "running"),
            found => found is not null,
            $"{job} runs in {region}",
            TimeSpan.FromMinutes(3));
        var id = (string)allocation!["ID"]!;
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await api.Http.GetStringAsync($"/v1/client/fs/logs/{id}?task=main&type=stdout&plain=true&region={region}")).Contains($"I am {job}"),
            "its log is read");

        var (code, answer) = await PbmProcess.RunAsync(["alloc", "exec", "-address", $"http://{api.Address}", "-region", region, id, "/bin/sh", "-c", "echo inside; exit 7"]);
        if ((code, answer.Trim()) != (7, "inside"))
            throw new InvalidOperationException($"alloc exec from {Names[from]} to {region}: expected \"inside\" and exit code 7, found \"{answer.Trim()}\" and {code}");

        await api.DeleteAsync($"/v1/job/{job}?purge=true&region={region}");
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await Apis[to].GetAsync("/v1/jobs")).AsArray().All(j => (string?)j!["ID"] != job), $"{job} is gone from {region}");
    }

    /// <summary>Stops all agents, and removes what they left.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var agent in _agents.OfType<PbmProcess>())
        {
            if (agent.Running)
                await agent.StopAsync();
            await agent.DisposeAsync();
        }

        // Tasks outlive their agents.
        await Shell.RunAsync($"for p in /proc/[0-9]*; do case $(readlink $p/cwd) in {_folder.Path}/*) kill -9 ${{p#/proc/}};; esac; done");
        foreach (var api in Apis)
            api.Dispose();
        if (_hosts is not null)
            await _hosts.DisposeAsync();
        _folder.Dispose();
    }
}
