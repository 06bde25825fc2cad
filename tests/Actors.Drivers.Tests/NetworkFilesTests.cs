using Actors.Drivers.Isolation;
using Xunit;

namespace Actors.Drivers.Tests;

public sealed class NetworkFilesTests
{
    private const string Stub = "nameserver 127.0.0.53\noptions edns0\n";
    private const string Remote = "nameserver 192.0.2.53\n";

    [Theory]
    [InlineData(Stub, Remote, Remote)]
    [InlineData(Remote, "nameserver 192.0.2.54\n", null)]
    [InlineData(Stub, "", null)]
    public void A_task_in_a_network_of_its_own_gets_the_servers_behind_a_local_one(string ofMachine, string upstream, string? expected) =>
        Assert.Equal(expected, NetworkFiles.ResolverOf(new TaskNetwork("/run/netns/web"), ofMachine, upstream));
}
