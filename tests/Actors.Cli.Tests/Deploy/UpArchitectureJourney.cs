using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> in a region whose nodes have two architectures. The kernel tells one agent that it runs on a 32-bit machine.</summary>
[Needs(Need.Root, Need.Engine, Need.Programs, Need.Night)]
public sealed class UpArchitectureJourney
{
    private const string Job = """
        job "mixed" {
          group "built" {
            count = 2
            update { min_healthy_time = "1s" }
            task "built" {
              driver = "docker"
              meta { build = "Dockerfile" }
              config {
                image = "replaced"
                init  = true
              }
            }
          }
        }
        """;

    [Fact]
    public async Task What_is_built_runs_only_on_nodes_of_its_architecture_and_the_others_are_named()
    {
        using var folder = new TemporaryFolder("pbm-mixed-");
        var ports = FreePorts.Take(4);
        await File.WriteAllTextAsync(folder.At("client.hocon"), "actors.client { cloud-metadata = \"\", services.dns.listen = [] }");
        await using var other = PbmProcess.StartProgram("setarch", [
            "linux32", "dotnet", "exec", PbmProcess.Program, "agent", "-client", "-servers", $"127.0.0.1:{ports[1]}", "-bind", "127.0.0.1", "-http-port", $"{ports[3]}",
            "-config", folder.At("client.hocon"), "-node-name", "other", "-data-dir", folder.At("other")]);
        await using var agent = await RunningAgent.StartAsync(folder.At("data"), ports);
        var source = Directory.CreateDirectory(folder.At("mixed")).FullName;
        File.Copy("/bin/busybox", Path.Combine(source, "busybox"));
        await File.WriteAllTextAsync(Path.Combine(source, "Dockerfile"), "FROM scratch\nCOPY busybox /\nCMD [\"/busybox\", \"sleep\", \"1d\"]\n");
        await File.WriteAllTextAsync(Path.Combine(source, "mixed.nomad.hcl"), Job);
        var nodes = await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await agent.Api.GetAsync("/v1/nodes")).AsArray().Where(node => (string?)node!["Status"] == "ready" && (bool?)node["Drivers"]?["docker"]?["Healthy"] == true).ToList(),
            ready => ready.Count == 2,
            "both nodes have Docker",
            TimeSpan.FromMinutes(3));
        async Task<string> ArchitectureAsync(string name) => (string)(await agent.Api.GetAsync($"/v1/node/{nodes.Single(node => (string?)node!["Name"] == name)!["ID"]}"))["Attributes"]!["cpu.arch"]!;
        var (own, foreign) = (await ArchitectureAsync("journey"), await ArchitectureAsync("other"));

        Assert.Contains("No node that is ready has the architecture s390x", (await agent.PbmAsync("up", "-yes", "-arch", "s390x", source)).Output, StringComparison.Ordinal);
        var (exitCode, output) = await agent.PbmAsync("up", "-yes", "-arch", own, source);
        try
        {
            Assert.True(exitCode == 0, output);
            Assert.Contains($"The build is for {own}, so it does not run on other ({foreign}).", output, StringComparison.Ordinal);
            Assert.Contains("2 of 2 healthy on journey\n", output, StringComparison.Ordinal);
            var constraints = (JsonArray)(await agent.Api.GetAsync("/v1/job/mixed"))["TaskGroups"]![0]!["Constraints"]!;
            Assert.Contains(constraints, constraint => (string?)constraint!["LTarget"] == "${attr.cpu.arch}" && (string?)constraint["RTarget"] == own);
        }
        finally
        {
            if (exitCode == 0)
                await agent.StopJobAsync("mixed");
        }
    }
}
