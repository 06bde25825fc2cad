using Actors.Server.Remoting;
using Akka.Actor;
using Akka.Remote;
using Akka.TestKit.Xunit2;
using Xunit;

namespace Actors.Server.Tests.Remoting;

public sealed class RemoteStatsSpecs() : TestKit("akka.test.single-expect-default = 30s")
{
    [Fact]
    public async Task A_member_that_connected_during_the_start_counts_once()
    {
        var (own, early, late) = (AddressOf("a"), AddressOf("b"), AddressOf("c"));
        var stats = Sys.ActorOf(Props.Create(() => new RemoteStatsActor()));

        stats.Tell(new AssociatedEvent(own, late, inbound: true));
        stats.Tell(new RemoteStatsActor.GetLines([early, late]), TestActor);

        const string Counts = "associated: 1 | disassociated: 0 | failed: 0 | quarantined: 0";
        Assert.Equal([$"{early} | {Counts}", $"{late} | {Counts}", "Count: 2 peers"], await ExpectMsgAsync<string[]>());
    }

    private static Address AddressOf(string host) => new("akka.tcp", "actors", host, 4648);
}
