using Actors.Testing.Ledgers;
using Actors.Testing.Tiers;
using Xunit;
using Xunit.Abstractions;

namespace Actors.Docker.Tests;

/// <summary>A short round with a fixed seed. <c>tests/run -long Ledger</c> takes all kinds of steps, with new seeds and with three servers.</summary>
public sealed class LedgerJourney(ITestOutputHelper output)
{
    [Fact]
    [Needs(Need.Night)]
    public Task No_mix_of_commands_and_faults_loses_a_row()
    {
        string[] steps = ["scale", "rename-group", "rename-job", "revert", "settings", "restore", "restore-state", "lose-target", "move"];
        return LedgerRound.RunAsync(servers: 1, seed: 1, steps.Length, steps, output.WriteLine);
    }
}
