using System.Net;
using Actors.Client.Mesh;
using Actors.Contracts;
using Actors.Contracts.Link;
using Xunit;

namespace Actors.Client.Tests;

public sealed class MeshRulesTests
{
    private static readonly IPNetwork Range = IPNetwork.Parse("10.212.0.0/24");
    private static readonly NodeId Own = NodeId.From(Guid.NewGuid());
    private static readonly DateTimeOffset Now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);

    [Fact]
    public void A_node_keeps_its_address_until_another_node_has_it()
    {
        var first = MeshRules.ChooseAddress(Range, Own, null, [])!;

        Assert.Equal("10.212.0.9", MeshRules.ChooseAddress(Range, Own, "10.212.0.9", [Peer("10.212.0.8")]));
        Assert.NotEqual(first, MeshRules.ChooseAddress(Range, Own, first, [Peer(first)]));
        Assert.Equal(first, MeshRules.ChooseAddress(Range, Own, "10.99.0.1", []));
        Assert.Null(MeshRules.ChooseAddress(Range, Own, null, Enumerable.Range(1, 254).Select(last => Peer($"10.212.0.{last}"))));
    }

    [Theory]
    [InlineData("203.0.113.1", "203.0.113.2", "", "203.0.113.2:4651")]
    [InlineData("10.1.0.1", "10.2.0.2", "203.0.113.2", "10.2.0.2:4651")]
    [InlineData("203.0.113.1", "192.168.1.2", "", null)]
    [InlineData("203.0.113.1", "192.168.1.2", "203.0.113.2", "203.0.113.2:4651")]
    [InlineData("203.0.113.1", "192.168.9.2", "203.0.113.2", "192.168.9.2:4651")]
    public void A_peer_is_called_at_its_own_address_unless_it_is_behind_NAT(string own, string other, string outside, string? expected)
    {
        var peer = Peer("10.212.0.2");
        peer.AdvertisedAddress = other;
        peer.PublicAddress = outside;
        NodePeer[] all = [new() { NodeId = Own.ToString(), AdvertisedAddress = own }, peer];

        Assert.Equal(expected, Assert.Single(MeshRules.PeersOf(Own, Range, all, [IPNetwork.Parse("192.168.9.0/24")])).Endpoint);
    }

    [Theory]
    [InlineData(10, "peer gone remove")]
    [InlineData(300, "peer gone remove peer kept allowed-ips 10.212.0.2/32 persistent-keepalive 25 endpoint 203.0.113.2:4651")]
    public void An_endpoint_that_WireGuard_has_learned_stays_while_it_works(int handshakeAge, string expected)
    {
        var found = TunnelState.Parse($"""
            private\tpublic\t4651\toff
            kept\t(none)\t203.0.113.2:40000\t10.212.0.2/32\t{Now.ToUnixTimeSeconds() - handshakeAge}\t1\t1\t25
            gone\t(none)\t(none)\t10.212.0.3/32\t0\t0\t0\t25
            """.Replace(@"\t", "\t", StringComparison.Ordinal));

        Assert.Equal(expected, string.Join(' ', MeshRules.Compare([new TunnelPeer("kept", "10.212.0.2/32", "203.0.113.2:4651")], found.Peers, Now)));
    }

    private static NodePeer Peer(string address) => new() { NodeId = Guid.NewGuid().ToString(), MeshKey = address, MeshAddress = address, MeshPort = 4651 };
}
