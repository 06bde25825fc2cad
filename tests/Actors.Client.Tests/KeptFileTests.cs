using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Testing;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>How long a node keeps the files of ended containers, within which budget, and who gets them.</summary>
public sealed class KeptFileTests : IDisposable
{
    private const long Disk = 10_000_000;

    private static readonly Job Shop = new() { Id = "shop", Namespace = "default", CreateIndex = 7 };
    private static readonly AllocationId First = new(Guid.NewGuid());
    private static readonly AllocationId Second = new(Guid.NewGuid());
    private static readonly AllocationId Third = new(Guid.NewGuid());

    private readonly TemporaryFolder _folder = new("kept-");
    private readonly Clock _clock = new();
    private KeptFiles _kept;
    private long _usedByTasks;

    public KeptFileTests() => _kept = Open();

    private List<StoredRun> Runs => _kept.OfTask(Shop, "web", "web");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Files_expire_after_a_week_and_a_database_a_week_after_it_was_discarded()
    {
        await KeepAsync(First, "/app/photo.jpg");
        var database = await KeepAsync(Second, "/app/app.db");

        await PassAsync(days: 6.9);
        Assert.Equal(2, Runs.Count);
        await PassAsync(days: 30);
        Assert.Equal(KeptState.SetAside, Assert.Single(Runs).Run.State);

        _kept.Settle(database, KeptState.Discarded);
        await PassAsync(days: 6.9);
        Assert.Single(Runs);
        await PassAsync(days: 0.2);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task An_hour_of_crashes_stays_within_the_budget_and_displaces_only_itself()
    {
        var uploads = await KeepAsync(First, "/uploads/a.jpg", task: "site");
        await KeepAsync(First, "/uploads/b.jpg", task: "site");
        var valuable = await KeepAsync(First, "/app/app.db", lifetime: TimeSpan.FromDays(3));

        for (var crash = 0; crash < 240; crash++)
        {
            await KeepAsync(Second, "/app/app.db", bytes: 100_000, lifetime: TimeSpan.FromSeconds(15));
            Assert.InRange(MeasureArchives(), 0, Disk / 5);
        }

        Assert.False(_kept.Find(uploads)!.Run.IsDropped);
        Assert.False(_kept.Find(valuable)!.Run.IsDropped);
        Assert.Contains(_kept.Report(), run => run.IsLost());
    }

    [Fact]
    public async Task A_database_may_exceed_the_budget_but_gives_way_to_running_tasks()
    {
        var database = await KeepAsync(First, "/app/app.db", bytes: 3_000_000);
        Assert.False(_kept.Find(database)!.Run.IsDropped);

        _usedByTasks = Disk - 3_100_000;
        await PassAsync(days: 0);

        Assert.Equal(0, MeasureArchives());
        Assert.True(Assert.Single(_kept.Report()).IsLost());
    }

    [Fact]
    public async Task A_copy_that_fails_leaves_nothing()
    {
        await Assert.ThrowsAsync<IOException>(() => _kept.AddAsync(Describe(First, "web", TimeSpan.Zero), (_, _) => throw new IOException("full")));

        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task A_restart_inherits_from_its_own_allocation_and_a_replacement_only_a_database_that_waits()
    {
        var database = await KeepAsync(First, "/app/app.db");
        var own = await KeepAsync(Second, "/tmp/cache");

        Assert.Equal(own, FileHandover.ChooseSource(Runs, Second, nameIndex: 0)?.Run.Id);
        Assert.Equal(database, FileHandover.ChooseSource(Runs, Third, nameIndex: 0)?.Run.Id);
        Assert.Null(FileHandover.ChooseSource(Runs, Third, nameIndex: 1));

        _kept.Settle(database, KeptState.Restored);
        Assert.Null(FileHandover.ChooseSource(Runs, Third, nameIndex: 0));
        Assert.Empty(_kept.OfTask(Shop with { CreateIndex = 8 }, "web", "web"));
    }

    [Fact]
    public async Task A_volume_gets_the_files_of_the_allocation_that_it_follows_and_gets_them_once()
    {
        await KeepAsync(First, "/app/a");
        await KeepAsync(Second, "/app/b");

        Assert.Equal(First, FileTakeover.ChooseSource(Runs, "/app", First)?.Run.Allocation);
        Assert.Equal(Second, FileTakeover.ChooseSource(Runs, "/app", previous: null)?.Run.Allocation);
        Assert.Null(FileTakeover.ChooseSource(Runs, "/data", First));
        Assert.Null(FileTakeover.ChooseSource(Runs.Select(stored => stored with { TakenFolders = ["/app"] }), "/app", First));
    }

    [Fact]
    public void A_copy_of_the_last_release_is_listed_and_can_fill_a_volume()
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', "default", "shop", 7, "web", "web"))))[..16];
        var files = Directory.CreateDirectory(_folder.At($"shop-web-{hash}", $"20260228T120000.000Z_{First}", "files", "app")).FullName;
        File.WriteAllText(Path.Combine(files, "app.db"), "rows");
        _kept = Open();

        var copy = Assert.Single(Runs);

        Assert.Equal(new DateTimeOffset(2026, 3, 7, 12, 0, 0, TimeSpan.Zero), copy.Run.ExpiresAt);
        Assert.Equal(copy, FileTakeover.ChooseSource(Runs, "/app", previous: null));
        Assert.Null(FileHandover.ChooseSource(Runs, First, nameIndex: 0));
    }

    private KeptFiles Open() => new(_folder.Path, _clock, []) { Measure = _ => new DiskSpace(Disk, Disk - _usedByTasks - MeasureArchives(), Disk / 20) };

    private long MeasureArchives() => new DirectoryInfo(_folder.Path).GetFiles("files.tar", SearchOption.AllDirectories).Sum(file => file.Length);

    // A new agent must find everything again.
    private Task PassAsync(double days)
    {
        _clock.Now += TimeSpan.FromDays(days);
        _kept = Open();
        return _kept.PruneAsync();
    }

    private StoredRun Describe(AllocationId allocation, string task, TimeSpan lifetime)
    {
        var run = new KeptRun(Guid.NewGuid().ToString("N")[..12], new JobId("default", "shop"), task, task, allocation);
        return new StoredRun(run with { JobCreateIndex = Shop.CreateIndex, StartedAt = _clock.Now - lifetime }, "docker");
    }

    private async Task<string> KeepAsync(AllocationId allocation, string path, string task = "web", int bytes = 10, TimeSpan lifetime = default)
    {
        _clock.Now += TimeSpan.FromSeconds(15);
        var run = await _kept.AddAsync(Describe(allocation, task, lifetime), async (output, _) =>
        {
            await using var writer = new ArchiveWriter(output);
            var file = new PaxTarEntry(TarEntryType.RegularFile, "file") { DataStream = new MemoryStream(new byte[bytes]) };
            await writer.WriteAsync(new KeptEntry(path, FileKind.Data, file), default);
            return new ExportedFiles(1, [path], UnsavedPath.IsDatabaseFile(path) ? [path] : []);
        });
        return run!.Id;
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
