using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Three regions with one agent each, on hosts of their own, so that the network between them can be cut.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class RegionsSpec(RegionsSpec.ThreeRegions regions, ITestOutputHelper output) : IClassFixture<RegionsSpec.ThreeRegions>, IDisposable
{
    private const int Eu = 0, Us = 1, Ap = 2;

    private readonly FederatedRegions _regions = regions.Regions;

    private IReadOnlyList<AgentApi> Apis => _regions.Apis;

    public void Dispose() => output.WriteLine(_regions.Output);

    [Fact]
    public async Task Everything_works_from_every_region_to_every_other_one()
    {
        for (var from = 0; from < Apis.Count; from++)
        {
            for (var to = 0; to < Apis.Count; to++)
            {
                if (from != to)
                    await _regions.UseAsync(from, to);
            }
        }
    }

    [Fact]
    public async Task A_region_that_is_cut_off_works_on_is_shown_as_unreachable_and_comes_back()
    {
        var before = DateTimeOffset.UtcNow;
        await _regions.CutAsync(Ap);

        var lost = await Eventually.DespiteHttpErrors.Or<KeyNotFoundException>().BecomesAsync(
            async () => (await HealthAsync(Eu))["ap"], r => (string?)r["Status"] == "unreachable", "the cut is noticed", TimeSpan.FromMinutes(3));
        Assert.InRange((DateTimeOffset)lost["UnreachableSince"]!, before, DateTimeOffset.UtcNow);
        using var refused = await Apis[Eu].Http.GetAsync("/v1/jobs?region=ap");
        Assert.Equal(HttpStatusCode.BadGateway, refused.StatusCode);
        Assert.Contains("\"ap\" is unreachable since", await refused.Content.ReadAsStringAsync());
        await Apis[Ap].RunAsync(FederatedRegions.Job("alone", "ap"));
        await Apis[Ap].RunningAsync("alone", 1, TimeSpan.FromMinutes(3));

        await _regions.CutAsync(Ap, isCut: false);
        await _regions.ConnectedAsync(TimeSpan.FromMinutes(3));
        Assert.Contains((await Apis[Eu].GetAsync("/v1/jobs?region=ap")).AsArray(), job => (string?)job!["ID"] == "alone");
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_server_that_restarts_while_another_region_is_away_finds_the_rest_and_then_that_region_again()
    {
        await _regions.CutAsync(Ap);
        await Eventually.DespiteHttpErrors.Or<KeyNotFoundException>().IsSoAsync(
            async () => (string?)(await HealthAsync(Eu))["ap"]["Status"] == "unreachable", "the cut is noticed", TimeSpan.FromMinutes(3));
        await _regions.Agent(Us).StopAsync();
        _regions.StartAgent(Us);

        await Eventually.DespiteHttpErrors.Or<KeyNotFoundException>().IsSoAsync(
            async () => (string?)(await HealthAsync(Eu))["us"]["Status"] == "healthy", "the restarted server is back", TimeSpan.FromMinutes(4));
        Assert.Equal("unreachable", (string?)(await HealthAsync(Eu))["ap"]["Status"]);

        await _regions.CutAsync(Ap, isCut: false);
        await _regions.ConnectedAsync(TimeSpan.FromMinutes(3));
    }

    [Fact]
    public async Task When_the_second_region_fails_the_others_wait_until_someone_unblocks_them_and_one_command_stops_all()
    {
        await Apis[Us].RunAsync(Rollout("fail_local"));
        await StatusesAsync("blocked", "failed", "blocked");

        var blocked = (await Apis[Ap].GetAsync("/v1/job/rollout/deployments?region=eu"))[0]!;
        await Apis[Ap].PutAsync($"/v1/deployment/unblock/{blocked["ID"]}?region=eu", new JsonObject());
        await StatusesAsync("successful", "failed", "blocked");

        await Apis[Ap].DeleteAsync("/v1/job/rollout?global=true");
        foreach (var api in Apis)
            await Eventually.DespiteHttpErrors.IsSoAsync(async () => (bool)(await api.GetAsync("/v1/job/rollout"))["Stop"]!, "the job is stopped");
    }

    private Task StatusesAsync(params string[] expected) => Eventually.DespiteHttpErrors.BecomesAsync(
        async () => string.Join(", ", await Task.WhenAll(Apis.Select(async api => (string?)(await api.GetAsync("/v1/job/rollout/deployments")).AsArray().FirstOrDefault()?["Status"]))),
        statuses => statuses == string.Join(", ", expected),
        $"the deployments are {string.Join(", ", expected)}",
        TimeSpan.FromMinutes(3));

    private Task<IReadOnlyDictionary<string, JsonNode>> HealthAsync(int region) => FederatedRegions.HealthAsync(Apis[region]);

    // A prestart task fails: on a busy machine, a main task may need longer than min_healthy_time to do so.
    private static string Rollout(string onFailure) => $$"""
        job "rollout" {
          multiregion {
            strategy {
              max_parallel = 1
              on_failure   = "{{onFailure}}"
            }
            region "eu" { count = 1 }
            region "us" {
              count = 1
              meta { fails = "yes" }
            }
            region "ap" { count = 1 }
          }
          update {
            min_healthy_time = "1s"
            health_check     = "task_states"
          }
          group "main" {
            count = 0
            restart {
              attempts = 0
              mode     = "fail"
            }
            reschedule {
              attempts  = 0
              unlimited = false
            }
            task "check" {
              driver = "raw_exec"
              lifecycle { hook = "prestart" }
              config {
                command = "/bin/sh"
                args    = ["-c", "[ \"$NOMAD_META_fails\" != yes ]"]
              }
              resources {
                cpu    = 10
                memory = 16
              }
            }
            task "main" {
              driver = "raw_exec"
              config {
                command = "/bin/sh"
                args    = ["-c", "exec sleep 900"]
              }
              resources {
                cpu    = 10
                memory = 16
              }
            }
          }
        }
        """;

    /// <summary>They start once for all tests.</summary>
    public sealed class ThreeRegions : IAsyncLifetime
    {
        public FederatedRegions Regions { get; } = new(("eu", 1), ("us", 1), ("ap", 1));

        public async Task InitializeAsync()
        {
            try
            {
                await Regions.StartAsync();
            }
            catch (TimeoutException e)
            {
                // xunit does not dispose what could not be initialized.
                var output = Regions.Output;
                await DisposeAsync();
                throw new InvalidOperationException($"{e.Message}\n{output}", e);
            }
        }

        public async Task DisposeAsync() => await Regions.DisposeAsync();
    }
}
