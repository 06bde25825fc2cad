using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>The batch queue, a workflow and rebalancing, from the command line to the leader's actors.</summary>
public sealed class SchedulingJourney
{
    private const string Workflow = """
        job "etl" {
          type = "batch"
          parameterized {}
          meta { max_active_runs = "1" }
          group "extract" {
            restart { attempts = 0 }
            reschedule { attempts = 0 }
            task "t" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "until [ -e FOLDER/go ]; do sleep 0.1; done; test -e FOLDER/repaired"]
              }
            }
          }
          group "load" {
            meta { after = "extract:completed" }
            task "t" {
              driver = "raw_exec"
              config { command = "/bin/true" }
            }
          }
        }
        """;

    private const string Service = """
        job "web" {
          group "web" {
            count = 2
            update {
              canary           = 1
              min_healthy_time = "10ms"
            }
            migrate { min_healthy_time = "10ms" }
            task "t" {
              driver = "mock_driver"
              config { run_for = "1h" }
            }
          }
        }
        """;

    [Fact]
    [Needs(Need.Time)]
    public async Task A_workflow_is_queued_and_rerun_and_a_service_is_spread_over_a_new_node()
    {
        using var folder = new TemporaryFolder("pbm-scheduling-");
        await using var agent = await TestAgent.StartDevAsync(folder.At("data"));

        await RunWorkflowAsync(agent, folder);
        await RebalanceAsync(agent);
    }

    private static async Task RunWorkflowAsync(TestAgent agent, TemporaryFolder folder)
    {
        await agent.Api.RunAsync(Workflow.Replace("FOLDER/", folder.At("file-"), StringComparison.Ordinal));
        var first = await DispatchAsync(agent);
        var second = await DispatchAsync(agent);
        await ShowsAsync(agent, "number 1 of 1", "why", second);

        await File.WriteAllTextAsync(folder.At("file-go"), "");
        await ShowsAsync(agent, "dead (failed)", "job", "status", second);
        await ShowsAsync(agent, "skipped", "job", "status", first);

        await File.WriteAllTextAsync(folder.At("file-repaired"), "");
        Assert.Equal(0, (await agent.PbmAsync("job", "eval", "-force-reschedule", first)).ExitCode);
        await ShowsAsync(agent, "dead (complete)", "job", "status", first);

        File.Delete(folder.At("file-go"));
        var active = await DispatchAsync(agent);
        await agent.Api.RunningAsync(active, 1);
        await DispatchAsync(agent);
        Assert.Contains("1 queued run,", (await agent.PbmAsync("job", "stop", "etl")).Output, StringComparison.Ordinal);
        Assert.Contains("Stopped 1 queued run", (await agent.PbmAsync("job", "stop", "-queued", "etl")).Output, StringComparison.Ordinal);
        await agent.StopJobAsync(active);
    }

    private static async Task RebalanceAsync(TestAgent agent)
    {
        await agent.Api.RunAsync(Service);
        await ShowsAsync(agent, "successful", "job", "status", "web");
        await using var second = PbmProcess.Start("bench", "clients", "-address", $"http://127.0.0.1:{agent.Ports[0]}", "-count", "1");
        await ShowsAsync(agent, "pbm node rebalance -job web", "doctor");

        var (exitCode, output) = await agent.PbmAsync("node", "rebalance", "-yes");

        Assert.True(exitCode == 0, output);
        var instances = (await agent.Api.AllocationsAsync("web")).Where(allocation => (string?)allocation["DesiredStatus"] == "run");
        Assert.Equal(2, instances.Select(allocation => (string?)allocation["NodeID"]).Distinct().Count());
        await ShowsAsync(agent, "because both instances run on", "why", "web");
    }

    private static async Task<string> DispatchAsync(TestAgent agent) =>
        (string)(await agent.Api.PutAsync("/v1/job/etl/dispatch", new JsonObject()))["DispatchedJobID"]!;

    private static Task<string> ShowsAsync(TestAgent agent, string text, params string[] command) => Eventually.DespiteHttpErrors.BecomesAsync(
        async () => (await agent.PbmAsync(command)).Output,
        output => output.Contains(text, StringComparison.Ordinal),
        $"pbm {string.Join(' ', command)} shows \"{text}\"",
        RunningAgent.Patience);
}
