using Actors.Agent;
using Actors.Agent.Configuration;
using Actors.Machine;

namespace Actors.Cli.Tests.Agents;

/// <summary>Which address an agent tells others.</summary>
public sealed class AddressSpecs
{
    [Theory]
    [InlineData("0.0.0.0", "10.0.0.1:4648", 4)]
    [InlineData("0.0.0.0", "127.0.0.1:4648", 1)]
    [InlineData("127.0.0.1", "10.0.0.1:4648", 1)]
    public async Task A_server_that_joins_other_machines_waits_for_an_address(string bind, string seed, int expectedLooks)
    {
        var settings = new AgentSettings { ServerEnabled = true, BindAddress = bind };
        var looks = 0;

        await AddressWait.WaitAsync(settings with { Server = settings.Server with { Seeds = [seed] } }, Look, TextWriter.Null, TimeProvider.System, CancellationToken.None);

        Assert.Equal(expectedLooks, looks);

        string Look() => ++looks < 4 ? "127.0.0.1" : "10.0.0.2";
    }

    [Theory]
    [InlineData("0.0.0.0", "2001:db8::1", "::")]
    [InlineData("0.0.0.0", "10.0.0.1", "0.0.0.0")]
    [InlineData("[2001:db8::1]", "2001:db8::1", "2001:db8::1")]
    public void An_agent_listens_where_it_tells_others_to_call(string bind, string advertised, string expected) => Assert.Equal(expected, AgentAddresses.Listen(bind, advertised));

    [Fact]
    public void Of_the_IPv6_addresses_the_stable_one_of_the_default_route_comes_first()
    {
        const string Addresses = """
            fd000000000000000000000000000001 03 40 00 80     eth1
            20010db8000000000000000000000001 02 40 00 01     eth0
            fe800000000000000000000000000002 02 40 20 80     eth0
            fd990000000000000000000000000002 02 40 00 00     eth0
            00000000000000000000000000000001 01 80 10 80       lo
            """;
        var any = new string('0', 32);
        var routes = $"{any} 00 {any} 00 {any} ffffffff 00000001 00000000 00200200 lo\n{any} 00 {any} 00 {any} 00000400 00000001 00000000 00000003 eth0\n";

        Assert.Equal(["fd99::2", "fd00::1"], Ipv6Addresses.Parse(Addresses, routes).Select(own => own.Address.ToString()));
    }
}
