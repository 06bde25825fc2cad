using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Three servers and two clients, each on a host of its own, set up as README says.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed partial class EncryptedRegionSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Servers = 3;
    private const string Secret = "planted-secret-7Hq2";

    private readonly TemporaryFolder _folder = new("actors-encrypted-");
    private readonly List<PbmProcess> _agents = [];
    private TestHosts _hosts = null!;
    private string _token = "";

    public async Task InitializeAsync() => _hosts = await TestHosts.CreateAsync(5);

    public async Task DisposeAsync()
    {
        foreach (var agent in Enumerable.Reverse(_agents))
        {
            if (agent.Running)
                await agent.StopAsync();
            output.WriteLine(agent.Output);
            await agent.DisposeAsync();
        }

        await _hosts.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Three_identical_commands_form_an_encrypted_region()
    {
        var capture = _folder.At("packets");
        await using var tcpdump = PbmProcess.StartProgram("ip", ["netns", "exec", _hosts.Hub, "tcpdump", "-i", "any", "-U", "-w", capture]);
        for (var host = 0; host < Servers; host++)
            Start(host, "-server", "-bootstrap-expect", "3", "-join", Join);
        _token = await Eventually.BecomesAsync(async () => SecretId().Match(await RunAsync("acl", "bootstrap")).Groups[1].Value, secret => secret.Length > 0, "the region exists", TimeSpan.FromMinutes(4));
        for (var host = Servers; host < 5; host++)
            Start(host, "-client", "-servers", string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4647")), "-join-token", await CreateJoinTokenAsync());

        await Eventually.IsSoAsync(async () => (await RunAsync("node", "status")).Split('\n').Count(line => line.EndsWith("ready", StringComparison.Ordinal)) == 2, "both clients are ready", TimeSpan.FromMinutes(4));
        var job = _folder.At("secret.nomad.hcl");
        await File.WriteAllTextAsync(job, $$"""
            job "secret" {
              group "g" {
                task "t" {
                  driver = "raw_exec"
                  config {
                    command = "/bin/sh"
                    args    = ["-c", "echo {{Secret}}; sleep 600"]
                  }
                }
              }
            }
            """);
        await RunAsync("run", "-detach", job);
        await Eventually.IsSoAsync(async () => (await RunAsync("alloc", "logs", "-job", "secret")).Contains(Secret, StringComparison.Ordinal), "the task's log is read over the network", TimeSpan.FromMinutes(2));
        await RunAsync("stop", "-yes", "-detach", "secret");

        // Without a token, callers learn whether the region is healthy, and nothing else.
        var health = await Eventually.DespiteHttpErrors.BecomesAsync(
            () => StatusAsync("/v1/agent/health"), status => status < 500, "the second server has started");
        Assert.Equal((200, 403, 403), (health, await StatusAsync("/v1/jobs"), await StatusAsync("/v1/nodes")));

        // Without TLS, nobody from outside gets an answer.
        using var outside = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        await Assert.ThrowsAnyAsync<Exception>(() => outside.GetStringAsync(new Uri($"http://{_hosts.Address(0)}:4646/v1/jobs")));

        await tcpdump.StopAsync();
        var packets = Encoding.Latin1.GetString(await File.ReadAllBytesAsync(capture));
        Assert.True(packets.Length > 100_000, $"only {packets.Length} bytes were captured");
        foreach (var readable in (string[])[Secret, "raw_exec", "X-Nomad", "akka.tcp://", "ModifyIndex"])
            Assert.DoesNotContain(readable, packets, StringComparison.Ordinal);
    }

    private Task<string> CreateJoinTokenAsync() =>
        Eventually.BecomesAsync(async () => (await RunAsync("node", "token")).Trim(), token => token.Length > 0, "the region makes a join token");

    private async Task<int> StatusAsync(string path)
    {
        using var http = new HttpClient(new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true });
        using var answer = await http.GetAsync(new Uri($"https://{_hosts.Address(1)}:4646{path}"));
        return (int)answer.StatusCode;
    }

    [GeneratedRegex(@"Secret ID\s*= (\S+)")]
    private static partial Regex SecretId();

    private string Join => string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4648"));

    private void Start(int host, params string[] arguments)
    {
        var (program, all) = _hosts.On(host, "dotnet", ["exec", PbmProcess.Program, "agent", "-node-name", $"agent-{host}", "-data-dir", _folder.At($"agent-{host}"), "-bind", _hosts.Address(host), .. arguments]);
        _agents.Add(PbmProcess.StartProgram(program, all, new Dictionary<string, string> { ["ACTORS_TLS"] = "" }));
    }

    /// <summary>Runs a command on the first server's host, where no certificate is needed.</summary>
    private async Task<string> RunAsync(params string[] arguments)
    {
        var (program, all) = _hosts.On(0, "dotnet", ["exec", PbmProcess.Program, .. arguments]);
        using var process = Process.Start(new ProcessStartInfo(program, all) { RedirectStandardOutput = true, Environment = { ["NOMAD_ADDR"] = $"http://{_hosts.Address(0)}:4646", ["NOMAD_TOKEN"] = _token } })!;
        var text = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return text;
    }
}
