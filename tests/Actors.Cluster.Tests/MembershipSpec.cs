using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Servers that leave, pause, are cut off or killed: the region continues, and who belongs to it comes back by itself.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class MembershipSpec(ITestOutputHelper output)
{
    [Fact]
    public async Task A_leader_that_is_told_to_leave_hands_over_and_its_process_ends_for_good()
    {
        // The open connections of clients must not keep the process alive.
        await using var region = await RunningRegion.StartAsync(output, clients: 2);
        var leader = await region.Cluster.LeaderAsync(askedOf: 0);
        var other = region.Cluster.Servers[(leader + 1) % 3];

        var watch = Stopwatch.StartNew();
        await region.Cluster.Servers[leader].Http.PutAsync("/v1/operator/cmd", new StringContent("""{"Command":"cluster leave"}"""));
        var gap = await region.LongestWriteAsync(other, until: () => !region.Cluster.Process(leader).Running);
        output.WriteLine($"the process ended after {watch.Elapsed.TotalSeconds:0.0} s; the longest write meanwhile took {gap.TotalSeconds:0.0} s");

        Assert.Equal(0, await region.Cluster.Process(leader).EndAsync(TimeSpan.FromMinutes(3)));
        Assert.DoesNotContain($"server-{leader}", await RunningRegion.AliveAsync(other));
        Assert.NotEqual(leader, await region.Cluster.LeaderAsync(askedOf: (leader + 1) % 3));
    }

    [Fact]
    public async Task A_leader_that_was_paused_for_20_s_answers_no_stale_read_and_joins_again_in_the_same_process()
    {
        await using var region = await RunningRegion.StartAsync(output);
        var leader = await region.Cluster.LeaderAsync(askedOf: 0);
        var (paused, other) = (region.Cluster.Servers[leader], region.Cluster.Servers[(leader + 1) % 3]);

        await region.Cluster.Process(leader).PauseAsync();
        var pause = Stopwatch.StartNew();
        await region.WriteAsync(other, "meanwhile");
        output.WriteLine($"the next write was acknowledged {pause.Elapsed.TotalSeconds:0.0} s after the pause began");
        await Task.Delay(TimeSpan.FromSeconds(20) - pause.Elapsed is { Ticks: > 0 } rest ? rest : TimeSpan.Zero);
        await region.Cluster.Process(leader).ResumeAsync();

        var resumed = Stopwatch.StartNew();
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () =>
            {
                // An error is an honest answer, an old state is not.
                using var answer = await paused.Http.GetAsync("/v1/job/meanwhile");
                Assert.NotEqual(System.Net.HttpStatusCode.NotFound, answer.StatusCode);
                return answer.IsSuccessStatusCode && (await RunningRegion.AliveAsync(other)).Contains($"server-{leader}");
            },
            "the paused server is back",
            TimeSpan.FromMinutes(4));
        output.WriteLine($"it was back {resumed.Elapsed.TotalSeconds:0.0} s after the pause ended");
        await region.WriteAsync(paused, "after");
        Assert.True(region.Cluster.Process(leader).Running);
    }

    [Fact]
    public async Task After_the_network_between_all_servers_was_cut_for_a_minute_they_find_each_other_again()
    {
        await using var region = await RunningRegion.StartAsync(output, onHosts: true);
        (int, int)[] links = [(0, 1), (0, 2), (1, 2)];

        foreach (var (one, other) in links)
            await region.Cluster.Hosts.CutAsync(one, other);
        await Task.Delay(TimeSpan.FromSeconds(60));
        foreach (var (one, other) in links)
            await region.Cluster.Hosts.HealAsync(one, other);

        var healed = Stopwatch.StartNew();
        var writes = region.Cluster.Servers.Select((server, i) => region.WriteAsync(server, $"after-{i}")).ToList();
        await await Task.WhenAny(writes);
        output.WriteLine($"the first write was acknowledged {healed.Elapsed.TotalSeconds:0.0} s after the network was back");
        await Task.WhenAll(writes);
        foreach (var server in region.Cluster.Servers)
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await RunningRegion.AliveAsync(server)).Count == 3, "all servers are back", TimeSpan.FromMinutes(4));
        output.WriteLine($"all servers were back {healed.Elapsed.TotalSeconds:0.0} s after the network was");
    }

    [Fact]
    public async Task After_all_servers_were_killed_any_two_of_them_continue()
    {
        await using var region = await RunningRegion.StartAsync(output);
        await region.WriteAsync(region.Cluster.Servers[0], "before");
        for (var i = 0; i < 3; i++)
            await region.Cluster.KillServerAsync(i);

        // The first seed stays away.
        var started = Stopwatch.StartNew();
        region.Cluster.StartServer(1);
        region.Cluster.StartServer(2);

        await region.WriteAsync(region.Cluster.Servers[2], "after");
        output.WriteLine($"the first write was acknowledged {started.Elapsed.TotalSeconds:0.0} s after the start");
        await region.Cluster.Servers[1].GetWhenAvailableAsync("/v1/job/before");
    }

    [Fact]
    public async Task A_server_that_failed_for_good_is_removed_from_every_list()
    {
        await using var region = await RunningRegion.StartAsync(output);
        await region.Cluster.KillServerAsync(2);
        var (one, other) = (region.Cluster.Servers[0], region.Cluster.Servers[1]);
        await Eventually.DespiteHttpErrors.IsSoAsync(async () => await RunningRegion.AliveAsync(one) is ["server-0", "server-1"], "it is missed");

        var alive = await Assert.ThrowsAsync<HttpRequestException>(() => one.PutAsync("/v1/agent/force-leave?node=server-1", new JsonObject()));
        Assert.Contains("server-1 is alive", alive.Message);
        await one.PutAsync("/v1/agent/force-leave?node=server-2", new JsonObject());

        foreach (var server in (AgentApi[])[one, other])
            await Eventually.DespiteHttpErrors.IsSoAsync(
                async () => (await server.GetAsync("/v1/agent/members"))["Members"]!.AsArray().Count == 2, "it is no longer listed");
    }

    /// <summary>Three servers that take jobs.</summary>
    private sealed class RunningRegion : IAsyncDisposable
    {
        private readonly ITestOutputHelper _output;

        private RunningRegion(ThreeServers cluster, ITestOutputHelper output) => (Cluster, _output) = (cluster, output);

        public ThreeServers Cluster { get; }

        public static async Task<RunningRegion> StartAsync(ITestOutputHelper output, bool onHosts = false, int clients = 0)
        {
            var region = new RunningRegion(new ThreeServers { OnHosts = onHosts, Clients = clients }, output);
            await region.Cluster.InitializeAsync();
            return region;
        }

        public static async Task<IReadOnlyList<string>> AliveAsync(AgentApi server) =>
            [.. (await server.GetAsync("/v1/agent/members"))["Members"]!.AsArray().Where(m => (string?)m!["Status"] == "alive").Select(m => ((string)m!["Name"]!).Split('.')[0])];

        /// <summary>Registers a job without tasks to run, again and again until it is acknowledged.</summary>
        public Task WriteAsync(AgentApi server, string name) => Eventually.DespiteHttpErrors.IsSoAsync(
            async () =>
            {
                await server.RunAsync($$"""job "{{name}}" { group "main" { count = 0  task "sleep" { driver = "raw_exec"  config { command = "/bin/true" } } } }""");
                return true;
            },
            $"{server.Address} takes job {name}",
            TimeSpan.FromMinutes(4));

        /// <summary>Writes one job after another.</summary>
        /// <returns>The longest time that one took.</returns>
        public async Task<TimeSpan> LongestWriteAsync(AgentApi server, Func<bool> until)
        {
            var longest = TimeSpan.Zero;
            for (var n = 0; !until(); n++)
            {
                var watch = Stopwatch.StartNew();
                await WriteAsync(server, $"write-{n}");
                longest = watch.Elapsed > longest ? watch.Elapsed : longest;
            }

            return longest;
        }

        public async ValueTask DisposeAsync()
        {
            _output.WriteLine(Cluster.Output);
            await Cluster.DisposeAsync();
        }
    }
}
