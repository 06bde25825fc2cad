using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Sizing;

[Needs(Need.Programs)]
public sealed class RightSizingJourney
{
    private const string Advice = "Task web/main should have memory = 32 instead of 300, because it used at most ";

    [CondaFact("nomad")]
    public async Task Advice_outlasts_a_restart_and_is_applied_by_a_policy_or_with_Nomads_CLI()
    {
        await using var agent = new SizingAgent();
        await agent.StartAsync("scaling.interval = 1s, sizing.min-history = 2s");
        var hungry = Job("hungry", "test $NOMAD_MEMORY_LIMIT -gt 300 || { echo Out of memory. >&2; sleep 1; exit 134; };", "scaling \"mem\" { max = 450 }");
        await File.WriteAllTextAsync(agent.Folder.At("idle.hcl"), Job("idle"));
        await agent.Api.RunAsync(Job("idle"));
        await agent.Api.RunAsync(hungry);

        await agent.SaysAsync("is resized to memory = 400 from 300 in its file, because it ran out of memory at 300 MB", "why", "hungry");
        await agent.Api.RunAsync(hungry);
        Assert.Equal((1, 400), await ReadAsync("hungry"));
        await agent.SaysAsync(Advice, "why", "idle");
        await agent.SaysAsync(Advice, "plan", agent.Folder.At("idle.hcl"));
        Assert.Contains(Advice, await agent.Api.Http.GetStringAsync("/ui/jobs/idle"));
        await Eventually.IsSoAsync(() => Task.FromResult(agent.Log.Contains("is resized to memory = 400")), "the log has the decision");

        // From here on there are no new samples.
        await agent.StartAsync("scaling.interval = 1h, sizing.min-history = 2s");
        var ids = (await agent.Api.GetAsync("/v1/recommendations?job=idle")).AsArray().ToDictionary(one => (string)one!["Resource"]!, one => (string)one!["ID"]!);
        Assert.Contains(ids["MemoryMB"], await NomadAsync("list"));
        Assert.Contains(Advice, await NomadAsync("info", ids["MemoryMB"]));
        await NomadAsync("dismiss", ids["CPU"]);
        await NomadAsync("apply", "-detach", ids["MemoryMB"]);
        Assert.Equal((1, 32), await ReadAsync("idle"));
        Assert.Empty((await agent.Api.GetAsync("/v1/recommendations?job=idle")).AsArray());

        async Task<(int Version, int MemoryMb)> ReadAsync(string name)
        {
            var job = await agent.Api.GetAsync($"/v1/job/{name}");
            return ((int)job["Version"]!, (int)job["TaskGroups"]![0]!["Tasks"]![0]!["Resources"]!["MemoryMB"]!);
        }

        async Task<string> NomadAsync(params string[] command)
        {
            await using var nomad = PbmProcess.StartProgram("nomad", ["recommendation", command[0], $"-address=http://{agent.Api.Address}", .. command[1..]]);
            Assert.True(await nomad.EndAsync(RunningAgent.Patience) == 0, nomad.Output);
            return nomad.Output;
        }
    }

    private static string Job(string name, string check = "", string policy = "") => $$"""
        job "{{name}}" {
          group "web" {
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "{{check}} exec sleep 600"]
              }
              resources {
                cpu    = 500
                memory = 300
              }
              {{policy}}
            }
          }
        }
        """;
}
