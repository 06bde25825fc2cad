using System.Text.Json;

namespace Actors.Cli.Tests.Commands;

/// <summary>What <c>pbm server members</c> says during an upgrade. Server "a" answers.</summary>
public sealed class ServerMembersSpecs
{
    [Fact]
    public async Task A_downgrade_is_possible_while_a_server_of_the_earlier_release_runs()
    {
        var run = await ListAsync(Server("a", "9.2.3"), Server("b", "9.1.7"), Server("c", "9.1.7", region: "other"));

        Assert.Equal(["9.2.3", "9.1.7", "9.1.7"], BuildsIn(run));
        Assert.Contains("A downgrade to 9.1 is still possible", run.Error, StringComparison.Ordinal);
        Assert.Contains("Not upgraded yet: b.global.", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_downgrade_is_not_safe_without_one()
    {
        var run = await ListAsync(Server("a", "9.2.3"), Server("b", "9.2.1"));

        Assert.Contains("A downgrade is not safe", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("failed")]
    [InlineData("stopped")]
    public async Task A_downgrade_depends_on_the_return_of_one_that_is_away(string status)
    {
        var run = await ListAsync(Server("a", "9.2.3"), Server("b", "9.1.7", status));

        Assert.Contains("not running: b.global. A downgrade to 9.1 is possible if", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_promised_if_a_build_is_unknown() =>
        Assert.DoesNotContain("downgrade", (await ListAsync(Server("a", "9.2.3"), Server("b", "unknown"))).Error, StringComparison.Ordinal);

    // COMPAT(0.5): its servers report their own build for all servers of their region.
    [Theory]
    [InlineData("0.5.1719")]
    [InlineData("0.4.1548")]
    public async Task Builds_that_the_answering_server_has_only_guessed_are_unknown(string build)
    {
        var run = await ListAsync(Server("a", build), Server("b", build), Server("c", "0.6.3", region: "other"));

        Assert.Equal([build, "unknown", "0.6.3"], BuildsIn(run));
        Assert.Contains("is still possible", run.Error, StringComparison.Ordinal);
    }

    private static object Server(string name, string build, string status = "alive", string region = "global") => new
    {
        Name = $"{name}.{region}",
        Addr = "10.0.0.1",
        Port = 4648,
        Status = status,
        Tags = new { id = name, build, region, dc = "dc1", raft_vsn = "3", http_addr = "10.0.0.1:4646" },
    };

    private static IEnumerable<string> BuildsIn(PbmRun run) =>
        run.Output.Trim().Split('\n').Skip(1).Select(row => row.Split(' ', StringSplitOptions.RemoveEmptyEntries)[6]);

    private static async Task<PbmRun> ListAsync(params object[] servers)
    {
        await using var agent = await RecordedAgent.StartAsync();
        var members = JsonSerializer.Serialize(new { ServerName = "a", ServerRegion = "global", Members = servers });
        agent.Answers("/v1/status/leader", "\"10.0.0.1:4647\"").Answers("/v1/agent/members", members);
        return await agent.PbmAsync("server", "members");
    }
}
