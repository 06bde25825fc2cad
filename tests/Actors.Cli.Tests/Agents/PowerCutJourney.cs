using Actors.Cli.Tests.Manual;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

/// <summary>Unlike <c>kill -9</c>, a power cut loses what was not synced. The steps are in the script <c>power-cut</c>.</summary>
[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class PowerCutJourney
{
    [Fact]
    public async Task A_node_returns_from_a_power_cut_with_its_identity_and_its_volume()
    {
        using var folder = new TemporaryFolder();
        string[] namespaces = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];
        var script = Repository.At("tests/Actors.Cli.Tests/Agents/power-cut");

        await using var run = PbmProcess.StartProgram("unshare", [.. namespaces, script, folder.Path, "dotnet", PbmProcess.Program]);

        Assert.True(await run.EndAsync(TimeSpan.FromMinutes(8)) == 0, run.Output);
    }
}
