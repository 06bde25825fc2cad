using System.Formats.Tar;
using System.Runtime.CompilerServices;
using Actors.Client.Artifacts;
using Actors.Contracts.Volumes;
using Actors.Drivers.Docker;

namespace Actors.Client.Volumes.Unsaved;

/// <param name="Paths">A few files, for a run that has none that looks like data.</param>
internal sealed record ExportedFiles(int Count, IReadOnlyList<string> Paths, IReadOnlyList<string> Databases);

/// <summary>Writes all that an ended container has written into an archive, and gives each entry its <see cref="FileKind"/>.</summary>
internal sealed class FileExport
{
    /// <summary>With more sources, one archive of their folder is faster than a request for each.</summary>
    private const int MaxSingleRequests = 16;

    private const int MaxNamedFiles = 3;
    private const int HeaderBytes = 1536;

    private readonly IContainerFiles _container;
    private readonly FileRules _rules;
    private readonly HashSet<string> _added;
    private readonly HashSet<string> _mounted;
    private readonly HashSet<string> _databasesOfLogs;
    private readonly HashSet<string> _data;
    private readonly HashSet<string> _wanted;
    private readonly ILookup<string, string> _children;
    private readonly List<string> _volumes;

    /// <param name="found">What the search has reported as data.</param>
    /// <param name="mounted">The files that the container has written into the directory of its allocation.</param>
    public FileExport(IContainerFiles container, FileRules rules, IReadOnlyList<ContainerChange> changes, IEnumerable<UnsavedPath> found, IEnumerable<string> mounted)
    {
        _container = container;
        _rules = rules;
        _added = [.. changes.Where(change => change.IsAdded).Select(change => change.Path)];
        _volumes = [.. rules.Layout.UnnamedVolumes.Where(volume => !rules.IsDisposable(volume))];
        _mounted = WithParents(mounted.Where(path => !rules.IsDisposable(path)));

        // An upload may have any name.
        var dataFolders = found.Select(unsaved => unsaved.Folder).Where(folder => !rules.IsGeneral(folder)).ToList();
        bool IsInData(ContainerChange leaf) => leaf.IsAdded && dataFolders.Exists(folder => UnsavedFiles.IsWithin(leaf.Path, folder));
        var leaves = rules.FindLeaves(changes).ToList();
        var data = leaves.Where(leaf => rules.IsData(leaf.Path) || IsInData(leaf)).Select(leaf => leaf.Path).ToList();

        // A log of SQLite fits only its own database, which may still be that of the old image.
        _databasesOfLogs = [.. data.Select(FileRules.DatabaseOf).OfType<string>()];
        _data = WithParents(data.Concat(_databasesOfLogs));
        _wanted = [.. WithParents(leaves.Select(leaf => leaf.Path)), .. _data, .. _mounted];
        _children = _wanted.ToLookup(FileRules.ParentOf);
    }

    public bool IsEmpty => _wanted.Count == 0 && _volumes.Count == 0;

    /// <param name="room">The bytes that the files may take.</param>
    /// <exception cref="IOException">They take more, or cannot be written.</exception>
    public async Task<ExportedFiles> WriteAsync(Stream output, long room, CancellationToken cancellationToken)
    {
        var bytes = 0L;
        List<string> named = [];
        List<string> databases = [];
        await using var writer = new ArchiveWriter(output);
        foreach (var source in FindSources("/").Concat(_volumes))
        {
            await foreach (var entry in ReadAsync(source, cancellationToken).ConfigureAwait(false))
            {
                bytes += HeaderBytes + entry.Source.Length;
                if (bytes > room) throw new IOException($"They take more than {ByteText.Format(room)}, which is half of the node's free disk space");
                if (entry.Source.Length > 0) Name(named, entry.Path);
                if (entry is { Kind: FileKind.Database, Source.Length: > 0 }) Name(databases, FileRules.DatabaseOf(entry.Path) ?? entry.Path);
                await writer.WriteAsync(entry, cancellationToken).ConfigureAwait(false);
            }
        }

        return new ExportedFiles(writer.Files, named, databases);

        static void Name(List<string> names, string path)
        {
            if (names.Count < MaxNamedFiles && FileRules.IsPrintable(path) && !names.Contains(path)) names.Add(path);
        }
    }

