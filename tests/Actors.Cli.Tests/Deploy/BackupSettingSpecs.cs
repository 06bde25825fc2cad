using Actors.Contracts.Volumes;
using Actors.JobSpec;

namespace Actors.Cli.Tests.Deploy;

/// <summary>The settings of backups in compose files and in <c>deploy.hcl</c>.</summary>
public sealed class BackupSettingSpecs : TestCompose
{
    [Fact]
    public void A_volume_gets_its_x_backup()
    {
        var backups = Valid(With("{ interval: 6h, before: redis-cli save }")).Backups;

        Assert.Equal(new BackupSettings { Interval = TimeSpan.FromHours(6), Before = ["redis-cli", "save"] }, backups["shop--data"]);
        Assert.Single(backups);
    }

    [Theory]
    [InlineData("{ interval: 1s }", "interval must be between")]
    [InlineData("{ intervall: 1h }", "intervall")]
    public void Mistakes_are_named(string settings, string message) => AssertSays(Create(With(settings)), message);

    [Fact]
    public void The_block_of_a_service_wins_and_its_commands_belong_to_the_first_volume()
    {
        var settings = DeployFile.Parse("service \"web\" {\n backup {\n keep_daily = 3\n dump = [\"pg_dumpall\"]\n }\n}", DeployFile.Name).Settings!;

        var backups = Valid(With("{ keep_daily: 9 }"), Target with { Settings = settings }).Backups;

        Assert.Equal(new BackupSettings { KeepDaily = 3, Dump = ["pg_dumpall"] }, backups["shop--data"]);
        Assert.Equal(new BackupSettings { KeepDaily = 3 }, backups["shop--archive"]);
    }

    private static string With(string settings) =>
        Service("volumes: ['data:/data', 'archive:/archive']") + $"\nvolumes:\n  archive:\n  data:\n    x-backup: {settings}";
}
