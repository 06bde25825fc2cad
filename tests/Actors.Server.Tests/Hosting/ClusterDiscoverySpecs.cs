using Actors.Server.Hosting;
using Akka.Actor;
using Xunit;

namespace Actors.Server.Tests.Hosting;

public sealed class ClusterDiscoverySpecs
{
    private static readonly Address[] Servers = [.. Enumerable.Range(1, 3).Select(i => new Address("akka.tcp", "actors", $"10.0.0.{i}", 4648))];

    private readonly SteppedTime _time = new();

    [Fact]
    public void A_server_that_is_configured_alone_begins_at_once() =>
        Assert.IsType<JoinDecision.Begin>(new ClusterDiscovery(Servers[0], () => 2, _time).Decide([]));

    [Fact]
    public void The_first_server_waits_for_a_majority_and_says_who_is_missing()
    {
        var discovery = Discovery(0);

        Assert.Equal("a majority of 2 servers, with 1 available and no answer from 10.0.0.2:4648, 10.0.0.3:4648", Assert.IsType<JoinDecision.Wait>(discovery.Decide(Servers)).Reason);

        discovery.Answered(Servers[2], null);
        Assert.IsType<JoinDecision.Begin>(discovery.Decide(Servers));
    }

    [Fact]
    public void Without_the_first_server_the_next_one_begins()
    {
        var (second, third) = (Discovery(1), Discovery(2));
        second.Answered(Servers[2], null);
        third.Answered(Servers[1], null);

        Assert.Contains("10.0.0.2:4648", Assert.IsType<JoinDecision.Wait>(third.Decide(Servers)).Reason, StringComparison.Ordinal);
        Assert.IsType<JoinDecision.Begin>(second.Decide(Servers));
    }

    [Fact]
    public void A_server_that_was_asked_by_an_earlier_one_lets_it_begin_and_one_that_has_begun_tells_it_so()
    {
        var discovery = Discovery(1);
        discovery.Answered(Servers[2], null);

        Assert.False(discovery.Asked(Servers[0]));
        Assert.IsType<JoinDecision.Wait>(discovery.Decide(Servers));

        _time.Step(TimeSpan.FromMinutes(1));
        discovery.Answered(Servers[2], null);
        Assert.IsType<JoinDecision.Begin>(discovery.Decide(Servers));
        Assert.True(discovery.Asked(Servers[0]));
    }

    [Fact]
    public void The_largest_cluster_is_joined_whoever_is_there()
    {
        var discovery = Discovery(0);
        discovery.Answered(Servers[1], [Servers[1]]);
        discovery.Answered(Servers[2], [Servers[1], Servers[2]]);

        Assert.Equal([Servers[2], Servers[1]], Assert.IsType<JoinDecision.Join>(discovery.Decide(Servers)).Members);
    }

    [Fact]
    public void A_server_that_the_others_do_not_know_only_joins()
    {
        var discovery = Discovery(2);
        discovery.Answered(Servers[0], null);
        discovery.Answered(Servers[1], null);

        Assert.Contains("10.0.0.3:4648 is not among them", Assert.IsType<JoinDecision.Wait>(discovery.Decide(Servers[..2])).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_two_clusters_that_began_apart_exactly_one_is_left_behind()
    {
        var (first, second) = (Discovery(0), Discovery(1));
        first.Answered(Servers[1], [Servers[1]]);
        second.Answered(Servers[0], [Servers[0]]);

        Assert.False(first.IsLeftBehind([Servers[0]]));
        Assert.True(second.IsLeftBehind([Servers[1]]));

        first.Answered(Servers[1], [Servers[1], Servers[2]]);
        Assert.True(first.IsLeftBehind([Servers[0]]));
        Assert.False(second.IsLeftBehind([Servers[1], Servers[2]]));
    }

    [Fact]
    public void A_server_that_the_others_removed_while_it_joined_finds_out()
    {
        var discovery = Discovery(0);
        discovery.Answered(Servers[1], [Servers[1], Servers[2]]);
        Assert.False(discovery.IsLeftBehind([Servers[0], Servers[1], Servers[2]]));
        Assert.True(discovery.IsLeftOut());

        discovery.Answered(Servers[1], [Servers[0], Servers[1], Servers[2]]);
        Assert.False(discovery.IsLeftOut());
    }

    [Theory]
    [InlineData("10.0.0.1", "localhost:4648", true)]
    [InlineData("10.0.0.1", "localhost:5648", false)]
    [InlineData("127.0.0.2", "localhost:4648", false)]
    public async Task A_server_recognizes_its_own_name_at_a_loopback_address(string host, string seed, bool isSelf)
    {
        var self = Servers[0].WithHost(host);

        var resolved = await SeedAddresses.ResolveAsync(SeedAddresses.Parse(seed, self), self, CancellationToken.None);

        Assert.Equal(isSelf, resolved == self);
    }

    private ClusterDiscovery Discovery(int self) => new(Servers[self], () => 2, _time);

    private sealed class SteppedTime : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public void Step(TimeSpan by) => _ticks += by.Ticks;
    }
}
