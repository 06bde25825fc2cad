using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit.Abstractions;

namespace Actors.Long.Tests.Upgrades;

/// <summary>The migration guide, with real Nomad, Consul and Traefik.</summary>
public sealed class NomadMigrationTests(ITestOutputHelper log)
{
    [CondaFact("consul")]
    public async Task Jobs_move_from_Nomad_and_back_without_a_failed_request_a_lost_row_or_a_second_writer()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Scripts", "nomad-migration");
        await using var shell = PbmProcess.StartProgram("bash", [script, .. PbmProcess.CommandLineOf([])]);

        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(30));

        log.WriteLine(shell.Output);
        Assert.Equal(0, exitCode);
    }
}
