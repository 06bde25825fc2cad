using Actors.Contracts.Log;
using Actors.Server.Hosting;
using Actors.Server.RegionLog;
using Actors.Server.Replica;
using Actors.Server.Storage;
using Actors.Server.Storage.Raft;
using Actors.Server.Tests.RegionLog;
using Actors.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Actors.Server.Tests.Storage;

/// <summary>A region's state in a file, and the way from one server to several.</summary>
public sealed class StateBackupsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new("actors-backups-");
    private readonly int _port = FreePorts.Take(1)[0];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_log_of_a_single_server_becomes_a_replicated_one_with_everything_in_it()
    {
        ulong index;
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
        {
            for (var n = 0; n < 10; n++)
                await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));
            index = await single.Log.CommittedIndexAsync();
        }

        Assert.False(await StorageSetup.IsOnlyMemberAsync(_folder.Path));
        Assert.Equal(index, await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None));
        Assert.True(await StorageSetup.IsOnlyMemberAsync(_folder.Path));

        var (replica, port) = (new RegionReplica(TimeProvider.System), FreePorts.Take(1)[0]);
        await using var node = new RaftNode(new ServerOptions { DataDir = _folder.Path, RaftPort = port }, replica, LogServer.Options(), NullLoggerFactory.Instance);
        Assert.True(node.WasMember);
        await node.StartAsync(null, CancellationToken.None);
        await node.ResumeAsync(CancellationToken.None);
        await node.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(index, (await replica.WaitForIndexAsync(index).WaitAsync(TimeSpan.FromSeconds(30))).Index);
        Assert.False(File.Exists(_folder.At("server", "region.db")));
        await node.DisposeAsync();
        Assert.True(await StorageSetup.IsOnlyMemberAsync(_folder.Path));
    }

    // SQLite keeps -wal and -shm files while a connection is open, and deletes them whenever its pool closes the last one.
    [Theory]
    [InlineData(true, "migrated-region.db")]
    [InlineData(false, "region.db")]
    public async Task A_database_is_closed_before_it_is_moved(bool migrates, string file)
    {
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
            await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));

        if (migrates)
            await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None);
        else
            Assert.True(await StateBackups.IsUnusedAsync(_folder.Path, "global", CancellationToken.None));

        Assert.Equal([file, file + "-witness"], Directory.GetFiles(_folder.At("server")).Select(Path.GetFileName).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("cut off", false)]
    [InlineData("empty", false)]
    [InlineData("missing", false)]
    [InlineData("cut off", true)]
    [InlineData("missing", true)]
    public async Task A_server_whose_only_state_is_damaged_does_not_start_and_keeps_everything(string damage, bool wasStarted)
    {
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
            await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));
        await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None);
        if (wasStarted)
        {
            await using var before = NewNode();
            await before.StartAsync(null, CancellationToken.None);
        }

        var snapshot = Assert.Single(Directory.GetFiles(_folder.At("server", "raft", "snapshots")));
        if (damage == "missing")
            File.Delete(snapshot);
        else
            await File.WriteAllBytesAsync(snapshot, damage == "empty" ? [] : File.ReadAllBytes(snapshot)[..^20]);

        for (var attempt = 0; attempt < 2; attempt++)
        {
            await using var node = NewNode();
            var refused = await Assert.ThrowsAsync<StorageException>(() => node.StartAsync(null, CancellationToken.None));
            Assert.Contains("snapshot restore", refused.Message, StringComparison.Ordinal);
            Assert.False(node.IsRunning);
            Assert.True(await StorageSetup.IsOnlyMemberAsync(_folder.Path));
        }
    }

    [Fact]
    public async Task A_server_that_is_alone_notices_that_its_log_is_gone()
    {
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
            await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));
        var next = await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None) + 1;
        await using (var first = NewNode())
        {
            await first.StartAsync(null, CancellationToken.None);
            await first.ResumeAsync(CancellationToken.None);
            var leadership = await first.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
            Assert.NotNull(await first.AppendAsync(new LogBatch(next, 99, [RegionLogExtension.OwnEvent(new TermStarted(99, "one", DateTimeOffset.UnixEpoch)) with { SequenceNr = (long)next }]), leadership));
        }

        await using (var again = NewNode())
            await again.StartAsync(null, CancellationToken.None);

        var checkpoint = _folder.At("server", "raft", "log", "checkpoint");
        await File.WriteAllBytesAsync(checkpoint, new byte[new FileInfo(checkpoint).Length]);
        await using (var zeroed = NewNode())
        {
            var damage = await Assert.ThrowsAsync<StorageException>(() => zeroed.StartAsync(null, CancellationToken.None));
            Assert.Contains(checkpoint, damage.Message, StringComparison.Ordinal);
            Assert.Contains("pbm operator snapshot restore", damage.Message, StringComparison.Ordinal);
        }

        Directory.Delete(_folder.At("server", "raft", "log"), recursive: true);

        await using var node = NewNode();
        var refused = await Assert.ThrowsAsync<StorageException>(() => node.StartAsync(null, CancellationToken.None));
        Assert.Contains($"to {next} are missing", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_server_whose_list_of_members_is_damaged_says_how_to_go_on(int left)
    {
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
            await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));
        var index = await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None);
        await using (var before = NewNode())
            await before.StartAsync(null, CancellationToken.None);
        var members = _folder.At("server", "raft", "members");
        await File.WriteAllBytesAsync(members, File.ReadAllBytes(members)[..left]);

        await using (var node = NewNode())
            Assert.Contains("alone", (await Assert.ThrowsAsync<StorageException>(() => node.StartAsync(null, CancellationToken.None))).Message, StringComparison.Ordinal);

        await File.WriteAllTextAsync(_folder.At("server", "raft", "alone"), "");
        await using var again = NewNode();
        await again.StartAsync(null, CancellationToken.None);
        Assert.Equal(index, again.Region.Index);
        Assert.Equal([again.Address], again.Status.Members);
    }

    [Fact]
    public async Task A_server_that_is_alone_and_has_only_its_log_starts_again()
    {
        await using (var first = NewNode())
        {
            await first.StartAsync([first.Address], CancellationToken.None);
            await first.ResumeAsync(CancellationToken.None);
            var leadership = await first.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
            for (var index = 1ul; index <= 3; index++)
                Assert.NotNull(await first.AppendAsync(new LogBatch(index, 1, [RegionLogExtension.OwnEvent(new TermStarted(1, "one", DateTimeOffset.UnixEpoch)) with { SequenceNr = (long)index }]), leadership));
        }

        Assert.Empty(Directory.GetFiles(_folder.At("server", "raft", "snapshots")));
        await using var again = NewNode();
        await again.StartAsync(null, CancellationToken.None);
        await again.ResumeAsync(CancellationToken.None);
        await again.WaitForLeadershipAsync(CancellationToken.None).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(3ul, again.Region.Index);
    }

    private RaftNode NewNode() => new(
        new ServerOptions { DataDir = _folder.Path, RaftPort = _port }, new RegionReplica(TimeProvider.System), LogServer.Options(), NullLoggerFactory.Instance);

    [Fact]
    public async Task A_server_never_begins_an_empty_region_beside_the_one_that_it_has()
    {
        await using (var single = await LogServer.StartAsync(new StorageOptions(), _folder.Path))
            await single.Log.AppendOwnAsync(new StateCollected(single.Log.LocalTerm ?? 1, [], [], [], DateTimeOffset.UnixEpoch));

        var refused = Assert.Throws<StorageException>(() => StorageSetup.ThrowIfElsewhere(new StorageOptions { Kind = StorageKind.Raft }, _folder.Path));
        Assert.Contains("storage migrate", refused.Message, StringComparison.Ordinal);
        await StateBackups.MigrateAsync(_folder.Path, "global", CancellationToken.None);
        StorageSetup.ThrowIfElsewhere(new StorageOptions { Kind = StorageKind.Raft }, _folder.Path);
        Assert.Throws<StorageException>(() => StorageSetup.ThrowIfElsewhere(new StorageOptions(), _folder.Path));
    }

    [Fact]
    public void A_file_that_is_damaged_or_cut_off_is_no_backup()
    {
        var file = _folder.At("state.snap");
        using (var written = File.Create(file))
            SnapshotFile.Write(written, new ReplicaVersion(Actors.State.RegionState.Empty, 1), 1, LogPosition.Start, CancellationToken.None);
        Assert.Equal(0ul, StateBackups.Inspect(file).Index);
        var bytes = File.ReadAllBytes(file);

        File.WriteAllBytes(file, bytes[..^3]);
        Assert.Throws<StorageException>(() => StateBackups.Inspect(file));
        bytes[20] ^= 1;
        File.WriteAllBytes(file, bytes);
        Assert.Throws<StorageException>(() => StateBackups.Inspect(file));
    }
}
