using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

public sealed class BackupRuleSpecs
{
    /// <summary>A Monday.</summary>
    private static readonly DateTimeOffset Start = new(2026, 1, 5, 3, 0, 0, TimeSpan.Zero);

    private static readonly HostVolume New = new() { Name = "db", CreateTime = Start.ToUnixTimeSeconds() * 1_000_000_000 };

    [Fact]
    public void A_created_volume_is_backed_up_soon_and_then_daily()
    {
        Assert.False(BackupRules.IsBackupDue(New, Start.AddMinutes(9)));
        Assert.True(BackupRules.IsBackupDue(New, Start.AddMinutes(10)));
        Assert.False(BackupRules.IsBackupDue(After(0), Start.AddHours(23)));
        Assert.True(BackupRules.IsBackupDue(After(0), Start.AddHours(24)));
    }

    [Fact]
    public void Registered_directories_and_volumes_that_say_so_are_left_alone()
    {
        Assert.False(BackupRules.IsBackupDue(New with { HostPath = "/srv" }, Start.AddDays(9)));
        Assert.Null(BackupRules.Problem(New with { Backup = new() { Disabled = true } }, hasTarget: false, Start.AddDays(9)));
    }

    [Fact]
    public void Seven_days_and_four_weeks_are_kept() =>
        Assert.Equal("41 40 39 38 37 36 35 34 27 20", Kept(After([.. Enumerable.Range(0, 42)])));

    [Fact]
    public void A_long_outage_deletes_nothing() => Assert.Equal("400 2 1 0", Kept(After(0, 1, 2, 400)));

    [Fact]
    public void A_backup_that_is_too_old_is_a_problem_although_none_failed()
    {
        Assert.Null(BackupRules.Problem(After(0), hasTarget: true, Start.AddHours(25)));
        Assert.Equal(
            "A backup is overdue. Its last backup is from 2026-01-05 03:00:00 UTC (27 h ago)",
            BackupRules.Problem(After(0), hasTarget: true, Start.AddHours(27)));
    }

    [Fact]
    public void A_failed_backup_is_a_problem_and_is_repeated_with_a_backoff()
    {
        var failed = Ended(Ended(After(0), VolumeOperationKind.Backup, "No bucket"), VolumeOperationKind.Backup, "No bucket");

        Assert.Equal("The last backup failed. No bucket", BackupRules.Problem(failed, hasTarget: true, Start));
        Assert.Equal((false, true), (BackupRules.IsBackupDue(failed, Start.AddSeconds(59)), BackupRules.IsBackupDue(failed, Start.AddSeconds(60))));
    }

    [Fact]
    public void Backups_are_verified_after_an_hour_and_then_weekly()
    {
        var verified = Ended(After(0), VolumeOperationKind.Verify, null);

        Assert.True(BackupRules.IsVerificationDue(After(0), Start.AddHours(1)));
        Assert.Equal((false, true), (BackupRules.IsVerificationDue(verified, Start.AddDays(6)), BackupRules.IsVerificationDue(verified, Start.AddDays(7))));
    }

    private static HostVolume After(params int[] days) => days.Aggregate(New, (volume, day) =>
        volume with { Data = new VolumeData { Backups = BackupRules.Keep(volume, new VolumeBackup($"{day}", Start.AddDays(day), 1, default, false)) } });

    private static HostVolume Ended(HostVolume volume, VolumeOperationKind kind, string? problem) => volume.With(new("id", kind, Start)).End(problem, Start);

    private static string Kept(HostVolume volume) => string.Join(' ', volume.Data!.Backups.Select(backup => backup.Id));
}
