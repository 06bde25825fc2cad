using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Testing;
using Actors.Testing.Tiers;
using Microsoft.Extensions.DependencyInjection;

namespace Actors.Sdk.Tests;

/// <summary>A service that knows the servers of one region and uses another.</summary>
[Needs(Need.Night)]
public sealed class RegionsTests : IAsyncLifetime
{
    private static readonly string[] Names = ["eu", "us"];

    private readonly TemporaryFolder _folder = new("actors-sdk-regions-");
    private readonly int[][] _ports = [FreePorts.Take(4), FreePorts.Take(4)];
    private readonly List<TestAgent> _agents = [];
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(8));

    public async Task InitializeAsync()
    {
        foreach (var (region, ports) in Names.Zip(_ports))
        {
            await File.WriteAllTextAsync(_folder.At($"{region}.hocon"), $"actors.ports.regions = {ports[3]}");
            _agents.Add(await TestAgent.StartAsync(ports, "-dev", "-region", region, "-node-name", region, "-config", _folder.At($"{region}.hocon")));
        }

        using var eu = new AgentApi($"127.0.0.1:{_ports[0][0]}");
        using var us = new AgentApi($"127.0.0.1:{_ports[1][0]}");
        await eu.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(3));
        await us.ReadyAsync(nodes: 1, TimeSpan.FromMinutes(3));
        await eu.PutAsync($"/v1/agent/join?address=127.0.0.1:{_ports[1][2]}", new System.Text.Json.Nodes.JsonObject());
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await eu.GetAsync("/v1/regions")).AsArray().Count == 2, "the regions know each other", TimeSpan.FromMinutes(1));
    }

    public async Task DisposeAsync()
    {
        foreach (var agent in _agents)
            await agent.DisposeAsync();

        _patience.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("akka")]
    [InlineData("http")]
    public async Task A_job_runs_in_the_region_that_it_names(string transport)
    {
        await using var services = new ServiceCollection().AddActors(o => o.Servers = [transport == "akka" ? $"127.0.0.1:{_ports[0][2]}" : $"http://127.0.0.1:{_ports[0][0]}"]).BuildServiceProvider();
        var eu = services.GetRequiredService<IRegionClient>();
        var us = eu.InRegion("us");

        var job = await eu.RunJobAsync("""
            job "there" {
              region = "us"
              group "g" {
                task "t" {
                  driver = "raw_exec"
                  config {
                    command = "/bin/sh"
                    args    = ["-c", "echo $NOMAD_REGION; exec sleep 600"]
                  }
                }
              }
            }
            """, cancellationToken: _patience.Token);

        Assert.Null((await eu.ReadAsync(new FindJob(job.Id), _patience.Token)).Report);
        var allocation = (await us.ReadAsync(new ListAllocations(job.Id), _patience.Token)).Allocations.Single();
        await foreach (var line in us.ReadLogsAsync(allocation.Id, "t", follow: true, cancellationToken: _patience.Token))
        {
            Assert.Equal("us", line);
            break;
        }

        await us.StopJobAsync(job.Id, purge: true, _patience.Token);

        // A job file without a region gets "global".
        var plain = await eu.ReadAsync(new ParseJob("job \"plain\" {\n type = \"batch\"\n task \"t\" {\n driver = \"raw_exec\"\n config { command = \"/bin/true\" }\n}\n}", ""), _patience.Token);
        await us.RegisterJobAsync(plain.Job, _patience.Token);
        Assert.Equal("us", (await us.ReadAsync(new FindJob(new JobId("default", "plain")), _patience.Token)).Report!.Job.Region);

        var refusal = await Assert.ThrowsAsync<RegionException>(() => eu.InRegion("mars").ReadAsync(new ListServers(), _patience.Token));
        Assert.Equal(RefusalKind.UnknownRegion, refusal.Kind);
        Assert.Contains("eu, us", refusal.Message, StringComparison.Ordinal);
    }
}
