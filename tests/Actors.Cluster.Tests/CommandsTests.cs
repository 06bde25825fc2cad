using Actors.Testing.Commands;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>A few rounds of random commands with fixed seeds. The long tests draw new seeds.</summary>
public sealed class CommandsTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(1, new[] { 1, 2 })]
    [InlineData(3, new[] { 1 })]
    public async Task After_random_commands_of_many_callers_the_region_is_as_its_model(int servers, int[] seeds)
    {
        var options = new CommandsOptions(servers, seeds) { Patience = TimeSpan.FromMinutes(2), Tell = output.WriteLine };

        var outcome = await CommandsTest.RunAsync(options, CancellationToken.None);

        Assert.True(outcome.Problems.Count == 0, string.Join("\n\n", outcome.Problems));
        Assert.Equal(seeds.Length, outcome.Rounds);
        Assert.True(outcome.Accepted > 0);
    }
}
