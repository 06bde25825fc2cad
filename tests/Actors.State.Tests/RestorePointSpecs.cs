using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;

namespace Actors.State.Tests;

/// <summary>A backup ends in segment 2, and a point at the end of segment 4.</summary>
public sealed class RestorePointSpecs
{
    private const string Line = "0-0000000000000001-00000001";

    private static readonly DateTimeOffset Start = new(2026, 1, 5, 3, 0, 0, TimeSpan.Zero);
    private static readonly VolumeBackup Backup = new("a", Start, 1, TimeSpan.Zero, IsDump: false) { Wal = new WalBase(Line, 2, Start) };
    private static readonly RestorePoint Point = new("change", Line, 4, Start.AddDays(3));

    private readonly TestRegion _region = new();
    private readonly HostVolume _volume;

    public RestorePointSpecs() =>
        _volume = new HostVolume { NodeId = _region.AddNode("n1").ToString(), Backup = new() { Continuous = true }, Data = new() { Backups = [Backup] } };

    [Fact]
    public void A_point_needs_a_backup_from_which_a_sound_archive_leads_to_the_present()
    {
        var volume = Archived(2, 3);
        HostVolume[] doubtful =
        [
            Archived(2, 4),
            volume with { Generation = 7 },
            volume with { Backup = null },
            volume with { Data = volume.Data! with { Backups = [Backup with { IsMissing = true }] } },
            volume with { Data = volume.Data! with { Setup = new("postgres", 5432, "") { ChangedAt = Point.At } } },
            ArchiveRules.WithProblem(volume, "The bucket is full", Start),
            During(VolumeOperationKind.Verify).End("A file is damaged", Start),
            During(VolumeOperationKind.Restore),
        ];

        Assert.Equal(Backup, RestorePoints.FindBase(_region.State, volume));
        Assert.Equal(Backup, RestorePoints.FindBase(_region.State, During(VolumeOperationKind.Backup)));
        Assert.All(doubtful, other => Assert.Null(RestorePoints.FindBase(_region.State, other)));

        HostVolume During(VolumeOperationKind kind) => volume.With(new VolumeOperation("running", kind, Start));
    }

    [Fact]
    public void A_replay_ends_with_the_segment_of_the_point_and_takes_none_of_a_standby_that_took_over()
    {
        var stored = Segments(1, 2, 3, 4, 5).Append(new ArchivedSegment($"7{Line[1..]}", 4, Point.At));

        Assert.Equal(Segments(2, 3, 4), RestorePoints.Select(stored, Backup.Wal!, Point).Segments);
        Assert.True(RestorePoints.IsReachable(Archived(2, 3, 4), Backup.Wal!, Point));
    }

    [Theory]
    [InlineData(2, 3)]
    [InlineData(2, 4)]
    [InlineData(3, 4)]
    public void A_missing_segment_refuses_it(int one, int other)
    {
        Assert.NotNull(RestorePoints.Select(Segments(one, other, 5), Backup.Wal!, Point).Problem);
        Assert.False(RestorePoints.IsReachable(Archived(one, other, 5), Backup.Wal!, Point));
    }

    [Theory]
    [InlineData(9, "b a", "2 3 4")]
    [InlineData(11, "b", "")]
    public void Its_backup_and_its_segments_are_kept_for_a_week_after_it_whatever_the_retention(int day, string backups, string segments)
    {
        var now = Start.AddDays(day);
        var marked = RestorePoints.Add(_volume with { Backup = new() { KeepDaily = 0, KeepWeekly = 0 } }, Backup.Id, Point);

        var volume = BackupInventory.Add(marked, Backup with { Id = "b", At = now, Wal = new WalBase(Line, 9, now) }, mayExpire: true);

        Assert.Equal(backups, string.Join(' ', volume.Data!.Backups.Select(backup => backup.Id)));
        var kept = Segments(1, 2, 3, 4, 5).Where(segment => !ArchiveRules.IsExpired(volume, segment, now));
        Assert.Equal(segments, string.Join(' ', kept.Select(segment => segment.Number)));
    }

    private static List<ArchivedSegment> Segments(params int[] numbers) =>
        [.. numbers.Select(number => new ArchivedSegment(Line, number, Start.AddMinutes(number)))];

    private HostVolume Archived(params int[] numbers) => ArchiveRules.Compare(_volume, Segments(numbers), Start);
}
