using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>What the region lists is checked against the target.</summary>
public sealed class BackupInventorySpecs
{
    private static readonly DateTimeOffset Now = new(2026, 1, 5, 3, 0, 0, TimeSpan.Zero);

    private static readonly HostVolume Volume = new() { Name = "db", Data = new VolumeData { Backups = [Backup("bbbb", 1), Backup("aaaa", 0)] } };

    [Fact]
    public void A_missing_backup_is_a_problem_until_it_is_back()
    {
        var lacking = BackupInventory.Compare(Volume, Volume, ["aaaa0000"]);

        Assert.Equal("aaaa", lacking.LastBackup()?.Id);
        Assert.StartsWith("The target lacks 1 of 2 listed backups", BackupRules.Problem(lacking, hasTarget: true, Now));
        Assert.Equal(Volume, BackupInventory.Compare(lacking, lacking, ["aaaa0000", "bbbb0000"]));
    }

    [Fact]
    public void Later_backups_do_not_end_the_problem_but_a_person_does()
    {
        var volume = BackupInventory.Compare(Volume, Volume, []) with { Backup = new BackupSettings { KeepDaily = 0, KeepWeekly = 0 } };

        volume = BackupInventory.Add(volume, Backup("cccc", 900), mayExpire: true);

        Assert.Equal(2, BackupInventory.CountMissing(volume));
        Assert.Equal("cccc", Assert.Single(BackupInventory.WithoutMissing(volume).Data!.Backups).Id);
    }

    [Fact]
    public void A_backup_that_was_listed_after_the_target_was_asked_is_not_missing()
    {
        var later = BackupInventory.Add(Volume, Backup("cccc", 2), mayExpire: false);

        Assert.Equal(later, BackupInventory.Compare(later, Volume, ["aaaa0000", "bbbb0000"]));
    }

    [Fact]
    public void Expired_backups_are_remembered_until_they_are_deleted_and_unknown_ones_are_counted()
    {
        var volume = Volume with { Backup = new BackupSettings { KeepDaily = 0, KeepWeekly = 0 } };

        volume = BackupInventory.Add(BackupInventory.Add(volume, Backup("cccc", 2), mayExpire: true), Backup("dddd", 3), mayExpire: true);

        Assert.Equal(["bbbb", "aaaa", "cccc"], volume.Data!.Expired!);
        Assert.Equal(1, BackupInventory.Compare(volume, volume, ["aaaa0000", "dddd0000", "eeee0000"]).Data!.UnlistedBackups);
    }

    [Fact]
    public void A_backup_builds_only_on_a_last_one_that_exists_and_is_not_suspect()
    {
        Assert.Equal("bbbb", BackupInventory.FindParent(Volume, ["aaaa0000", "bbbb0000"])?.Id);
        Assert.Null(BackupInventory.FindParent(Volume, ["aaaa0000"]));
        Assert.Null(BackupInventory.FindParent(FailVerification(), ["aaaa0000", "bbbb0000"]));
    }

    [Fact]
    public void A_missing_backup_does_not_hide_a_damaged_one()
    {
        var volume = BackupInventory.Compare(FailVerification(), Volume, ["bbbb0000"]);

        Assert.Matches("^The target lacks 1 of 2 .* The last verification failed. A pack is gone$", BackupRules.Problem(volume, hasTarget: true, Now));
    }

    [Fact]
    public void An_unreadable_backup_is_a_problem_until_the_newest_one_was_read()
    {
        var volume = BackupInventory.AfterReading(Volume, "bbbb", hasSucceeded: false);

        volume = BackupInventory.AfterReading(volume, "aaaa", hasSucceeded: true);

        Assert.StartsWith("Backup bbbb could not be read", BackupRules.Problem(volume, hasTarget: true, Now));
        Assert.Null(BackupInventory.FindParent(volume, ["aaaa0000", "bbbb0000"]));
        Assert.Equal(Volume, BackupInventory.AfterReading(volume, "bbbb", hasSucceeded: true));
        Assert.False(BackupInventory.WithoutMissing(BackupInventory.Compare(volume, volume, [])).HasSuspectBackups());
    }

    private static HostVolume FailVerification() =>
        Volume.With(VolumeOperations.New(Guid.Empty, VolumeOperationKind.Verify, [Volume], Now)).End("A pack is gone", Now);

    private static VolumeBackup Backup(string id, int hours) => new(id, Now.AddHours(hours), 1, default, IsDump: false);
}
