using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>The two shortest outages. The long tests have four more.</summary>
[Collection(MachinesCollection.Name)]
[Needs(Need.Night)]
public sealed class OutageJourney(MachinesFixture machines, ITestOutputHelper output) : Journey(machines, output)
{
    private Outages Outages => new(Machines, Output.WriteLine);

    [Fact]
    public async Task Dropped_traffic_is_named_with_its_nodes_and_port()
    {
        var cause = $"Node b cannot reach port {await Machines.FindPortAsync("db")} of node c";
        await Outages.BreakAsync(
            () => Machines.Database.RunAsync(
                "nft 'table ip provider { chain drops { type filter hook prerouting priority raw; tcp dport 20000-32000 drop; }; }'"),
            cause,
            () => Machines.Database.RunAsync("nft delete table ip provider"),
            "pbm doctor");
    }

    [Fact]
    public Task A_crash_loop_is_named_with_the_last_words_of_the_program() => Outages.BreakAsync(
        () => Machines.Web.RunAsync($"{Outages.InWeb} touch /state/crash"),
        "The licence file is missing",
        () => Machines.Web.RunAsync("rm /var/lib/actors/host_volumes/*/crash"));
}
