using Actors.Machine;
using Actors.Testing.Tiers;

namespace Actors.Simulation.Tests;

/// <summary>The simulation limits its thread pool to one worker, so it needs a process of its own.</summary>
public sealed class HistoryTests
{
    /// <summary>These seeds have found real or planted faults. A new kind of step changes the histories that they stand for.</summary>
    private static readonly string[] Seeds = ["1", "4", "13", "35", "127", "747", "5021", "102195", "502147"];

    private static readonly string[] MoreSeeds =
        ["9", "21", "27", "31", "82", "107", "312", "594", "2577", "3086", "101401", "102533", "402769", "405719"];

    [Fact]
    public async Task Fixed_seeds_violate_no_invariant_and_give_the_same_trace_in_another_process()
    {
        var first = await SimulateAsync(Seeds);
        Assert.True(first.ExitCode == 0, first.Output + first.Error);

        var second = await SimulateAsync("13");
        Assert.Contains(Assert.Single(ListTraces(second)), ListTraces(first));
    }

    [Fact]
    [Needs(Need.Night)]
    public async Task The_other_fixed_seeds_violate_no_invariant()
    {
        var run = await SimulateAsync(MoreSeeds);

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
    }

    [Fact]
    public async Task Only_previews_expire_and_they_leave_nothing_behind()
    {
        var run = await SimulateAsync("-trace", "7", "10");

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Contains("preview shop-pr-12 is deployed", run.Output);
    }

    [Fact]
    public async Task CSI_volumes_get_no_second_writer_and_keep_no_attachment()
    {
        var run = await SimulateAsync("-csi", "1-40", "110831");

        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        Assert.Contains("attachment Detaching: ", run.Output);
    }

    private static IEnumerable<string> ListTraces(CommandOutcome run) => run.Output.Split('\n').Where(line => line.StartsWith("Seed ", StringComparison.Ordinal));

    private static Task<CommandOutcome> SimulateAsync(params string[] arguments) =>
        new HostCommand("dotnet", [typeof(World).Assembly.Location, .. arguments]) { Within = TimeSpan.FromMinutes(10) }.RunAsync(CancellationToken.None);
}
