using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Root, Need.Programs)]
public sealed class CsiJourney
{
    [Fact]
    public async Task A_job_writes_to_a_CSI_volume_that_outlives_its_folder_and_is_freed()
    {
        var script = Path.Combine(AppContext.BaseDirectory, "Cases", "life-cycle");
        await using var shell = PbmProcess.StartProgram("bash", [script, .. PbmProcess.CommandLineOf([])]);

        var exitCode = await shell.EndAsync(TimeSpan.FromMinutes(10));

        Assert.True(exitCode == 0, shell.Output);
    }
}
