using Actors.Testing;
using Akka;
using Akka.Actor;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class ClusterCommandsSpecs
{
    [Fact]
    public async Task The_grammar_shows_the_cluster_its_actors_and_its_shards()
    {
        await using var server = await TestServer.StartAsync();

        var members = await LinesAsync(server, "cluster show");
        Assert.Contains("server-1", members[0], StringComparison.Ordinal);
        Assert.Contains("up | reachable | leader", members[0], StringComparison.Ordinal);
        Assert.Equal("Count: 1 nodes", members[^1]);
        await Eventually.IsSoAsync(async () => (await LinesAsync(server, "actor hierarchy")).Exists(l => l.EndsWith("/user/leader/singleton/term/scheduler", StringComparison.Ordinal)), "the leader's scheduler is listed");
        Assert.All(await LinesAsync(server, "actor hierarchy -s /user/leader"), l => Assert.StartsWith("/user/leader", l.Trim(), StringComparison.Ordinal));
        Assert.Equal(["evaluations", "jobs", "nodes"], await LinesAsync(server, "cluster-sharding list-regions"));
        Assert.Contains(await LinesAsync(server, "cluster-sharding region-stats"), l => l.StartsWith("jobs:", StringComparison.Ordinal));
        Assert.Contains(await LinesAsync(server, "cluster-sharding list-shards"), l => l == "jobs");
    }

    [Fact]
    public async Task Addresses_may_be_written_as_in_seed_nodes_and_logs()
    {
        await using var server = await TestServer.StartAsync();
        var address = server.Node.Latest!.Address;

        Assert.Equal(["/user/leader is alive"], await LinesAsync(server, "actor alive -p akka://actors/user/leader"));
        Assert.NotEmpty(await LinesAsync(server, $"actor hierarchy -s {address}/user/leader"));
        var refusal = await Assert.ThrowsAsync<ArgumentException>(() => LinesAsync(server, $"cluster forget -a {address.WithHost("server-1")}"));
        Assert.Contains("server-1 is alive", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cluster shwo", "cluster show")]
    [InlineData("cluster join", "-a <address>")]
    [InlineData("cluster join -a akka.tcp://actors@127.0.0.1:1", "-join")]
    [InlineData("cluster down -a here", "akka.tcp://actors@")]
    [InlineData("cluster down -a akka.tcp://actors@10.9.9.9:4648", "not a member")]
    [InlineData("actor hierarchy -s /nowhere", "/nowhere")]
    public async Task A_wrong_command_is_answered_with_what_was_expected(string command, string expected)
    {
        await using var server = await TestServer.StartAsync();

        var error = await Assert.ThrowsAsync<ArgumentException>(() => LinesAsync(server, command));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cluster leave")]
    [InlineData("cluster down -a {0}")]
    [InlineData("cluster join -a {0}")]
    public async Task A_server_that_is_about_to_join_its_cluster_again_refuses_changes_that_it_would_forget(string command)
    {
        await using var server = await TestServer.StartAsync();
        var system = server.Node.Latest!;
        var shutdown = CoordinatedShutdown.Get(system.System);
        var answered = new TaskCompletionSource<Done>();
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "wait for the answer", () => answered.Task);
        _ = shutdown.Run(CoordinatedShutdown.ClusterDowningReason.Instance);

        var line = command.Replace("{0}", system.Address.ToString(), StringComparison.Ordinal);
        var refusal = await Record.ExceptionAsync(() => LinesAsync(server, line));
        answered.SetResult(Done.Instance);

        Assert.Contains("Try again", Assert.IsType<ArgumentException>(refusal).Message, StringComparison.Ordinal);
    }

    private static async Task<List<string>> LinesAsync(TestServer server, string command)
    {
        var lines = new List<string>();
        await foreach (var line in server.Commands.ExecuteAsync(command, CancellationToken.None))
            lines.Add(line);
        return lines;
    }
}
