using Actors.Testing;
using Actors.Testing.Tiers;
using Actors.Testing.Upgrades;
using Xunit.Abstractions;

namespace Actors.Cluster.Tests;

[Needs(Need.Builds, Need.Night)]
public sealed class UpgradeSpec(ITestOutputHelper output)
{
    /// <summary>The long tests write more, go back to the release, and limit how long writes pause.</summary>
    [Fact]
    public async Task A_region_of_the_last_release_is_upgraded_agent_by_agent_without_losing_writes_or_tasks()
    {
        var options = new UpgradeOptions(Builds.ReleasedProgram, PbmProcess.Program, IsEncrypted: true)
        {
            GoesBack = false,
            WritePause = TimeSpan.FromSeconds(1),
            WritesPerStep = 15,
            Tell = output.WriteLine,
        };

        var outcome = await UpgradeTest.RunAsync(options, CancellationToken.None);

        Assert.Empty(outcome.Problems);
    }
}
