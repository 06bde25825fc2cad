using Actors.Clustering;
using Akka.Actor;

namespace Actors.Sdk.Tests.Clusters;

/// <summary>Which cluster a node joins, and when it may found one.</summary>
public sealed class FoundingSpecs
{
    private static readonly Address A = new("akka.tcp", "shop", "10.0.0.1", 20000);
    private static readonly Address B = new("akka.tcp", "shop", "10.0.0.2", 20000);
    private static readonly Address C = new("akka.tcp", "shop", "10.0.0.3", 20000);

    private readonly MemoryRegion _region = new();

    [Fact]
    public async Task Of_nodes_that_start_together_and_do_not_see_each_other_one_founds_the_cluster()
    {
        var (a, b) = (Node(A), Node(B));
        Assert.Equal(A, await a.ChooseSeedAsync([]));
        Assert.Null(await b.ChooseSeedAsync([]));
        Assert.Equal(A, await b.ChooseSeedAsync([new Peer(C, null), new Peer(A, a.ClusterId)]));
        Assert.Equal(a.ClusterId, b.ClusterId);
    }

    [Fact]
    public async Task A_node_that_reaches_no_member_founds_nothing_while_any_member_lives()
    {
        var (a, b, c) = (Node(A), Node(B), Node(C));
        await a.ChooseSeedAsync([]);
        await b.ChooseSeedAsync([new Peer(A, a.ClusterId)]);

        // The founder has died.
        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            _region.Time.Advance(MemoryRegion.Ttl);
            Assert.Null(await c.ChooseSeedAsync([new Peer(B, null)]));
            Assert.True(await b.RenewAsync());
        }

        _region.Time.Advance(2 * MemoryRegion.Ttl);
        Assert.Equal(C, await c.ChooseSeedAsync([new Peer(B, null)]));
    }

    [Fact]
    public async Task After_an_outage_of_the_region_members_get_their_lock_back_before_a_new_node_takes_it()
    {
        var (a, b) = (Node(A), Node(B));
        await a.ChooseSeedAsync([]);
        await b.ChooseSeedAsync([new Peer(A, null)]);
        b.RegionFailed();
        _region.Time.Advance(TimeSpan.FromHours(1));

        Assert.Null(await b.ChooseSeedAsync([new Peer(A, null)]));
        Assert.True(await a.RenewAsync());
    }

    [Fact]
    public async Task A_cluster_that_was_replaced_learns_it_and_gets_no_members()
    {
        var (a, b, c) = (Node(A), Node(B), Node(C));
        await a.ChooseSeedAsync([]);
        _region.Time.Advance(2 * MemoryRegion.Ttl);
        await b.ChooseSeedAsync([]);

        Assert.False(await a.RenewAsync());
        Assert.Equal(B, await c.ChooseSeedAsync([new Peer(A, a.ClusterId), new Peer(B, b.ClusterId)]));
    }

    [Fact]
    public async Task A_node_that_has_asked_to_join_one_cluster_never_founds_or_joins_another()
    {
        var b = Node(B);
        await b.ChooseSeedAsync([new Peer(A, "first")]);
        _region.Time.Advance(TimeSpan.FromHours(1));

        Assert.Null(await b.ChooseSeedAsync([]));
        Assert.Null(await b.ChooseSeedAsync([new Peer(C, "second")]));
    }

    [Fact]
    public async Task The_last_member_makes_room_for_a_new_cluster_at_once()
    {
        var a = Node(A);
        await a.ChooseSeedAsync([]);
        await a.ReleaseAsync();
        Assert.Equal(B, await Node(B).ChooseSeedAsync([]));
    }

    private ClusterLock Node(Address address) => new(_region, "cluster", address, MemoryRegion.Ttl, _region.Time);
}
