using Actors.Testing;
using Actors.Testing.Soak;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>A short soak test. The long tests have a larger one.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class SoakTests(ITestOutputHelper output)
{
    [Fact]
    public async Task After_random_kills_pauses_and_network_cuts_the_actual_state_is_the_desired_state()
    {
        var options = new SoakOptions(TimeSpan.FromSeconds(60), Seeds.Draw(output.WriteLine)) { SimulatedClients = 60, Tell = output.WriteLine };
        var outcome = await SoakTest.RunAsync(options, CancellationToken.None);

        Assert.True(outcome.Problems.Count == 0, $"seed {options.Seed}, logs in {outcome.Logs}:\n{string.Join("\n", outcome.Problems)}");
        Assert.True(outcome.Figures.Single(figure => figure.Name == "accepted writes").Value > 0);
    }
}
