using System.Text.Json;
using Actors.Contracts.Serialization;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>Segment n is closed in minute n.</summary>
public sealed class ArchiveRuleSpecs
{
    private const string Line = "0-0000000000000001-00000001";
    private const string LaterLine = "7-0000000000000001-00000001";

    private static readonly DateTimeOffset Start = new(2026, 1, 5, 3, 0, 0, TimeSpan.Zero);
    private static readonly WalBase Base = new(Line, 2, Minute(1.5));
    private static readonly VolumeBackup Backup = new("a", Minute(1.4), 1, TimeSpan.Zero, IsDump: false) { Wal = Base };
    private static readonly HostVolume Saved = new() { Name = "db", Data = new() { Backups = [Backup] } };

    [Theory]
    [InlineData("1 2 3 4 5", 2.5, "2 3 4")]
    [InlineData("1 2 3 4 5", 5.0, "2 3 4 5")]
    [InlineData("1 2 3 4 5", null, "2 3 4 5")]
    [InlineData("2 3 5", 2.5, "2 3")]
    [InlineData("1", null, "")]
    [InlineData("2 3 5", 3.5, "The WAL archive has a gap between 2026-01-05 03:03:00 UTC and 2026-01-05 03:05:00 UTC")]
    [InlineData("2 3 5", null, "The WAL archive has a gap between 2026-01-05 03:03:00 UTC and 2026-01-05 03:05:00 UTC")]
    [InlineData("3 4", 3.5, "The WAL archive has a gap between 2026-01-05 03:01:30 UTC and 2026-01-05 03:03:00 UTC")]
    [InlineData("2 3", 3.5, "The WAL archive of that backup ends at 2026-01-05 03:03:00 UTC")]
    public void A_replay_gets_its_segments_or_the_reason(string stored, double? to, string expected)
    {
        var (segments, problem) = ArchiveRules.Select(Saved, Segments(stored), Base, to is { } minute ? Minute(minute) : null, stopsAtGap: false);

        Assert.Equal(expected, problem?.Split(". ")[0] ?? string.Join(' ', segments.Select(segment => segment.Number)));
    }

    [Fact]
    public void A_recovery_takes_what_is_before_a_gap_and_nothing_of_another_history()
    {
        var stored = Segments("2 3 5").Append(new ArchivedSegment("1-0000000000000001-00000001", 4, Minute(4)));

        Assert.Equal(Segments("2 3"), ArchiveRules.Select(Saved, stored, Base, to: null, stopsAtGap: true).Segments);
    }

    [Fact]
    public void A_whole_archive_restores_from_the_thaw_to_its_last_segment()
    {
        var volume = Archived("1 2 3");

        Assert.Equal([(Minute(1.5), Minute(3))], volume.RestorableTimes());
        Assert.Equal((null, Backup), (volume.BaseFor(Minute(1.45)), volume.BaseFor(Minute(1.5))));
        Assert.False(BackupRules.IsBackupDue(volume, Minute(4)));
        Assert.Null(BackupRules.Problem(volume, hasTarget: true, Minute(4)));
    }

    [Fact]
    public void A_gap_is_a_problem_and_asks_for_a_backup()
    {
        HostVolume[] volumes = [Archived("1 2 4"), ArchiveRules.Compare(Archived("1 2 3 4"), Segments("1 2 4"), Minute(5))];

        Assert.All(volumes, volume => Assert.Contains("has a gap", BackupRules.Problem(volume, hasTarget: true, Minute(5)), StringComparison.Ordinal));
        Assert.All(volumes, volume => Assert.True(BackupRules.IsBackupDue(volume, Minute(5))));
        Assert.All(volumes, volume => Assert.Equal([(Minute(1.5), Minute(2))], volume.RestorableTimes()));
    }

    [Fact]
    public void A_gap_is_forgotten_with_the_backups_of_an_earlier_target()
    {
        var moved = ArchiveRules.Compare(Archived("1 2 3 4"), Segments("4"), Minute(5));

        var reset = BackupInventory.WithoutMissing(BackupInventory.Compare(moved, moved, snapshots: []));
        var renewed = BackupInventory.Add(reset, Backup with { Id = "b", At = Minute(5.4), Wal = new WalBase(Line, 5, Minute(5.5)) }, mayExpire: true);

        Assert.Null(BackupRules.Problem(renewed, hasTarget: true, Minute(6)));
    }

    [Fact]
    public void A_gap_after_a_backup_that_is_left_outlasts_a_reset()
    {
        var volume = BackupInventory.Add(Archived("1 2 4"), Backup with { Id = "b", At = Minute(5) }, mayExpire: false);

        var reset = BackupInventory.WithoutMissing(BackupInventory.Compare(volume, volume, [Backup.Id]));

        Assert.Contains("has a gap", BackupRules.Problem(reset, hasTarget: true, Minute(6)), StringComparison.Ordinal);
    }

    [Fact]
    public void Other_data_gets_a_backup_with_its_first_segment()
    {
        var restored = Archived("1 2") with { Generation = 1 };

        Assert.False(restored.LacksBase());
        Assert.True(ArchiveRules.Add(restored, new ArchivedSegment("1-0000000000000001-00000002", 3, Minute(3)), Minute(3)).LacksBase());
    }

