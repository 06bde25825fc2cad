using Actors.Testing;
using Actors.Testing.Faults;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>Some faults of servers, with Raft and with PostgreSQL. The long tests have all of them.</summary>
[Needs(Need.Root, Need.Programs)]
public sealed class FaultTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nothing_is_lost_doubled_or_out_of_date_after_any_fault(bool withoutDatabase)
    {
        var options = new FaultOptions(Rounds: 3, Seeds.Draw(output.WriteLine))
        {
            WithoutDatabase = withoutDatabase,
            LongestFault = TimeSpan.FromSeconds(8),
            Only = Environment.GetEnvironmentVariable("ACTORS_FAULT"),
            Tell = output.WriteLine,
        };
        var outcome = await FaultTest.RunAsync(options, CancellationToken.None);

        Assert.True(outcome.Problems.Count == 0, $"seed {options.Seed}:\n{string.Join("\n", outcome.Problems)}");
        Assert.True(outcome is { Writes: > 0, Requests: > 0, Placements: > 0 });
    }
}
