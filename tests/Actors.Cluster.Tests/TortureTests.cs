using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Testing.Torture;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>A client whose agent, engine and tasks are killed at random while its allocations churn. The long tests use all drivers.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class TortureTests(ITestOutputHelper output)
{
    [Fact]
    [Needs(Need.Night)]
    public async Task After_random_kills_desired_is_actual_and_in_the_end_nothing_is_left()
    {
        var outcome = await ClientTorture.RunAsync(new TortureOptions(TimeSpan.FromSeconds(40), Allocations: 24, Seed: Seeds.Draw(output.WriteLine)));

        Assert.True(outcome.Problems.Count == 0, string.Join("\n", outcome.Problems));
        Assert.True(outcome.TasksKilled > 0 && outcome.Changes > 0, outcome.ToString());
    }
}
