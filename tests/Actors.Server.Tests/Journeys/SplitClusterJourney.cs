using Actors.Contracts.Jobs;
using Actors.Server.Hosting;
using Actors.Server.Tests.Hosting;
using Actors.Testing;
using Actors.Testing.Tiers;
using Akka.Cluster;
using Akka.Cluster.Tools.Singleton;
using Xunit;

namespace Actors.Server.Tests.Journeys;

[Collection("clusters")]
[Needs(Need.Night)]
public sealed class SplitClusterJourney
{
    [Fact]
    public async Task A_server_and_the_others_that_took_each_other_for_lost_find_together_again()
    {
        // The test decides who is down. The resolver would do so 2 s after the loss is noticed, and end the smaller side.
        await using var cluster = new TestCluster { Hocon = "akka.cluster.split-brain-resolver.stable-after = 10 minutes" };
        await cluster.GrowAsync(3);
        var (one, others) = (cluster.Servers[2], cluster.Servers.Take(2).ToList());
        var (own, theirs, address) = (ClusterOf(one), others.ConvertAll(ClusterOf), TestCluster.AddressOf(one));
        await cluster.CutAsync(one);
        await Eventually.IsSoAsync(
            () => Task.FromResult(own.State.Unreachable.Count == 2 && theirs.TrueForAll(c => c.State.Unreachable.Count == 1)),
            "nobody hears the other side",
            TestServer.Patience);
        foreach (var other in theirs)
        {
            own.Down(other.SelfAddress);
            other.Down(address);
        }

        // The single server leaves its own cluster after some seconds, however far the others are.
        await Eventually.IsSoAsync(() => Task.FromResult(own.State.Members.Count == 1), "the server has a cluster of its own", TestServer.Patience);
        await Eventually.IsSoAsync(() => Task.FromResult(theirs.TrueForAll(c => c.State.Members.Count == 2)), "the others have theirs", TestServer.Patience);
        await cluster.HealAsync(one);

        await Eventually.IsSoAsync(
            () => Task.FromResult(cluster.Servers.TrueForAll(server => ClusterOf(server).UpServers().Count() == 3)),
            "all are in one cluster",
            TestServer.Patience);
        Assert.All(theirs, c => Assert.False(c.IsTerminated));
    }

    [Theory]
    [InlineData("/system/sharding/jobsCoordinator")]
    [InlineData("/user/leader")]
    public async Task The_oldest_server_joins_again_when_it_has_handed_over_what_only_it_runs(string singleton)
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var server = cluster.Servers[0];
        var system = server.Node.Latest!.System;

        // As an older server asks that appears in the cluster, and then is gone.
        var handOver = typeof(ClusterSingletonManager).Assembly.GetType("Akka.Cluster.Tools.Singleton.HandOverToMe", throwOnError: true)!.GetProperty("Instance")!.GetValue(null);
        system.ActorSelection(singleton).Tell(handOver);

        await system.WhenTerminated.WaitAsync(TestServer.Patience);
        await Eventually.IsSoAsync(
            () => Task.FromResult(server.Node.Current is { } next && next.System != system), "the server is ready again", TestServer.Patience);
        await server.SendAsync<JobChanged>(c => new RegisterJob(c, Samples.Id("web"), Samples.Service("web")));
    }

    private static Cluster ClusterOf(TestServer server) => Cluster.Get(server.Node.Latest!.System);
}
