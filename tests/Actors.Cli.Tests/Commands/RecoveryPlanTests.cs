using Actors.Cli.Commands.Operators;
using Actors.Contracts.Volumes;
using Actors.Server.Backups;

namespace Actors.Cli.Tests.Commands;

public sealed class RecoveryPlanTests
{
    private static readonly DateTimeOffset Now = new(2026, 5, 24, 10, 30, 0, TimeSpan.Zero);

    [Fact]
    public void The_plan_says_for_each_volume_what_comes_back()
    {
        var backup = new VolumeBackup("1", Now.AddHours(-5), 1, TimeSpan.Zero, IsDump: false);
        RecoveredVolume[] volumes =
        [
            new(Volume("new"), IsInTarget: false),
            new(Volume("db", backup), IsInTarget: true),
            new(Volume("gone", backup), IsInTarget: false),
            new(Volume("large", backup with { IsDump = true }), IsInTarget: true),
        ];

        Assert.Equal(
            """
            The state is from 2026-06-23 10:30:00 UTC (in the future, so a clock is or was wrong), at index 70. Jobs: 2. Later changes are lost.

            Volume  Namespace  Last Backup
            db      shop       2026-05-24 05:30:00 UTC (5 h ago)
            gone    shop       2026-05-24 05:30:00 UTC (5 h ago); missing in the target
            large   shop       2026-05-24 05:30:00 UTC (5 h ago); a dump, which you must restore yourself
            new     shop       none; the data is lost
            """,
            RecoverCommand.Describe(new RecoveryPlan("1", Now.AddDays(30), 70, 2, volumes), Now));
    }

    private static HostVolume Volume(string name, params VolumeBackup[] backups) =>
        new() { Name = name, Namespace = "shop", Data = new VolumeData { Backups = [.. backups] } };
}
