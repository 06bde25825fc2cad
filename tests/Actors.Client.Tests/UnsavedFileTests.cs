using System.Formats.Tar;
using System.Text;
using Actors.Client.Tasks;
using Actors.Client.Volumes.Unsaved;
using Actors.Contracts.Allocations;
using Actors.Contracts.Volumes;
using Actors.Drivers.Docker;
using Xunit;

namespace Actors.Client.Tests;

/// <summary>Which of a container's files count as data, and which of them are copied.</summary>
public sealed class UnsavedFileTests
{
    private static readonly DateTimeOffset Created = new(2026, 3, 1, 12, 0, 0, TimeSpan.Zero);

    private readonly Container _container = new();
    private FileRules _rules = RulesFor("/app");

    [Theory]
    [InlineData("/app/app.db /app/app.db-wal /app/app.db-shm", "/app/app.db", "/app")]
    [InlineData("/app/a.json /app/b.json /app/c.json /app/d.json", "/app", "/app")]
    [InlineData("/app/App_Data/site.db", "/app/App_Data/site.db", "/app/App_Data")]
    [InlineData("/app/wwwroot/uploads/2026/03/a.png /app/wwwroot/uploads/2026/04/b.png", "/app/wwwroot/uploads/2026", "/app/wwwroot/uploads")]
    [InlineData("/home/app/.local/share/notes/notes.db", "/home/app/.local/share/notes/notes.db", "/home/app/.local/share/notes")]
    [InlineData("/var/lib/notes/queue", "/var/lib/notes", "/var/lib/notes")]
    [InlineData("/app/a\"\nb/c.png", "/app", "/app")]
    [InlineData("/app.db", "/app.db", "/")]
    public async Task Data_is_found_with_the_folder_for_its_volume(string files, string path, string folder)
    {
        _container.Add(files.Split(' '));

        Assert.Equal([new UnsavedPath(path, folder)], await FindAsync());
    }

    [Fact]
    public async Task Caches_logs_keys_empty_folders_mounts_and_disposable_paths_are_no_data()
    {
        _rules = new FileRules(new ContainerLayout("/app", ["/app/Data", "/app/settings.json"], Created, IsRoot: true), ["/app/thumbnails"]);
        _container.Add("/app/.next/server/route-cache/index.html");
        _container.Add("/tmp/a.db", "/app/Logs/today.txt", "/app/log-20260301.txt", "/app/web.log", "/root/.cache/fonts", "/etc/ssl/a.pem");
        _container.Add("/root/.aspnet/DataProtection-Keys/key.xml", "/app/uploads/", "/app/Data/", "/app/settings.json", "/app/thumbnails/a.png");

        Assert.Empty(await FindAsync());
    }

    [Fact]
    public async Task A_file_that_the_program_has_named_as_its_database_is_data_anywhere()
    {
        _rules.DataSources = ["/tmp/notes"];
        _container.Add("/tmp/notes", "/tmp/notes-wal", "/tmp/other.db");

        var reported = UnsavedFiles.Read(new UnsavedFiles([.. await FindAsync()]).ToDetails());

        Assert.Equal(new UnsavedPath("/tmp/notes", "/tmp") { IsDataSource = true }, Assert.Single(reported.Paths));
    }

    [Fact]
    public async Task A_program_below_usr_has_data_too()
    {
        _rules = RulesFor("/usr/src/app");
        _container.Add("/usr/src/app/data/a.db", "/usr/share/fonts/list");

        Assert.Equal("/usr/src/app/data", Assert.Single(await FindAsync()).Folder);
    }

    [Fact]
    public async Task A_file_of_the_image_counts_when_it_was_written_and_not_when_it_got_another_owner()
    {
        _container.Ship("/app/appsettings.json", isListed: true, Created.AddDays(-1));
        Assert.Empty(await FindAsync());

        _container.Ship("/app/Data/app.db", isListed: true, Created.AddSeconds(5));
        Assert.Equal("/app/Data/app.db", Assert.Single(await FindAsync()).Path);
    }

    [Fact]
    public async Task The_copy_has_all_that_was_written_and_the_database_of_a_log_but_nothing_else_of_the_image()
    {
        var uploads = Enumerable.Range(10, 20).Select(number => $"/app/wwwroot/images/{number}.png").Append("/app/wwwroot/images/user.log").ToArray();
        _container.Ship("/app/app.db", isListed: false, Created.AddDays(-1));
        _container.Ship("/app/wwwroot/images/logo.png", isListed: false, Created.AddDays(-1));
        _container.Ship("/app/appsettings.json", isListed: true, Created.AddDays(-1));
        _container.Ship("/app/users.json", isListed: true, Created.AddSeconds(5));
        _container.Add([.. uploads, "/app/app.db-wal", "/app/logs/a.txt", "/tmp/shop.db", "/usr/share/nginx/html/logo.png"]);

        var copied = await ExportAsync(room: long.MaxValue);

        Assert.Equal(["/app/app.db", "/app/app.db-wal"], copied[FileKind.Database].Order(StringComparer.Ordinal));
        Assert.Equal(uploads, copied[FileKind.Data]);
        Assert.Equal(["/app/users.json"], copied[FileKind.Edited]);
        Assert.Equal(["/app/appsettings.json"], copied[FileKind.Touched]);
        Assert.Equal(["/app/logs/a.txt", "/tmp/shop.db", "/usr/share/nginx/html/logo.png"], copied[FileKind.Scratch].Order(StringComparer.Ordinal));
        Assert.InRange(_container.Archives, 1, 9);
    }

