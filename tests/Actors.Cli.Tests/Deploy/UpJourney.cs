using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Deploy;

/// <summary><c>pbm up</c> takes the sample solution from its source to healthy instances.</summary>
[Needs(Need.Time)]
public sealed class UpJourney
{
    [Fact]
    public async Task A_solution_becomes_healthy_services_and_only_what_changed_restarts()
    {
        using var folder = new TemporaryFolder("pbm-up-");
        var source = SampleSolution.CopyTo(folder.At("source"));
        await using var agent = await SampleSolution.StartAgentAsync(folder);
        try
        {
            // Quotes and lines of a secret arrive as they are.
            await File.AppendAllTextAsync(Path.Combine(source, "deploy.hcl"), "service \"worker\" {\n  secrets = [\"Motto\"]\n}\n");
            var missing = await agent.PbmAsync("up", "-yes", source);
            Assert.Equal(1, missing.ExitCode);
            Assert.Contains("pbm var set nomad/jobs/notes Motto=<value>", missing.Output, StringComparison.Ordinal);
            Assert.Equal(0, (await agent.PbmAsync("var", "set", "nomad/jobs/notes", "Motto=\"Keep <it>\"\nsimple")).ExitCode);

            var first = await UpAsync(agent, source);
            Assert.Contains("Notes.Tests is a test project", first, StringComparison.Ordinal);
            Assert.Contains("+ web: 1 instance", first, StringComparison.Ordinal);
            Assert.Contains("worker  1 of 1 healthy on journey", first, StringComparison.Ordinal);
            Assert.Equal("Hello from Notes\n", await SampleSolution.ReadAsync(first));
            var before = await InstancesAsync(agent);

            Assert.Contains("web: unchanged", await UpAsync(agent, source), StringComparison.Ordinal);
            Assert.Equal(before, await InstancesAsync(agent));

            var program = Path.Combine(source, "Notes.Web", "Program.cs");
            await File.WriteAllTextAsync(program, (await File.ReadAllTextAsync(program)).Replace("}\\n\"", "} again\\n\"", StringComparison.Ordinal));
            var changed = await UpAsync(agent, source);
            Assert.Contains("~ web: new build", changed, StringComparison.Ordinal);
            Assert.Equal("Hello from Notes again\n", await SampleSolution.ReadAsync(changed));
            var after = await InstancesAsync(agent);
            Assert.Equal(before["worker"], after["worker"]);
            Assert.NotEqual(before["web"], after["web"]);

            var (exitCode, logs) = await agent.PbmAsync("logs", "-n", "200", "notes");
            Assert.True(exitCode == 0, logs);
            Assert.Matches(@"worker\[0\] \| Cleaned up, round 1", logs);
            Assert.Matches(@"worker\[0\] \| ""Keep <it>""\nworker\[0\] \| simple", logs);
            Assert.Matches(@"web\[0\] +\| .*Now listening on", logs);
            Assert.Contains("Deployed By", (await agent.PbmAsync("status", "notes")).Output, StringComparison.Ordinal);
        }
        finally
        {
            await agent.StopJobAsync("notes");
        }
    }

    // As on nodes without a container engine. No base image is needed.
    private static Task<string> UpAsync(RunningAgent agent, string source) => SampleSolution.UpAsync(agent, source, null, "-driver", "raw_exec");

    private static async Task<Dictionary<string, string>> InstancesAsync(RunningAgent agent) =>
        (await agent.Api.AllocationsAsync("notes")).Where(allocation => (string?)allocation["DesiredStatus"] == "run").ToDictionary(allocation => (string)allocation["TaskGroup"]!, allocation => (string)allocation["ID"]!);
}
