using Actors.Cli.Tests.Following;
using Actors.Commands.Http;
using Actors.Deploy.Deploying;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>A backup is restored on a new machine. The old machine, its node and its images are gone.</summary>
[Needs(Need.Time)]
public sealed class RestoreJourney
{
    private const string Job = """
        job "worker" {
          group "worker" {
            update { min_healthy_time = "100ms" }
            task "worker" {
              driver = "raw_exec"
              config {
                command = "sleep"
                args    = ["600"]
              }
            }
          }
        }
        """;

    [Fact]
    [Needs(Need.Night)]
    public async Task What_has_not_been_heard_from_is_shown_as_such()
    {
        using var folder = new TemporaryFolder("pbm-restore-");
        var (config, backup) = (folder.At("agent.hocon"), folder.At("region.snap"));
        await File.WriteAllTextAsync(config, "actors.client { cloud-metadata = \"\", stop-tasks-on-shutdown = true }");
        await using (var old = await TestAgent.StartDevAsync(folder.At("old"), "-config", config))
        {
            using var api = new ApiClient($"http://{old.Api.Address}");
            await DeployTarget.CreateUploader(api, folder.Path).PushFilesAsync("default/files", "1", config, default);
            Assert.DoesNotContain("incomplete", await old.Api.PbmAsync("image list"), StringComparison.Ordinal);
            await old.Api.PbmAsync("run -", input: Job);
            await old.Api.PbmAsync($"operator snapshot save {backup}");
        }

        var (exitCode, output) = await PbmProcess.RunAsync(["operator", "snapshot", "restore", "-data-dir", folder.At("new"), backup]);
        Assert.True(exitCode == 0, output);
        await using var agent = await RunningAgent.StartAsync(folder.At("new"), null, "-config", config);

        await ShowsAsync("status", "worker: Group worker is down: 0 of 1 healthy. Node journey has not been heard from.");
        await ShowsAsync("node status", "initializing");
        await ShowsAsync("image list", "incomplete");

        // It may still run there, so it is not started elsewhere before the grace is over.
        Assert.Single(await agent.Api.AllocationsAsync("worker"));

        Task ShowsAsync(string line, string text) =>
            Eventually.BecomesAsync(() => agent.Api.PbmAsync(line), shown => shown.Contains(text, StringComparison.Ordinal), $"pbm {line} says: {text}", TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task A_restore_without_the_master_key_warns_and_is_a_problem()
    {
        using var folder = new TemporaryFolder("pbm-restore-");
        var backup = folder.At("region.snap");
        await using (var old = await StartAsync("old"))
        {
            await old.Api.PbmAsync("var put app password=one");
            await old.Api.PbmAsync($"operator snapshot save {backup}");
        }

        await using var agent = await StartAsync("new");

        Assert.Contains("variables cannot be read", await agent.Api.PbmAsync($"operator snapshot restore {backup}"), StringComparison.Ordinal);
        Assert.Contains("master key", await agent.Api.PbmAsync("operator api /v1/nodes/doctor"), StringComparison.Ordinal);

        async Task<TestAgent> StartAsync(string name)
        {
            var config = folder.At($"{name}.hocon");
            await File.WriteAllTextAsync(config, $"actors.client.cloud-metadata = \"\"\nactors.keyring.master-key-file = \"{folder.At($"{name}.key")}\"");
            return await TestAgent.StartDevAsync(folder.At(name), "-config", config);
        }
    }
}
