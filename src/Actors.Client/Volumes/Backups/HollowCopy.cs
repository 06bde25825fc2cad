using Actors.Client.Volumes.Copying;
using Actors.Client.Volumes.Databases;
using Actors.Machine;

namespace Actors.Client.Volumes.Backups;

/// <summary>
/// Keeps the copy for a backup small. A file whose content is in an earlier snapshot gets a placeholder: a file with its metadata and size, but without
/// blocks. Restic takes the content from that snapshot, so the new one is complete. The passes of the copy fill a placeholder whose file changes.
/// </summary>
/// <param name="folder">The copy writes to its <see cref="VolumeDirectories.Content"/>.</param>
/// <param name="parent">The index of the last backup.</param>
internal sealed class HollowCopy(TreeCopy copy, string folder, SnapshotIndex parent)
{
    /// <summary>New files are copied up to this share of the volume, because a draft costs two more runs of restic.</summary>
    private const int CopiedShare = 20;

    private const int MostExcluded = 100;

    private SnapshotIndex _parent = parent;

    /// <summary>So many new bytes are copied in a volume of any size.</summary>
    public long AlwaysCopiedBytes { get; init; } = 48L << 20;

    /// <summary>The PostgreSQL whose log repairs the files that change while they are read, or null.</summary>
    public BaseBackupFiles? Database { get; init; }

    /// <summary>Files that get no placeholder, because the caller reads them in the copy.</summary>
    public IReadOnlyList<string> NeededFiles { get; init; } = [];

    public bool HasDraft { get; private set; }

    private string Content => Path.Combine(folder, VolumeDirectories.Content);

    /// <summary>Whether placeholders in a folder can have the exact times of their files. It blocks.</summary>
    public static bool IsPossibleIn(string folder)
    {
        var probe = Inodes.Read(folder)!.Value with { Modified = 1 };
        Inodes.Apply(folder, probe, Inodes.ReadAttributes(folder));
        return Inodes.Read(folder)?.Modified == probe.Modified;
    }

    /// <summary>Uploads the new files if they are too large to copy, and creates the placeholders. It comes before the first pass.</summary>
    public async Task PrepareAsync(DraftSnapshot draft, CancellationToken cancellationToken)
    {
        var files = await BlockingWork.RunAsync(() => FileOutline.List(copy, cancellationToken)).ConfigureAwait(false);
        files.RemoveAll(file => NeededFiles.Contains(file.Path));
        var drafted = await UploadNewFilesAsync(draft, files, cancellationToken).ConfigureAwait(false);
        var planned = await BlockingWork.RunAsync(() => PlanPlaceholders(files, drafted)).ConfigureAwait(false);

        // With many unchanged files, this is the longest step beside restic.
        var halves = planned.Chunk((planned.Count / 2) + 1);
        await Task.WhenAll(halves.Select(half => BlockingWork.RunAsync(() => Create(half, cancellationToken)))).ConfigureAwait(false);
    }

    /// <returns>The index of the snapshot, and the room that its files need.</returns>
    public async Task<(SnapshotIndex Index, long Bytes)> SaveAsync(TreeBackup backup)
    {
        var placeholders = await BlockingWork.RunAsync(CompareWithParent).ConfigureAwait(false);
        var (id, bytes) = await backup.SaveAsync(placeholders.Count > 0 ? _parent.Snapshot : null, placeholders).ConfigureAwait(false);
        var index = new SnapshotIndex(id);
        foreach (var (path, entry) in copy.Known.Files())
        {
            index.AddListed(path, entry.Inode);
            if (entry.IsSettled) index.AddContent(path, entry.Inode);
        }

        return (index, bytes);
    }

    private static long SizeOf(IEnumerable<FileOutline> files) => files.DistinctBy(file => file.Inode.Identity).Sum(file => file.Inode.Size - file.Holes);

    private bool IsSaved(FileOutline file) => file.IsSettled && file.Inode.Modified >= 0 && _parent.HasContent(file.Path, file.Inode);

    private bool IsLogged(string path) => Database?.IsRelation(path) == true;

