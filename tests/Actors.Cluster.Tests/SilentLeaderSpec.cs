using System.Diagnostics;
using System.Text.Json.Nodes;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Servers that neither answer nor refuse: their connections stay open, and what is sent over them gets lost.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class SilentLeaderSpec(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly ThreeServers _region = new() { WithoutDatabase = true, Clients = 0, OnHosts = true };

    public Task InitializeAsync() => _region.InitializeAsync();

    public async Task DisposeAsync()
    {
        output.WriteLine(_region.Output);
        await _region.DisposeAsync();
    }

    [Fact]
    public Task The_others_replace_a_frozen_leader_soon() => The_others_write_again_soon("frozen");

    [Theory]
    [InlineData("cut off")]
    public async Task The_others_write_again_soon(string how)
    {
        var leader = await _region.LeaderAsync(askedOf: 0);
        int[] others = [(leader + 1) % 3, (leader + 2) % 3];
        if (how == "frozen")
            await _region.Process(leader).PauseAsync();
        else
            await Task.WhenAll(others.Select(other => _region.Hosts.CutAsync(leader, other)));

        // What was sent to the silent leader is answered only when its time is over.
        using var impatient = new AgentApi(_region.Servers[others[0]].Address, timeout: TimeSpan.FromSeconds(3));
        var silent = Stopwatch.StartNew();
        await Eventually.DespiteHttpErrors.IsSoAsync(
            async () => await impatient.PutAsync("/v1/namespace/after", new JsonObject { ["Name"] = "after" }) is not null, "a write is acknowledged", TimeSpan.FromSeconds(60));
        silent.Stop();
        output.WriteLine($"the next write was acknowledged {silent.Elapsed.TotalSeconds:0.0} s later");

        if (how == "frozen")
            await _region.Process(leader).ResumeAsync();
        Assert.InRange(silent.Elapsed.TotalSeconds, 0, 30);
    }

    [Fact]
    public async Task A_server_that_stands_still_again_and_again_remains_a_member()
    {
        // As on a machine that has too much to do: each time it would be removed and start anew, which is even more to do.
        var follower = (await _region.LeaderAsync(askedOf: 0) + 1) % 3;
        var busy = _region.Process(follower);
        foreach (var seconds in (int[])[4, 7, 12])
        {
            await busy.PauseForAsync(TimeSpan.FromSeconds(seconds));

            // The others must hear it in between, or two pauses are one long pause for them.
            await Task.WhenAll(Task.Delay(TimeSpan.FromSeconds(2)), _region.Servers[follower].GetWhenAvailableAsync("/v1/jobs"));
        }

        Assert.DoesNotContain("was removed from its cluster", busy.Output, StringComparison.Ordinal);
    }
}
