using System.Net;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Faults;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Three servers without a database: whatever is killed, what was acknowledged is there.</summary>
public sealed class ReplicatedLogSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0 };

    public Task InitializeAsync() => _region.InitializeAsync();

    public async Task DisposeAsync()
    {
        output.WriteLine(_region.Output);
        await _region.DisposeAsync();
    }

    [Fact]
    public async Task Writes_continue_without_the_leader_and_a_stopped_server_stays_listed()
    {
        await using var writes = new AcknowledgedWrites(_region, writers: 2);
        await writes.MoreAsync(10);
        var leader = await _region.LeaderAsync(askedOf: 0);

        await _region.KillServerAsync(leader);
        await writes.MoreAsync(10);

        await writes.StopAsync();
        _region.StartServer(leader);
        await _region.Servers[leader].ReadyAsync();
        Assert.Empty(await writes.FindProblemsAsync());

        await _region.WaitForMembersAsync();
        await _region.StopServerAsync(leader);
        var other = _region.Servers[(leader + 1) % 3];
        await Eventually.DespiteHttpErrors.BecomesAsync(
            async () => (await other.GetAsync("/v1/agent/members"))["Members"]!.AsArray().Select(member => (string?)member!["Status"]).ToList(),
            statuses => statuses.Count == 3 && statuses[leader] == "stopped",
            "the server is listed as stopped");
        using var health = await other.Http.GetAsync("/v1/operator/autopilot/health");
        Assert.Equal(HttpStatusCode.TooManyRequests, health.StatusCode);
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Leadership_passes_to_the_server_at_an_address_that_autopilot_shows()
    {
        var next = (await _region.LeaderAsync(askedOf: 0) + 1) % 3;
        var server = _region.Servers[next];
        var health = await server.GetAsync("/v1/operator/autopilot/health");

        await server.PutAsync($"/v1/operator/raft/transfer-leadership?address={health["Servers"]![next]!["Address"]}", new JsonObject());

        Assert.Equal(next, await _region.LeaderAsync(askedOf: next));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task Acknowledged_writes_survive_kill_9_of_the_leader_of_two_and_of_all_servers()
    {
        await using var writes = new AcknowledgedWrites(_region, writers: 4);
        await writes.MoreAsync(50);

        int[][] rounds = [[await _region.LeaderAsync(askedOf: 0)], [0, 1], [0, 1, 2]];
        foreach (var killed in rounds)
        {
            writes.Restart();
            foreach (var server in killed)
                await _region.KillServerAsync(server);
            if (killed.Length == 1)
                await writes.MoreAsync(10);
            output.WriteLine($"killed {string.Join(", ", killed)}: {writes.Count} acknowledged, longest gap {writes.LongestGap.TotalSeconds:0.0} s");
            foreach (var server in killed)
                _region.StartServer(server);
            await writes.MoreAsync(30);
            output.WriteLine($"started {string.Join(", ", killed)}: {writes.Count} acknowledged, longest gap {writes.LongestGap.TotalSeconds:0.0} s");
        }

        await writes.StopAsync();
        foreach (var server in _region.Servers)
            await server.ReadyAsync();
        Assert.Empty(await writes.FindProblemsAsync());
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task A_server_that_lost_its_disk_gets_everything_back_and_then_counts_for_the_majority()
    {
        await using (var writes = new AcknowledgedWrites(_region, writers: 2))
            await writes.MoreAsync(20);
        var lost = (await _region.LeaderAsync(askedOf: 0) + 1) % 3;
        var other = Enumerable.Range(0, 3).First(i => i != lost);

        await _region.KillServerAsync(lost);
        Directory.Delete(_region.DataOf(lost), recursive: true);
        _region.StartServer(lost);
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => (await _region.Servers[lost].GetAsync("/v1/operator/raft/configuration"))["Servers"]!.AsArray().Count(s => (bool)s!["Voter"]!) == 3
                && (await _region.Servers[lost].GetAsync("/v1/jobs")).AsArray().Count >= 20,
            "it is a member with all jobs",
            TimeSpan.FromMinutes(4));
        await _region.KillServerAsync(other);

        await using var more = new AcknowledgedWrites(_region, writers: 1, "after");
        await more.MoreAsync(5);
    }
}
