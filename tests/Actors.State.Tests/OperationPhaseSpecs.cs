using Actors.Contracts.Volumes;
using Actors.State.Volumes;
using Xunit;
using Kind = Actors.Contracts.Volumes.VolumeOperationKind;

namespace Actors.State.Tests;

public sealed class OperationPhaseSpecs
{
    private const string Line = "0-0000000000000001-00000001";

    private static readonly DateTimeOffset Now = new(2026, 1, 5, 3, 0, 0, TimeSpan.Zero);
    private static readonly HostVolume Volume = new() { Data = new() { Backups = [Backup("new", segment: 3), Backup("old", segment: 1)] } };

    [Theory]
    [InlineData(Kind.Backup, true, Kind.Move, Requester.Region, Precedence.Displace)]
    [InlineData(Kind.Backup, true, Kind.Restore, Requester.Change, Precedence.Displace)]
    [InlineData(Kind.Backup, true, Kind.Backup, Requester.Change, Precedence.Wait)]
    [InlineData(Kind.Verify, true, Kind.Backup, Requester.Person, Precedence.Displace)]
    [InlineData(Kind.Verify, true, Kind.Backup, Requester.Region, Precedence.Wait)]
    [InlineData(Kind.Backup, false, Kind.Move, Requester.Region, Precedence.Wait)]
    [InlineData(Kind.Backup, false, Kind.Restore, Requester.Person, Precedence.Refuse)]
    [InlineData(Kind.Move, true, Kind.Restore, Requester.Change, Precedence.Refuse)]
    [InlineData(Kind.Restore, false, Kind.Move, Requester.Failover, Precedence.Displace)]
    public void Scheduled_work_gives_way_to_what_is_urgent(Kind running, bool isAutomatic, Kind wanted, Requester requester, Precedence expected) =>
        Assert.Equal(expected, VolumePrecedence.Decide(Operation(running) with { IsAutomatic = isAutomatic }, wanted, requester));

    [Fact]
    public void A_displaced_backup_also_leaves_the_volumes_that_were_captured_with_it()
    {
        var backup = Operation(Kind.Backup) with { IsAutomatic = true };
        var first = Volume.With(backup) with { Id = "first", NodeId = Guid.NewGuid().ToString() };
        var state = RegionState.Empty.Assuming([first, first with { Id = "second" }], Now);

        var released = Assert.Single(VolumePrecedence.ReleaseCompanions(state, [first.With(Operation(Kind.Restore))]));

        Assert.Equal(("second", Volume.Data), (released.Id, released.Data));
    }

    [Theory]
    [InlineData(Kind.Restore, VolumeOperationPhase.Staged, VolumeOperationPhase.Stopping)]
    [InlineData(Kind.Upgrade, VolumeOperationPhase.Stopping, VolumeOperationPhase.Staged)]
    public void The_phase_follows_from_what_earlier_releases_store(Kind kind, VolumeOperationPhase first, VolumeOperationPhase second)
    {
        var operation = Operation(kind) with { Term = 1 };
        foreach (var phase in new[] { VolumeOperationPhase.Copying, first, second })
        {
            operation = operation.Enter(phase) with { Phase = null };
            Assert.Equal((null, phase), (operation.Phase, operation.CurrentPhase()));
            Assert.Equal(operation.IsExclusive, operation.ExcludesWriters());
        }
    }

    [Fact]
    public void A_cancelled_restore_does_not_erase_the_one_that_an_earlier_release_has_recorded()
    {
        var ended = Volume.With(Operation(Kind.Restore)).End(null, Now.AddHours(1));
        var withoutPhases = ended.Data!.Ended.Map(operation => operation with { Phase = null });
        var restored = ended with { Data = ended.Data with { Ended = withoutPhases, Replacement = null } };

        var cancelled = restored.With(Operation(Kind.Restore)).EndAsCancelled(Now.AddHours(2));

        Assert.True(BackupRules.IsBackupDue(cancelled, Now.AddHours(2)));
        Assert.Null(cancelled.ReplayOfAll(cancelled.LastBackup()));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("A file is damaged")]
    public void A_cancelled_verification_leaves_the_last_result(string? problem)
    {
        var verified = Volume.With(Operation(Kind.Verify)).End(problem, Now);

        Assert.Equal(problem, verified.With(Operation(Kind.Verify)).EndAsCancelled(Now).LastVerification()!.Problem);
    }

    [Fact]
    public void A_promotion_is_continued_by_the_next_leader_and_gives_up_the_standby_if_it_fails()
    {
        var promotion = Operation(Kind.Move).Enter(VolumeOperationPhase.Stopping).Enter(VolumeOperationPhase.Promoting);
        var volume = Volume.With(promotion).WithStandby(new Standby(1, Now) { Phase = StandbyPhase.InSync, Place = new("node", 3, 0, 0) });

        Assert.Equal(promotion with { Term = 2 }, VolumeOperations.TakeOver(promotion, term: 2, Now));
        Assert.Empty(VolumeOperations.Cancel(RegionState.Empty, volume, Now).Volumes);
        Assert.Null(volume.End("The node was lost", Now).SyncedStandby());
    }

    [Fact]
    public void Point_in_time_recovery_avoids_an_unreadable_backup_and_promises_nothing_that_needs_it()
    {
        var archived = ArchiveRules.Compare(Volume, Enumerable.Range(1, 5).Select(number => new ArchivedSegment(Line, number, Now.AddMinutes(number))), Now);
        var withoutNew = BackupInventory.AfterReading(archived, "new", hasSucceeded: false);
        var withoutOld = BackupInventory.AfterReading(archived, "old", hasSucceeded: false);

        Assert.Equal("old", withoutNew.BaseFor(Now.AddMinutes(4))!.Id);
        Assert.Contains("may fail", VolumeTexts.DescribeArchive(RegionState.Empty, withoutNew, Now)[0]);
        Assert.Equal([(Now.AddMinutes(3), Now.AddMinutes(5))], BackupInventory.AfterReading(withoutOld, "new", hasSucceeded: true).RestorableTimes());
    }

    private static VolumeOperation Operation(Kind kind) => new($"{kind}", kind, Now);

    private static VolumeBackup Backup(string id, int segment) =>
        new(id, Now.AddMinutes(segment), 1, TimeSpan.Zero, IsDump: false) { Wal = new WalBase(Line, segment, Now.AddMinutes(segment)) };
}
