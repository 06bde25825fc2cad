using System.Text.RegularExpressions;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> on three machines that were set up as README says, each with a container engine.</summary>
[Collection(BaseImage.Collection)]
public sealed partial class UpRegionJourney(BaseImage dotnet) : IAsyncLifetime
{
    private const int Machines = 3;

    private readonly TemporaryFolder _folder = new("pbm-region-");
    private readonly List<PbmProcess> _processes = [];
    private TestHosts _hosts = null!;
    private HostEngines _engines = null!;

    public async Task InitializeAsync()
    {
        _hosts = await TestHosts.CreateAsync(Machines);
        await File.WriteAllTextAsync(_folder.At("agent.hocon"), "actors.client.cloud-metadata = \"\"");
        _engines = new HostEngines(_hosts);
    }

    public async Task DisposeAsync()
    {
        foreach (var process in Enumerable.Reverse(_processes))
        {
            await process.StopAsync();
            await process.DisposeAsync();
        }

        await _engines.DisposeAsync();
        await _hosts.DisposeAsync();
        await BaseImage.RunAsync("bash", "-c", $"grep -o ' {_folder.Path}[^ ]*' /proc/self/mountinfo | xargs --no-run-if-empty umount --lazy");
        _folder.Dispose();
    }

    [Fact]
    public async Task Services_become_healthy_on_several_machines_of_an_encrypted_region()
    {
        var servers = string.Join(',', Enumerable.Range(0, Machines).Select(machine => $"{_hosts.Address(machine)}:4648"));
        for (var machine = 0; machine < Machines; machine++)
        {
            Start(
                machine, new() { ["DOCKER_HOST"] = _engines.Socket(machine), ["ACTORS_TLS"] = "" }, "dotnet", "exec", PbmProcess.Program, "agent", "-config", _folder.At("agent.hocon"),
                "-node-name", $"node-{machine}", "-data-dir", _folder.At($"agent-{machine}"), "-bind", _hosts.Address(machine), "-server", "-client", "-bootstrap-expect", "3", "-join", servers);
        }

        var user = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"https://{_hosts.Address(0)}:4646", ["NOMAD_CACERT"] = _folder.At("agent-0", "tls", "ca.pem"), ["MSBUILDDISABLENODEREUSE"] = "1", ["ContainerBaseImage"] = dotnet.Name };
        user["NOMAD_TOKEN"] = await Eventually.BecomesAsync(async () => SecretId().Match((await PbmProcess.RunAsync(["acl", "bootstrap"], user)).Output).Groups[1].Value, secret => secret.Length > 0, "the region exists", TimeSpan.FromMinutes(3));
        await Eventually.IsSoAsync(async () => ReadyNode().Count((await PbmProcess.RunAsync(["node", "status"], user)).Output) == Machines, "all nodes are ready", TimeSpan.FromMinutes(2));

        var source = SampleSolution.CopyTo(_folder.At("source"));
        var (exitCode, output) = await PbmProcess.RunAsync(["up", "-yes", source], user, TimeSpan.FromMinutes(10));
        Assert.True(exitCode == 0, output);
        Assert.Contains("Notes.Tests is a test project", output, StringComparison.Ordinal);
        Assert.Matches(@"web +2 of 2 healthy on node-\d, node-\d", output);
        Assert.Contains("worker  1 of 1 healthy", output, StringComparison.Ordinal);
        Assert.Equal("Hello from Notes\n", await SampleSolution.ReadAsync(output));
    }

    private void Start(int machine, Dictionary<string, string> environment, string program, params string[] arguments)
    {
        var (command, all) = _hosts.InNetworkOf(machine, program, arguments);
        _processes.Add(PbmProcess.StartProgram(command, all, environment));
    }

    [GeneratedRegex(@"Secret ID\s*= (\S+)")]
    private static partial Regex SecretId();

    [GeneratedRegex(@" ready\s*$", RegexOptions.Multiline)]
    private static partial Regex ReadyNode();
}