    [Fact]
    public async Task The_limit_of_a_copy_holds_for_all_its_archives_together()
    {
        _container.Add("/one/a.db", "/two/b.db");

        await Assert.ThrowsAsync<IOException>(() => ExportAsync(room: 2000));
    }

    [Theory]
    [InlineData("System.UnauthorizedAccessException: Access to the path '/app/wwwroot/uploads/a.png' is denied.", "/app/wwwroot/uploads")]
    [InlineData("Access to the path '/app/App_Data' is denied.", "/app/App_Data")]
    [InlineData("SQLite Error 14: 'unable to open database file'.", "/app")]
    [InlineData("Access to the path '/etc/shadow' is denied.", null)]
    [InlineData("Access to the path '/data/a.db' is denied.", null)]
    public void A_write_that_is_denied_names_its_folder(string line, string? folder)
    {
        var layout = new ContainerLayout("/app", ["/data"], Created, IsRoot: false);

        Assert.Equal(folder, new FileRules(layout, []).FindDeniedFolder(line));
        Assert.Null(new FileRules(layout with { IsRoot = true }, []).FindDeniedFolder(line));
    }

    [Fact]
    public void A_report_outlasts_other_events_and_ends_with_the_next_container()
    {
        var files = new UnsavedFiles([new("/app/app.db", "/app")], "/data");
        var state = new TaskState().With(new TaskEvent(UnsavedFiles.EventType, Created, "", files.ToDetails()));
        for (var i = 0; i < 2 * TaskEvent.MaxPerTask; i++) state = state.With(new TaskEvent(TaskEventTypes.Signaling, Created, ""));

        Assert.Equal(files, UnsavedFiles.Of(state));
        Assert.Equal(UnsavedFiles.None, UnsavedFiles.Of(state.Started(new TaskEvent(TaskEventTypes.Started, Created, ""))));
    }

    private static FileRules RulesFor(string workingDirectory) => new(new ContainerLayout(workingDirectory, [], Created, IsRoot: true), []);

    private Task<List<UnsavedPath>> FindAsync() => new FileSearch(_container, _rules).FindAsync(_container.Changes, default);

    private async Task<ILookup<FileKind?, string>> ExportAsync(long room)
    {
        using var archive = new MemoryStream();
        await new FileExport(_container, _rules, _container.Changes, await FindAsync(), mounted: []).WriteAsync(archive, room, default);
        archive.Position = 0;
        List<KeptEntry> entries = [];
        await FileArchive.CopyAsync(archive, new ArchiveWriter(Stream.Null), Collect, default);
        return entries.ToLookup(entry => entry.Kind, entry => entry.Path);

        KeptEntry? Collect(KeptEntry entry)
        {
            entries.Add(entry);
            return null;
        }
    }

    /// <summary>Answers as an engine does. The content of a file is its path.</summary>
    private sealed class Container : IContainerFiles
    {
        private readonly SortedDictionary<string, DateTimeOffset> _files = new(StringComparer.Ordinal);
        private readonly SortedDictionary<string, bool> _changes = new(StringComparer.Ordinal);

        public IReadOnlyList<ContainerChange> Changes => [.. _changes.Select(change => new ContainerChange(change.Key, change.Value))];

        public string Id => "0123456789ab";

        public int Archives { get; private set; }

        /// <param name="paths">Those of folders end with a slash.</param>
        public void Add(params string[] paths)
        {
            foreach (var path in paths)
            {
                if (!path.EndsWith('/')) _files[path] = Created.AddSeconds(1);
                List(path.TrimEnd('/'), isAdded: true);
            }
        }

        public void Ship(string path, bool isListed, DateTimeOffset writtenAt)
        {
            _files[path] = writtenAt;
            if (isListed) List(path, isAdded: false);
        }

        public Task<DateTimeOffset?> FindWriteTimeAsync(string path, CancellationToken cancellationToken) =>
            Task.FromResult<DateTimeOffset?>(_files.TryGetValue(path, out var time) ? time : null);

        public Task<Stream> OpenAsync(string path, CancellationToken cancellationToken)
        {
            Archives++;
            var archive = new MemoryStream();
            using (var tar = new TarWriter(archive, leaveOpen: true))
            {
                foreach (var (file, time) in _files.Where(file => UnsavedFiles.IsWithin(file.Key, path)))
                {
                    var name = file[(path.LastIndexOf('/') + 1)..];
                    tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name)
                    {
                        DataStream = new MemoryStream(Encoding.UTF8.GetBytes(file)),
                        ModificationTime = time,
                    });
                }
            }

            archive.Position = 0;
            return Task.FromResult<Stream>(archive);
        }

        public Task<ContainerLayout?> DescribeAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<IReadOnlyList<ContainerChange>> ListChangesAsync(CancellationToken cancellationToken) => Task.FromResult(Changes);

        public Task AddAsync(Stream archive, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<string> SetAsideAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        private void List(string path, bool isAdded)
        {
            _changes[path] = isAdded;
            for (var folder = FileRules.ParentOf(path); folder != "/"; folder = FileRules.ParentOf(folder)) _changes.TryAdd(folder, false);
        }
    }
}
