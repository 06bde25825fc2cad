using Xunit.Abstractions;

namespace Actors.Machines.Tests;

/// <summary>The two shortest outages. The command <c>outages</c> of the benchmarks has all.</summary>
[Collection(MachinesCollection.Name)]
public sealed class OutageJourney(MachinesFixture machines, ITestOutputHelper output) : Journey(machines, output)
{
    private Outages Outages => new(Machines, Output.WriteLine);

    [Fact]
    public Task Dropped_traffic_is_named_with_its_nodes_and_port() => Outages.DropTrafficAsync();

    [Fact]
    public Task A_crash_loop_is_named_with_the_last_words_of_the_program() => Outages.CrashProgramAsync();
}
