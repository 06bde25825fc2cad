using Actors.Testing.Commands;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

/// <summary>A few rounds of random commands with fixed seeds. The long tests draw new seeds.</summary>
[Needs(Need.Time)]
public sealed class CommandsTests(ITestOutputHelper output)
{
    [Fact]
    [Needs(Need.Night)]
    public Task After_random_commands_of_many_callers_one_server_is_as_its_model() => CompareWithModelAsync(servers: 1, [1, 2]);

    [Fact]
    [Needs(Need.Night)]
    public Task After_random_commands_of_many_callers_three_servers_are_as_their_model() => CompareWithModelAsync(servers: 3, [1]);

    private async Task CompareWithModelAsync(int servers, int[] seeds)
    {
        var options = new CommandsOptions(servers, seeds) { Patience = TimeSpan.FromMinutes(2), Tell = output.WriteLine };

        var outcome = await CommandsTest.RunAsync(options, CancellationToken.None);

        Assert.True(outcome.Problems.Count == 0, string.Join("\n\n", outcome.Problems));
        Assert.Equal(seeds.Length, outcome.Rounds);
        Assert.True(outcome.Accepted > 0);
    }
}
