using Actors.Machine;
using Actors.Server.Backups;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Backups;

[Needs(Need.Programs)]
public sealed class BackupOrderTests
{
    private static readonly DateTimeOffset Now = new(2026, 5, 24, 10, 30, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(30)]
    [InlineData(-1)]
    [InlineData(-3000)]
    public void A_backup_comes_after_those_that_it_found_whatever_their_clock_said(int days)
    {
        var first = Snapshot('1', -5);
        var wrong = Snapshot('2', days, first);
        var last = Snapshot('3', -4, first, wrong);

        Assert.Equal([wrong, first], BackupOrder.LatestFirst([first, wrong], Now));
        Assert.Equal([last, wrong, first], BackupOrder.LatestFirst([first, wrong, last], Now));
    }

    [Fact]
    public void Backups_of_an_earlier_release_go_by_their_times_unless_those_are_in_the_future()
    {
        RegionSnapshot[] made = [Snapshot('1', 30), Snapshot('2', -2), Snapshot('3', -1)];

        Assert.Equal(made.Reverse(), BackupOrder.LatestFirst(made, Now));
    }

    [Fact]
    public void A_leader_of_an_earlier_release_can_follow_one_of_this_release()
    {
        var before = Snapshot('1', -3);
        RegionSnapshot[] made = [before, Snapshot('2', -2, before), Snapshot('3', -1)];

        Assert.Equal(made.Reverse(), BackupOrder.LatestFirst(made, Now));
    }

    [Fact]
    public void Scheduled_snapshots_keep_their_order_through_a_wrong_clock_and_a_lower_index()
    {
        StoredBackup[] made = [Scheduled(-4, 100), Scheduled(30, 110), Scheduled(-3, 120), Scheduled(-2, 20), Scheduled(-1, 30)];

        Assert.Equal(made.Reverse(), BackupOrder.LatestFirst(made, Now));
    }

    [Fact]
    public async Task Restic_keeps_the_order_of_backups()
    {
        using var folder = new TemporaryFolder("region-");
        await File.WriteAllTextAsync(folder.At("state"), "");
        var restic = new Restic(folder.At("repository"), "password");
        await restic.RunAsync(["init"], CancellationToken.None);
        var files = BackupTarget.Of(new BackupOptions { Target = folder.At("repository", "snapshots") }, TimeProvider.System);
        var backups = new RegionRepository(restic, async token => RegionRepository.IdsOf(await files.ListAsync(token)), TimeProvider.System);

        await restic.BackUpAsync(folder.Path, ["--time=2022-06-01 00:00:00", "state"], CancellationToken.None);
        await backups.AddAsync(folder.Path, ["--time=2024-06-01 00:00:00", "state"], CancellationToken.None);
        await backups.AddAsync(folder.Path, ["--time=2023-06-01 00:00:00", "state"], CancellationToken.None);

        Assert.Equal([2023, 2024, 2022], (await backups.ListAsync(CancellationToken.None)).Select(snapshot => snapshot.Time.Year));
    }

    private static RegionSnapshot Snapshot(char id, int days, params RegionSnapshot[] found) =>
        new(new string(id, 64), Now.AddDays(days), [.. found.Select(earlier => BackupOrder.TagAfter(earlier.Id))]);

    private static StoredBackup Scheduled(int days, ulong index) => new("", Now.AddDays(days), index, 0);
}
