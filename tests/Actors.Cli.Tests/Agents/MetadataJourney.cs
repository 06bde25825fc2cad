using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>A node's metadata is changed while it runs, and a job that waited for it runs an action.</summary>
[Needs(Need.Night)]
public sealed class MetadataJourney
{
    private const string Job = """
        job "database" {
          constraint {
            attribute = "${meta.storage.kind}"
            value     = "ssd"
          }
          group "g" {
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sleep"
                args    = ["600"]
              }
              action "greet" {
                command = "/bin/sh"
                args    = ["-c", "echo hello from $NOMAD_TASK_NAME; exit 3"]
              }
              resources {
                cpu    = 20
                memory = 16
              }
            }
          }
        }
        """;

    [Fact]
    public async Task Changed_metadata_lets_a_job_come_and_outlasts_the_agent()
    {
        using var folder = new TemporaryFolder("pbm-metadata-");
        var file = folder.At("database.nomad.hcl");
        await File.WriteAllTextAsync(file, Job);
        await using var agent = await RunningAgent.StartAsync(folder.At("data"));
        Assert.Equal(2, (await agent.PbmAsync("run", file)).ExitCode);

        var invalid = await agent.PbmAsync("node", "meta", "apply", "1st=x");
        Assert.Equal(1, invalid.ExitCode);
        Assert.Contains("\"1st\" is invalid", invalid.Output, StringComparison.Ordinal);
        Assert.Equal(0, (await agent.PbmAsync("node", "meta", "apply", "storage.kind=ssd", "rack=r1")).ExitCode);
        await Eventually.IsSoAsync(
            async () => (await agent.Api.AllocationsAsync("database")).Any(a => (string)a["ClientStatus"]! == "running"),
            "the job runs once its node has the metadata",
            RunningAgent.Patience);

        var action = await agent.PbmAsync("action", "-job", "database", "greet");
        Assert.Equal((3, "hello from main"), (action.ExitCode, action.Output.Trim()));
        Assert.Contains("has no action \"gret\"; there are: greet", (await agent.PbmAsync("action", "-job", "database", "gret")).Output, StringComparison.Ordinal);

        Assert.Equal(0, (await agent.PbmAsync("node", "meta", "apply", "-unset", "rack")).ExitCode);
        await agent.Process.KillHardAsync();
        await using var later = await RunningAgent.StartAsync(folder.At("data"), agent.Ports);

        // The region remembers the node as ready before it has connected again.
        await Eventually.IsSoAsync(
            async () => (await later.PbmAsync("node", "meta", "read", "-t", "{{index .Dynamic \"storage.kind\"}} {{len .Dynamic}}")).Output.Trim() == "ssd 1",
            "the node still has its metadata",
            RunningAgent.Patience);
        await later.StopJobAsync("database");
    }
}