    private static HashSet<string> WithParents(IEnumerable<string> paths)
    {
        var all = new HashSet<string>(StringComparer.Ordinal);
        foreach (var leaf in paths)
        {
            var path = leaf;
            while (path != "/" && all.Add(path)) path = FileRules.ParentOf(path);
        }

        return all;
    }

    // The archive of a folder would have the volumes below it too.
    private List<string> FindSources(string path)
    {
        if (path != "/" && !_children.Contains(path)) return [path];
        var inner = _children[path].SelectMany(FindSources).ToList();
        var hasOtherMount = _rules.Layout.Mounts.Any(mount => mount != path && UnsavedFiles.IsWithin(mount, path));
        var isNew = _added.Contains(path) && !_rules.HasMountBelow(path);
        var isWhole = path != "/" && !hasOtherMount && (isNew || inner.Count > MaxSingleRequests);
        return isWhole || (path != "/" && inner.Exists(IsGarbled)) ? [path] : inner;
    }

    // The engine does not find a file by such a name, but the archive of its folder has it.
    private static bool IsGarbled(string path) => path.Contains('\uFFFD', StringComparison.Ordinal);

    private async IAsyncEnumerable<KeptEntry> ReadAsync(string source, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var isVolume = _volumes.Contains(source);
        var isSingle = !isVolume && !_children.Contains(source);

        // Only the log names the one, and another task may delete the other.
        var mayBeMissing = isSingle && !_added.Contains(source) && (_databasesOfLogs.Contains(source) || _mounted.Contains(source));
        if (mayBeMissing && await _container.FindWriteTimeAsync(source, cancellationToken).ConfigureAwait(false) is null) yield break;

        var parent = FileRules.ParentOf(source).TrimEnd('/');
        await using var tar = new TarReader(await _container.OpenAsync(source, cancellationToken).ConfigureAwait(false));
        while (await tar.GetNextEntryAsync(copyData: false, cancellationToken).ConfigureAwait(false) is { } entry)
        {
            var path = $"{parent}/{entry.Name.Trim('/')}";
            var isWanted = isVolume ? !_rules.IsDisposable(path) : _wanted.Contains(path);
            if (!isWanted) continue;
            var target = entry.EntryType == TarEntryType.HardLink ? $"{parent}/{entry.LinkName}".TrimStart('/') : entry.LinkName;
            yield return new KeptEntry(path, isVolume ? KindInVolume(path, entry) : KindOf(path, entry), entry) { Target = target };

            // A folder of the image may be large, and is listed because something in it was deleted.
            if (isSingle) yield break;
        }
    }

    private FileKind KindInVolume(string path, TarEntry entry) =>
        entry.EntryType != TarEntryType.Directory && _rules.IsOfDatabase(path) ? FileKind.Database : FileKind.Data;

    private FileKind KindOf(string path, TarEntry entry)
    {
        var isAdded = _added.Contains(path);
        if (_rules.Layout.Mounts.Any(mount => UnsavedFiles.IsWithin(path, mount))) return FileKind.Mounted;
        if (entry.EntryType == TarEntryType.Directory && !isAdded) return FileKind.Touched;

        var isWritten = isAdded || _databasesOfLogs.Contains(path) || FileSearch.IsWritten(_rules.Layout, entry.ModificationTime);
        if (!isWritten) return FileKind.Touched;
        if (entry.EntryType != TarEntryType.Directory && _rules.IsOfDatabase(path)) return FileKind.Database;
        if (!_data.Contains(path)) return FileKind.Scratch;
        return isAdded ? FileKind.Data : FileKind.Edited;
    }
}
