using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Time)]
public sealed class DebugArchiveSpecs
{
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    public async Task A_debug_archive_has_the_state_and_the_logs_of_servers_and_nodes()
    {
        using var folder = new TemporaryFolder("pbm-debug-");
        await using var agent = await RunningAgent.StartAsync(folder.At("data"));
        var node = (string)(await agent.Api.GetAsync("/v1/nodes"))[0]!["ID"]!;
        string[] expected =
        [
            "cluster/agent-self.json", "cluster/members.json", "server/journey.global.log", $"client/{node}.log",
            "state/0000/jobs.json", "state/0001/metrics.json",
        ];

        // It is stopped when it has everything: on a busy machine, a short duration is over after the first state.
        await using var debug = PbmProcess.Start(
            "operator", "debug", "-address", $"http://{agent.Api.Address}", "-duration", "10m", "-interval", "1s", "-output", folder.Path);
        bool IsComplete(string directory) => expected.All(file => File.Exists(Path.Combine(directory, file)));
        await Eventually.IsSoAsync(
            () => Task.FromResult(Directory.GetDirectories(folder.Path, "nomad-debug-*").Any(IsComplete)), "all files exist", RunningAgent.Patience);
        var exitCode = await debug.StopAsync(RunningAgent.Patience);
        var output = debug.Output;

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain("failed", output, StringComparison.Ordinal);
        var created = Assert.Single(Directory.GetDirectories(folder.Path, "nomad-debug-*"));
        Assert.Contains($"Created debug directory: {created}", output, StringComparison.Ordinal);
        Assert.All(expected, file => Assert.True(File.Exists(Path.Combine(created, file)), $"{file} is missing"));
        Assert.Contains(node, await File.ReadAllTextAsync(Path.Combine(created, "state/0000/nodes.json")), StringComparison.Ordinal);

        // Neither for other users of the machine, nor saved states.
        Assert.Equal(OwnersFile | UnixFileMode.UserExecute, File.GetUnixFileMode(created));
        Assert.Equal((0, $"State file written to {folder.At("region.snap")}\n"), await agent.PbmAsync("operator", "snapshot", "save", folder.At("region.snap")));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(folder.At("region.snap")));
        var archive = await PbmRun.InProcessAsync(["operator", "debug", "-duration", "1s", "-address", $"127.0.0.1:{agent.Ports[0]}"], workingDirectory: folder.Path);
        Assert.True(archive.ExitCode == 0, archive.Error);
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Assert.Single(Directory.GetFiles(folder.Path, "nomad-debug-*.tar.gz"))));
    }

    [Fact]
    public async Task A_region_without_a_leader_has_an_archive_and_an_address_without_an_agent_has_none()
    {
        using var folder = new TemporaryFolder("pbm-debug-");
        var ports = FreePorts.Take(4);
        var environment = new Dictionary<string, string> { ["NOMAD_ADDR"] = $"http://127.0.0.1:{ports[0]}" };
        string[] command = ["operator", "debug", "-duration", "1s", "-output", folder.At("archives")];
        Assert.Equal(1, (await PbmProcess.RunAsync(command, environment)).ExitCode);
        Assert.Empty(Directory.GetDirectories(folder.Path));

        await using var agent = PbmProcess.Start(
            "agent", "-server", "-data-dir", folder.At("data"), "-bind", "127.0.0.1", "-http-port", $"{ports[0]}", "-rpc-port", $"{ports[1]}", "-cluster-port", $"{ports[2]}",
            "-bootstrap-expect", "3", "-join", $"127.0.0.1:{ports[2]},127.0.0.1:{ports[3]}");
        await Eventually.IsSoAsync(async () => (await PbmProcess.RunAsync(command, environment)).ExitCode == 0, "there is an archive", RunningAgent.Patience);

        var created = Assert.Single(Directory.GetDirectories(folder.At("archives")));
        Assert.NotEmpty(await File.ReadAllTextAsync(Path.Combine(created, "agent.log")));
        Assert.True(File.Exists(Path.Combine(created, "state/0000/jobs.json")));
    }
}
