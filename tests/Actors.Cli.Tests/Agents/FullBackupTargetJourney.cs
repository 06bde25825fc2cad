using Actors.Machine;
using Actors.Testing;
using Actors.Testing.Tiers;

namespace Actors.Cli.Tests.Agents;

[Needs(Need.Root, Need.Programs, Need.Night)]
public sealed class FullBackupTargetJourney
{
    /// <summary>Restic 0.18 would retry for 15 minutes, which is longer than this test may take.</summary>
    [Fact]
    public async Task A_full_target_fails_the_backup_with_its_reason_and_the_next_one_succeeds()
    {
        using var folder = new TemporaryFolder("full-target-");
        var environment = new Dictionary<string, string> { ["PBM"] = PbmProcess.Program };
        var script = Manual.Repository.At("tests/Actors.Cli.Tests/Agents/full-backup-target");
        string[] isolated = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"];

        await using var shell = PbmProcess.StartProgram("unshare", [.. isolated, "bash", script, folder.Path], environment);

        Assert.True(await shell.EndAsync(TimeSpan.FromMinutes(12)) == 0, shell.Output);
        var failure = await File.ReadAllTextAsync(folder.At("failure"));
        Assert.Contains($"{Restic.RefusalPrefix}The disk of", failure, StringComparison.Ordinal);
        Assert.Equal(1, failure.AsSpan().Count("MiB left"));
    }
}