    [Fact]
    public void An_outage_is_one_change_and_a_problem_after_a_minute()
    {
        var failing = ArchiveRules.WithProblem(Archived("1 2"), "No bucket", Minute(3));

        Assert.Same(failing, ArchiveRules.WithProblem(failing, "Still none", Minute(4)));
        Assert.Null(ArchiveRules.Problem(failing, Minute(4)));
        Assert.EndsWith("03:03:00 UTC. No bucket", ArchiveRules.Problem(failing, Minute(5)), StringComparison.Ordinal);
        Assert.Null(ArchiveRules.Problem(ArchiveRules.Add(failing, Segments("3")[0], Minute(5)), Minute(5)));
    }

    [Fact]
    public void Segments_expire_after_a_week_unless_they_follow_the_newest_backup()
    {
        Assert.DoesNotContain(Segments("1 2 3"), segment => ArchiveRules.IsExpired(Saved, segment, Start.AddDays(7)));
        Assert.Equal(Segments("1"), Segments("1 2 3").Where(segment => ArchiveRules.IsExpired(Saved, segment, Start.AddDays(8))));
    }

    [Fact]
    public void The_archive_continues_through_a_takeover_without_a_new_backup()
    {
        var volume = TakenOver("1 2 3", "4 5");

        Assert.Equal([(Minute(1.5), Minute(5))], volume.RestorableTimes());
        Assert.Equal(Minute(5), VolumeTexts.ArchiveEnd(volume));
        Assert.Equal((false, true), (BackupRules.IsBackupDue(volume, Minute(6)), BackupRules.IsBackupDue(volume, Minute(14))));
        Assert.Null(BackupRules.Problem(volume, hasTarget: true, Minute(6)));
        Assert.DoesNotContain(Later("4 5"), segment => ArchiveRules.IsExpired(volume, segment, Start.AddDays(8)));
    }

    [Fact]
    public void A_link_can_be_stored()
    {
        var changed = new VolumeDataChanged([TakenOver("1 2", "3")], "", Start);

        var json = JsonSerializer.Serialize(changed, ContractsJson.Default.VolumeDataChanged);

        Assert.Equal(changed, JsonSerializer.Deserialize(json, ContractsJson.Default.VolumeDataChanged));
    }

    [Fact]
    public void Segments_that_never_reached_the_standby_are_not_applied()
    {
        var (segments, _) = ArchiveRules.Select(TakenOver("2 3 4", "3"), [.. Segments("2 3 4"), .. Later("3")], Base, to: null, stopsAtGap: false);

        Assert.Equal([.. Segments("2"), .. Later("3")], segments);
    }

    [Fact]
    public void A_time_in_a_gap_is_refused_with_the_two_nearest_times()
    {
        var volume = TakenOver("1 2 3", "5 6");
        Assert.Contains("has a gap", ArchiveRules.Problem(volume, Minute(6)), StringComparison.Ordinal);
        volume = BackupInventory.Add(volume, Backup with { Id = "b", At = Minute(5.4), Wal = new WalBase(LaterLine, 6, Minute(5.501)) }, mayExpire: false);

        var refusal = ArchiveRules.WhyNotRestorable(volume, Minute(4), canFlush: true);

        Assert.EndsWith("2026-01-05 03:03:00 UTC and 2026-01-05 03:05:31 UTC", refusal, StringComparison.Ordinal);
        Assert.All([3, 5.6, 7], minute => Assert.Null(ArchiveRules.WhyNotRestorable(volume, Minute(minute), canFlush: true)));
        Assert.NotNull(ArchiveRules.WhyNotRestorable(volume, Minute(7), canFlush: false));
    }

    [Fact]
    public void The_first_backup_and_the_first_with_other_settings_are_verified_soon()
    {
        var setup = new DatabaseSetup("postgres", 5432, "first");
        var volume = SetupRules.With(Archived("1 2"), setup, Minute(2));
        Assert.True(BackupRules.IsVerificationDue(volume, Minute(7)));
        volume = VolumeDuties.Automatic([volume], VolumeOperationKind.Verify, Minute(7), Guid.Empty)[0].End(null, Minute(8));
        Assert.False(BackupRules.IsVerificationDue(volume, Minute(90)) || BackupRules.IsBackupDue(volume, Minute(90)));

        volume = SetupRules.With(volume, setup with { SettingsHash = "second" }, Minute(90));
        Assert.True(BackupRules.IsBackupDue(volume, Minute(90)));
        volume = BackupInventory.Add(volume, Backup with { Id = "b", At = Minute(91) }, mayExpire: false);

        Assert.Equal((false, true), (BackupRules.IsBackupDue(volume, Minute(96)), BackupRules.IsVerificationDue(volume, Minute(96))));
    }

    private static List<ArchivedSegment> Later(string numbers) => Segments(numbers).ConvertAll(segment => segment with { Line = LaterLine });

    private static HostVolume TakenOver(string before, string after)
    {
        var linked = ArchiveRules.Link(Archived(before), Archived(before) with { Generation = 7 }, Minute(3.5));
        return Later(after).Aggregate(linked, (volume, segment) => ArchiveRules.Add(volume, segment, segment.ClosedAt));
    }

    private static DateTimeOffset Minute(double minute) => Start.AddMinutes(minute);

    private static List<ArchivedSegment> Segments(string numbers) =>
        [.. numbers.Split(' ').Select(long.Parse).Select(number => new ArchivedSegment(Line, number, Minute(number)))];

    private static HostVolume Archived(string numbers) =>
        Segments(numbers).Aggregate(Saved, (volume, segment) => ArchiveRules.Add(volume, segment, segment.ClosedAt));
}
