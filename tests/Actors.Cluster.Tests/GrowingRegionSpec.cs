using System.Diagnostics;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>An encrypted region grows from one server to three with the commands of <c>operations.md</c>.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed partial class GrowingRegionSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new("actors-growing-");
    private readonly List<PbmProcess> _agents = [];
    private TestHosts _hosts = null!;
    private string _token = "";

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
        Start(0);
        _token = await Eventually.BecomesAsync(async () => SecretId().Match(await RunAsync("acl", "bootstrap")).Groups[1].Value, secret => secret.Length > 0, "the region exists", TimeSpan.FromMinutes(4));
        await RunAsync("namespace", "apply", "kept");
        await _agents[0].StopAsync();
        Assert.Contains("is migrated", await RunAsync("operator", "storage", "migrate", "-data-dir", _folder.At("server-0")), StringComparison.Ordinal);

        Start(0, Several);
        await Eventually.IsSoAsync(async () => (await RunAsync("namespace", "list")).Contains("kept", StringComparison.Ordinal), "the first server works before the others are there", TimeSpan.FromMinutes(4));
        for (var i = 1; i < 3; i++)
            Start(i, [.. Several, "-join-token", await ReadAsync("server", "token")]);

        await Eventually.IsSoAsync(async () => (await RunAsync("operator", "raft", "list-peers")).Split('\n').Count(line => line.Contains("server-", StringComparison.Ordinal) && line.Contains("true", StringComparison.Ordinal)) == 3, "all three vote", TimeSpan.FromMinutes(4));
        Assert.Contains("kept", await ReadAsync("namespace", "list"), StringComparison.Ordinal);
    }

    private void Start(int host, params string[] arguments)
    {
        var (program, all) = _hosts.On(host, "dotnet", ["exec", PbmProcess.Program, "agent", "-server", "-node-name", $"server-{host}", "-data-dir", _folder.At($"server-{host}"), "-bind", _hosts.Address(host), .. arguments]);
        _agents.Insert(host, PbmProcess.StartProgram(program, all, new Dictionary<string, string> { ["ACTORS_TLS"] = "" }));
    }

    /// <summary>The output of a command, which prints nothing while the region has no leader.</summary>
    private Task<string> ReadAsync(params string[] arguments) =>
        Eventually.BecomesAsync(async () => (await RunAsync(arguments)).Trim(), text => text.Length > 0, $"pbm {string.Join(' ', arguments)} answers");

    /// <summary>Runs a command on the first server's host, where no certificate is needed.</summary>
    private async Task<string> RunAsync(params string[] arguments)
    {
        var (program, all) = _hosts.On(0, "dotnet", ["exec", PbmProcess.Program, .. arguments]);
        using var process = Process.Start(new ProcessStartInfo(program, all) { RedirectStandardOutput = true, Environment = { ["NOMAD_ADDR"] = $"http://{_hosts.Address(0)}:4646", ["NOMAD_TOKEN"] = _token } })!;
        var text = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return text;
    }

    [GeneratedRegex(@"Secret ID\s*= (\S+)")]
    private static partial Regex SecretId();
}
