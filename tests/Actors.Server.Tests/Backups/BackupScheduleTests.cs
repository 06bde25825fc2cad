using System.Security.Cryptography;
using Actors.ObjectStore;
using Actors.Server.Backups;
using Actors.Testing;
using Actors.Testing.Tiers;
using Xunit;

namespace Actors.Server.Tests.Backups;

[Needs(Need.Time)]
public sealed class BackupScheduleTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 5, 24, 10, 30, 0, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new("actors-backups-");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_name_of_a_backup_says_what_it_is()
    {
        var name = BackupName.Of("eu-west", Now, 4711);

        Assert.Equal("eu-west-20260524T103000Z-4711.snap", name);
        Assert.Equal(new StoredBackup(name, Now, 4711, 10), BackupName.Parse("eu-west", name, 10));
        Assert.Null(BackupName.Parse("eu", name, 10));
        Assert.Null(BackupName.Parse("eu-west", name + ".part", 10));
        Assert.Null(BackupName.Parse("eu-west", "eu-west-notes.txt", 10));
    }

    [Fact]
    public Task A_directory_keeps_what_is_stored_in_it() => KeepsAsync(BackupTarget.Of(new BackupOptions { Target = _folder.At("new", "backups") }, TimeProvider.System));

    [Fact]
    public async Task Other_users_of_the_machine_cannot_read_backups()
    {
        const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var directory = _folder.At("new", "backups");

        // Left by an earlier release that was interrupted.
        Directory.CreateDirectory(directory, OwnersFile | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(Path.Combine(directory, "second.snap.part"), "");
        File.SetUnixFileMode(Path.Combine(directory, "second.snap.part"), OwnersFile | UnixFileMode.OtherRead);
        var target = BackupTarget.Of(new BackupOptions { Target = Path.Combine(directory, "own") }, TimeProvider.System);
        var old = BackupTarget.Of(new BackupOptions { Target = directory }, TimeProvider.System);
        await target.SaveAsync("first.snap", new StateBackup(new MemoryStream([1]), 1, ""), CancellationToken.None);
        await old.SaveAsync("second.snap", new StateBackup(new MemoryStream([1]), 1, ""), CancellationToken.None);

        Assert.Equal(OwnersFile | UnixFileMode.UserExecute, File.GetUnixFileMode(Path.Combine(directory, "own")));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(directory, "own", "first.snap")));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(directory, "second.snap")));
    }

    [Fact]
    public async Task A_bucket_keeps_what_is_stored_in_it()
    {
        await using var store = await FakeBucket.StartAsync();
        var options = new BackupOptions { Target = "s3://bucket/some where", S3 = new S3Options { Endpoint = store.Address, AccessKeyId = "key", SecretAccessKey = "secret" } };
        var target = BackupTarget.Of(options, TimeProvider.System);

        await KeepsAsync(target);

        store.Refuses = true;
        var refused = await Assert.ThrowsAsync<IOException>(() => target.ListAsync(CancellationToken.None));
        Assert.Contains("403", refused.Message, StringComparison.Ordinal);
        Assert.Contains("AccessDenied", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backups")]
    [InlineData("s3:///prefix")]
    public void A_target_that_is_none_is_refused(string target) => Assert.Throws<ArgumentException>(() => BackupTarget.Of(new BackupOptions { Target = target }, TimeProvider.System));

    [Fact]
    public async Task A_server_saves_the_state_when_it_is_due_and_deletes_the_oldest()
    {
        // The last one was made while a clock was wrong.
        string[] old = ["global-20260101T000000Z-1.snap", "global-20260102T000000Z-2.snap", "notes.txt", "global-21260102T000000Z-3.snap"];
        foreach (var name in old)
            await File.WriteAllTextAsync(_folder.At(name), "");
        await using var server = await Hosting.TestServer.StartAsync(o => o with { Backups = new BackupOptions { Target = _folder.Path, Keep = 3 } });

        await Eventually.IsSoAsync(() => Task.FromResult(!File.Exists(_folder.At(old[0]))), "the oldest backup is deleted", Hosting.TestServer.Patience);

        var files = Directory.GetFiles(_folder.Path).Select(f => Path.GetFileName(f)).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(4, files.Count);
        Assert.Equal(old[1], files[0]);
        Assert.True(Server.Storage.StateBackups.Inspect(_folder.At(files[1])).Index > 0);
    }

    [Fact]
    public async Task Backups_from_a_clock_that_was_ahead_do_not_displace_later_ones()
    {
        string[] old = ["global-21260101T000000Z-7.snap", "global-21260102T000000Z-8.snap", "global-20260102T000000Z-9.snap"];
        foreach (var name in old)
            await File.WriteAllTextAsync(_folder.At(name), "");
        await using var server = await Hosting.TestServer.StartAsync(o => o with { Backups = new BackupOptions { Target = _folder.Path, Keep = 3 } });

        await Eventually.IsSoAsync(() => Task.FromResult(!old.All(name => File.Exists(_folder.At(name)))), "one is deleted", Hosting.TestServer.Patience);

        Assert.Equal(old[1..], old.Where(name => File.Exists(_folder.At(name))));
    }

    [Fact]
    public async Task A_backup_that_does_not_fit_leaves_nothing()
    {
        var target = BackupTarget.Of(new BackupOptions { Target = _folder.Path }, TimeProvider.System);
        var broken = new MemoryStream([1]);
        await broken.DisposeAsync();

        await Assert.ThrowsAnyAsync<Exception>(() => target.SaveAsync("a.snap", new StateBackup(broken, 1, ""), CancellationToken.None));

        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    private static async Task KeepsAsync(BackupTarget target)
    {
        byte[] content = [1, 2, 3];
        Assert.Empty(await target.ListAsync(CancellationToken.None));
        foreach (var name in (string[])["a.snap", "b.snap"])
            await target.SaveAsync(name, new StateBackup(new MemoryStream(content), 1, Convert.ToHexStringLower(SHA256.HashData(content))), CancellationToken.None);
        await target.DeleteAsync("a.snap", CancellationToken.None);
        await target.DeleteAsync("a.snap", CancellationToken.None);

        Assert.Equal([("b.snap", 3L)], await target.ListAsync(CancellationToken.None));
    }
}
