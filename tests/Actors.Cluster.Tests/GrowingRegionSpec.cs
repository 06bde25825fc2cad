using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>An encrypted region grows from one server to three with the commands of <c>operations.md</c>.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class GrowingRegionSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("actors-growing-");
    private readonly List<PbmProcess> _agents = [];
    private TestHosts _hosts = null!;

    private string[] Several => ["-bootstrap-expect", "3", "-join", string.Join(',', Enumerable.Range(0, 3).Select(i => $"{_hosts.Address(i)}:4648"))];

    public async Task InitializeAsync() => _hosts = await TestHosts.CreateAsync(3);

    public async Task DisposeAsync()
    {
        foreach (var agent in _agents)
        {
            await agent.DisposeAsync();
            output.WriteLine(agent.Output);
        }

        await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task One_server_becomes_three()
    {
        var pbm = new HostCommands(_hosts, PbmProcess.CommandLineOf);
        Start(0);
        await pbm.BootstrapAsync();
        await pbm.RunAsync("namespace", "apply", "kept");
        await _agents[0].StopAsync();
        Assert.Contains("is migrated", await pbm.RunAsync("operator", "storage", "migrate", "-data-dir", _folder.At("server-0")), StringComparison.Ordinal);

        Start(0, Several);
        await pbm.WaitAsync(
            ["namespace", "list"], names => names.Contains("kept", StringComparison.Ordinal), "the first server works before the others are there");
        for (var i = 1; i < 3; i++)
            Start(i, [.. Several, "-join-token", await pbm.RunWhenAvailableAsync("server", "token")]);

        await pbm.WaitAsync(["operator", "raft", "list-peers"], peers => peers.Split('\n').Count(IsVoter) == 3, "all three vote");
        Assert.Contains("kept", await pbm.RunWhenAvailableAsync("namespace", "list"), StringComparison.Ordinal);
    }

    private static bool IsVoter(string peer) => peer.Contains("server-", StringComparison.Ordinal) && peer.Contains("true", StringComparison.Ordinal);

    private void Start(int host, params string[] arguments)
    {
        var (program, all) = _hosts.On(host, "dotnet", ["exec", PbmProcess.Program, "agent", "-server", "-node-name", $"server-{host}", "-data-dir", _folder.At($"server-{host}"), "-bind", _hosts.Address(host), .. arguments]);
        _agents.Insert(host, PbmProcess.StartProgram(program, all, new Dictionary<string, string> { ["ACTORS_TLS"] = "" }));
    }
}
