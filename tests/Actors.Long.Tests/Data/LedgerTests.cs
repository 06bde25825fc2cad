using System.Diagnostics;
using System.Globalization;
using Actors.Testing;
using Actors.Testing.Ledgers;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Data;

/// <summary>Rounds with new seeds and new regions, for <c>ACTORS_MINUTES</c> (default: one round). <c>ACTORS_SEED</c> is the seed of the first.</summary>
public sealed class LedgerTests(ITestOutputHelper output)
{
    private const int StepsPerRound = 35;

    [Fact]
    public Task With_one_server_no_mix_of_commands_and_faults_loses_a_row() => RunAsync(servers: 1);

    [Fact]
    public Task With_three_servers_no_mix_of_commands_and_faults_loses_a_row() => RunAsync(servers: 3);

    private async Task RunAsync(int servers)
    {
        var minutes = double.Parse(Environment.GetEnvironmentVariable("ACTORS_MINUTES") ?? "0", CultureInfo.InvariantCulture);
        var (watch, seed) = (Stopwatch.StartNew(), Seeds.Draw(output.WriteLine));
        do
        {
            await LedgerRound.RunAsync(servers, seed++, StepsPerRound, only: null, output.WriteLine);
        }
        while (watch.Elapsed.TotalMinutes < minutes);
    }
}
