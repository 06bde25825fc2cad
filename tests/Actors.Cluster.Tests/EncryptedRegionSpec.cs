using System.Text;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Three servers and two clients, each on a host of its own, set up as README says.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class EncryptedRegionSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Servers = 3;
    private const string Secret = "planted-secret-7Hq2";

    private readonly TemporaryFolder _folder = new("actors-encrypted-");
    private readonly List<PbmProcess> _agents = [];
    private TestHosts _hosts = null!;
    private HostCommands _pbm = null!;

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(5);
        _pbm = new HostCommands(_hosts, PbmProcess.CommandLineOf);
    }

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
        await _pbm.BootstrapAsync();
        var servers = string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4647"));
        for (var host = Servers; host < 5; host++)
            Start(host, "-client", "-servers", servers, "-join-token", await _pbm.RunWhenAvailableAsync("node", "token"));

        await _pbm.WaitAsync(["node", "status"], nodes => CountReady(nodes) == 2, "both clients are ready");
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
        await _pbm.RunWhenAvailableAsync("run", "-detach", job);
        await _pbm.WaitAsync(
            ["alloc", "logs", "-job", "secret"], log => log.Contains(Secret, StringComparison.Ordinal), "the task's log is read over the network");
        await _pbm.RunWhenAvailableAsync("stop", "-yes", "-detach", "secret");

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

    private static int CountReady(string nodes) => nodes.Split('\n').Count(line => line.EndsWith("ready", StringComparison.Ordinal));

    private async Task<int> StatusAsync(string path)
    {
        using var http = new HttpClient(new HttpClientHandler { ServerCertificateCustomValidationCallback = (_, _, _, _) => true });
        using var answer = await http.GetAsync(new Uri($"https://{_hosts.Address(1)}:4646{path}"));
        return (int)answer.StatusCode;
    }

    private string Join => string.Join(',', Enumerable.Range(0, Servers).Select(i => $"{_hosts.Address(i)}:4648"));

    private void Start(int host, params string[] arguments)
    {
        var (program, all) = _hosts.On(host, "dotnet", ["exec", PbmProcess.Program, "agent", "-node-name", $"agent-{host}", "-data-dir", _folder.At($"agent-{host}"), "-bind", _hosts.Address(host), .. arguments]);
        _agents.Add(PbmProcess.StartProgram(program, all, new Dictionary<string, string> { ["ACTORS_TLS"] = "" }));
    }
}
