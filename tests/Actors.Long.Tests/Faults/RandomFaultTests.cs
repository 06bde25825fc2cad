using Actors.Testing;
using Actors.Testing.Commands;
using Actors.Testing.Faults;
using Actors.Testing.Soak;
using Actors.Testing.Torture;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Faults;

/// <summary>The random tests of <c>Actors.Cluster.Tests</c> with all kinds of faults, all drivers and larger regions.</summary>
public sealed class RandomFaultTests(ITestOutputHelper output)
{
    private const int KindsOfServerFaults = 20;

    private static bool IsExtended => RandomRuns.Length is not null;

    [Fact]
    public Task Servers_with_a_replicated_log_lose_no_write_after_any_kind_of_fault() => DisturbServersAsync(withoutDatabase: true);

    [Fact]
    public Task Servers_with_PostgreSQL_lose_no_write_after_any_kind_of_fault() => DisturbServersAsync(withoutDatabase: false);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task After_random_commands_with_new_seeds_the_region_is_as_its_model(int servers)
    {
        var options = new CommandsOptions(servers, Enumerable.InfiniteSequence(Seeds.Draw(output.WriteLine), 1))
        {
            Limit = RandomRuns.Length ?? TimeSpan.FromSeconds(30),
            Patience = TimeSpan.FromMinutes(2),
            Shortening = IsExtended ? TimeSpan.FromMinutes(10) : TimeSpan.Zero,
            Tell = output.WriteLine,
        };

        var outcome = await CommandsTest.RunAsync(options, CancellationToken.None);

        AssertNone(outcome.Problems);
        Assert.True(outcome.Accepted > 0, $"None of {outcome.Commands} commands was accepted.");
    }

    [Fact]
    public async Task A_large_region_in_churn_reaches_its_desired_state_after_kills_pauses_and_network_cuts()
    {
        var options = new SoakOptions(RandomRuns.Length ?? TimeSpan.FromSeconds(90), Seeds.Draw(output.WriteLine)) { Tell = output.WriteLine };

        var outcome = await SoakTest.RunAsync(options, CancellationToken.None);

        foreach (var figure in outcome.Figures)
            output.WriteLine($"{figure}");
        Assert.True(outcome.Problems.Count == 0, $"The logs are in {outcome.Logs}.\n{string.Join("\n\n", outcome.Problems)}");
        Assert.True(outcome.Figures.Single(figure => figure.Name == "accepted writes").Value > 0, "No write was accepted.");
    }

    [Fact]
    public async Task A_client_with_all_drivers_reaches_its_desired_state_after_random_kills_and_leaves_nothing_behind()
    {
        var length = RandomRuns.Length ?? TimeSpan.FromMinutes(1);
        var options = new TortureOptions(length, IsExtended ? 200 : 40, Seeds.Draw(output.WriteLine)) { AllDrivers = true, Tell = output.WriteLine };

        var outcome = await ClientTorture.RunAsync(options);

        output.WriteLine($"With {string.Join(", ", outcome.Drivers)}: {outcome}");
        AssertNone(outcome.Problems);
        Assert.True(outcome.TasksKilled > 0 && outcome.Changes > 0, "No task was killed, or no job was changed.");
    }

    private static void AssertNone(IReadOnlyList<string> problems) => Assert.True(problems.Count == 0, string.Join("\n\n", problems.Take(20)));

    /// <summary><c>ACTORS_FAULT</c> chooses kinds of faults, such as "full disk,late join".</summary>
    private Task DisturbServersAsync(bool withoutDatabase) => RandomRuns.RepeatAsync(output, async seed =>
    {
        var options = new FaultOptions(KindsOfServerFaults, seed)
        {
            WithoutDatabase = withoutDatabase,
            LongestFault = TimeSpan.FromSeconds(IsExtended ? 60 : 8),
            Only = Environment.GetEnvironmentVariable("ACTORS_FAULT"),
            Tell = line => output.WriteLine($"Seed {seed}, fault {line}"),
        };

        var outcome = await FaultTest.RunAsync(options, CancellationToken.None);

        AssertNone(outcome.Problems);
        Assert.True(outcome is { Writes: > 0, Requests: > 0, Placements: > 0 }, $"The region did no work: {outcome}");
        Assert.InRange(outcome.LongestRecovery, TimeSpan.Zero, TimeSpan.FromMinutes(1));
    });
}