    /// <returns>The files of the database that a draft has read just now.</returns>
    private async Task<Dictionary<string, Inode>> UploadNewFilesAsync(DraftSnapshot draft, List<FileOutline> files, CancellationToken cancellationToken)
    {
        var mostCopied = Math.Max(AlwaysCopiedBytes, SizeOf(files) / CopiedShare);
        var unsaved = files.Where(file => !IsSaved(file)).ToLookup(file => file.IsSettled || IsLogged(file.Path));
        if (CanCopy(unsaved[true])) return [];

        // After "chown -R", for example, restic would take every file for unchanged, and none could be trusted.
        var earlier = CanCopy(unsaved[true].Where(file => _parent.Lists(file.Path, file.Inode))) ? _parent : new SnapshotIndex(null);
        var changing = unsaved[false].OrderByDescending(file => file.Inode.Size).Take(MostExcluded).Select(file => file.Path);

        // Otherwise a write through a memory map to a page that is already dirty would change no time stamp.
        await BlockingWork.RunAsync(() => Inodes.FlushFileSystem(copy.Root)).ConfigureAwait(false);
        var id = await draft.TrySaveAsync(copy.Root, earlier.Snapshot, [.. changing, .. Database?.LeftOut ?? []], cancellationToken).ConfigureAwait(false);
        if (id is null) return [];

        var index = new SnapshotIndex(id);
        var drafted = new Dictionary<string, Inode>();
        await draft.ListAsync(id, AddListed, cancellationToken).ConfigureAwait(false);
        foreach (var file in files.Where(file => IsSaved(file) || !earlier.Lists(file.Path, file.Inode))) index.AddContent(file.Path, file.Inode);
        _parent = index;
        HasDraft = true;
        return drafted;

        bool CanCopy(IEnumerable<FileOutline> chosen) => SizeOf(chosen) is var bytes && bytes <= mostCopied && DiskReserve.HasRoom(folder, bytes);

        void AddListed(string path, Inode inode)
        {
            index.AddListed(path, inode);
            if (IsLogged(path) && !earlier.Lists(path, inode)) drafted[path] = inode;
        }
    }

    /// <summary>Chooses the placeholders, tells the copy of them, and creates their directories.</summary>
    private List<Placeholder> PlanPlaceholders(List<FileOutline> files, Dictionary<string, Inode> drafted)
    {
        var planned = new List<Placeholder>();
        foreach (var names in files.GroupBy(file => file.Inode.Identity))
        {
            var file = names.First();
            string[] others = [.. names.Skip(1).Select(other => other.Path)];
            if (names.All(IsSaved)) planned.Add(new Placeholder(file, others));
            else if (others.Length == 0 && drafted.TryGetValue(file.Path, out var read)) planned.Add(new Placeholder(AsDrafted(file, read), others));
        }

        using var writer = new TreeWriter(Content);
        foreach (var (file, others) in planned)
        {
            var entry = new CopiedEntry { Inode = file.Inode, IsSettled = file.IsSettled, HolesOfPlaceholder = file.Holes };
            copy.Known.Add(file.Path, entry, writer);
            foreach (var name in others) copy.Known.Add(name, new CopiedEntry { Inode = file.Inode, LinkedTo = entry }, writer);
            if (others.Length == 0 && IsLogged(file.Path)) Database!.SavedRelations.Add(file.Path);
        }

        return planned;

        static FileOutline AsDrafted(FileOutline file, Inode read) =>
            file with { Inode = file.Inode with { Size = read.Size, Modified = read.Modified }, IsSettled = false, Holes = 0 };
    }

    private void Create(Placeholder[] placeholders, CancellationToken cancellationToken)
    {
        using var writer = new TreeWriter(Content);
        foreach (var directory in placeholders.Select(placeholder => placeholder.File).GroupBy(file => Path.GetDirectoryName(file.Path)))
            writer.CreateWithoutBlocks([.. directory], cancellationToken);
        foreach (var (file, others) in placeholders)
        {
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var name in others) writer.Link(name, file.Path);
        }
    }

    /// <summary>Makes sure that restic reads every copied file, and no placeholder.</summary>
    /// <returns>The holes of the placeholders' files, by path.</returns>
    private Dictionary<string, long> CompareWithParent()
    {
        var placeholders = new Dictionary<string, long>();
        var mistaken = new List<(string Path, CopiedEntry Entry)>();
        foreach (var (path, entry) in copy.Known.Files())
        {
            var isListed = _parent.Lists(path, entry.Inode);
            if (entry.HolesOfPlaceholder is { } holes)
                placeholders[path] = isListed ? holes : throw new IOException($"The hard link {FileNames.Display(path)} was moved during the backup");
            else if (isListed)
                mistaken.Add((path, entry));
        }

        // One nanosecond is enough for restic to see the change.
        using var writer = new TreeWriter(Content);
        foreach (var (path, entry) in placeholders.Count > 0 ? mistaken.DistinctBy(file => file.Entry) : [])
        {
            entry.Inode = entry.Inode with { Modified = Math.Max(entry.Inode.Modified, 0) ^ 1 };
            writer.Finish(path, entry.Inode, Inodes.ReadAttributes(Path.Join(Content, path)));
        }

        return placeholders;
    }

    private sealed record Placeholder(FileOutline File, string[] OtherNames);
}
