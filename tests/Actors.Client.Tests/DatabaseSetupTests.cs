using Actors.Client.Volumes.Databases;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

public sealed class DatabaseSetupTests
{
    private const string Early = "COMMIT 2026-01-05 02:59:59.999999 UTC";
    private const string Late = "COMMIT 2026-01-05 03:00:00.000001 UTC; inval msgs: catcache 21; sync";
    private const string InPlace = "INPLACE off 4, blkref #0: rel 1664/0/1262 blk 0";
    private const string Delete = "DELETE off 4 flags 0x00 KEYS_UPDATED , blkref #0: rel 1664/0/1262 blk 0";

    [Theory]
    [InlineData("0/1", Early, InPlace, Delete, Late)]
    [InlineData("0/1", InPlace, InPlace, Delete)]
    [InlineData("0/1", Early, Delete, Late)]
    [InlineData(null, Early, InPlace, Late)]
    [InlineData(null, InPlace, Delete, Early, Late)]
    [InlineData(null, Early, Late, InPlace, Delete, Late)]
    public void A_replay_stops_before_a_drop_that_commits_after_its_time(string? position, params string[] records)
    {
        var finder = new DropFinder(new DateTimeOffset(2026, 1, 5, 3, 0, 0, TimeSpan.Zero));

        foreach (var (index, record) in records.Index()) finder.Read($"rmgr: Heap len (rec/tot): 54/ 54, tx: 735, lsn: 0/{index}, prev 0/0, desc: {record}");

        Assert.Equal(position, finder.Position);
    }

    [Fact]
    public void Indexes_keep_their_order_when_another_image_has_run()
    {
        var first = new ServerSetup { Locale = "en_US", SortOrder = "glibc 2.36", ImageId = "a" };

        Assert.Equal(first with { HasStaleIndexes = true }, (first with { SortOrder = "glibc 2.41", ImageId = "b" }).After(first));
        Assert.Equal("b", (first with { ImageId = "b" }).After(first).ImageId);
    }

    [Theory]
    [InlineData("\"-c\" \"listen_addresses=\" \"-p\" \"5432\"", "postmaster.pid", true)]
    [InlineData("\"-c\" \"listen_addresses=\" \"-p\" \"5432\"", "postmaster.pid actors-setup", false)]
    [InlineData("\"-c\" \"listen_addresses=\" \"-p\" \"5432\"", "postgresql.conf", false)]
    [InlineData("\"-p\" \"5432\"", "postmaster.pid", false)]
    public void Only_a_temporary_server_that_was_not_stopped_leaves_unfinished_files(string options, string files, bool isUnfinished)
    {
        using var volume = new TemporaryFolder("database-");
        foreach (var file in files.Split(' ').Append("PG_VERSION")) File.WriteAllText(volume.At(file), "17\n");
        File.WriteAllText(volume.At("postmaster.opts"), $"/usr/bin/postgres {options}\n");

        Assert.Equal(isUnfinished, DatabaseFiles.IsHalfInitialized(volume.Path));
    }
}
