using System.Runtime.InteropServices;
using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>What the sink of a <see cref="TreeCopy"/> has. Another node can describe its files so, and then gets only the differences.</summary>
internal sealed class CopiedTree
{
    /// <summary>Enough for a file of 2 TiB.</summary>
    private const int MostHashes = 1 << 24;

    public CopiedEntry Top { get; private set; } = new();

    /// <summary>The size of the files that are compared in pages.</summary>
    public long PagedBytes { get; set; }

    /// <summary>Reads what <see cref="Describe"/> has written. The next pass reads every file, because no inode is known.</summary>
    public static CopiedTree Read(BinaryReader reader)
    {
        var tree = new CopiedTree();
        tree.Top = tree.ReadEntry(reader, depth: 0);
        return tree;
    }

    /// <summary>Reads all files of a directory, which may be missing, and writes their names and hashes.</summary>
    public static void Describe(string root, BinaryWriter writer, TimeProvider time, CancellationToken cancellationToken)
    {
        var copy = new TreeCopy(root, new TreeWire(BinaryWriter.Null), time, cancellationToken);
        if (Directory.Exists(root)) copy.LastPass();
        Write(writer, copy.Known.Top);
    }

    /// <summary>Adds a file before the first pass, and creates the directories above it in the sink.</summary>
    public void Add(string path, CopiedEntry file, ITreeSink sink)
    {
        var children = Open(Top, 0);
        var start = 0;
        for (int end; (end = path.IndexOf('/', start)) >= 0; start = end + 1)
        {
            ref var directory = ref CollectionsMarshal.GetValueRefOrAddDefault(children, path[start..end], out _);
            children = Open(directory ??= new CopiedEntry(), end);
        }

        children[path[start..]] = file;

        Dictionary<string, CopiedEntry> Open(CopiedEntry directory, int pathLength)
        {
            if (directory.Children is not null) return directory.Children;
            directory.Inode = default(Inode) with { Mode = Inode.Directory };
            sink.Create(path[..pathLength], directory.Inode, "");
            return directory.Children = [];
        }
    }

    /// <summary>Each name of each file. All names of a file have the same entry.</summary>
    public IEnumerable<(string Path, CopiedEntry Entry)> Files() => FilesOf("", Top);

    private static IEnumerable<(string Path, CopiedEntry Entry)> FilesOf(string path, CopiedEntry entry) => entry.Inode.Type == Inode.File
        ? [(path, entry.LinkedTo ?? entry)]
        : (entry.Children ?? []).SelectMany(child => FilesOf(Path.Join(path, child.Key), child.Value));

    private static void Write(BinaryWriter writer, CopiedEntry entry)
    {
        // An entry without a type is replaced.
        writer.Write(entry.LinkedTo is null ? entry.Inode.Type : 0);
        writer.Write(entry.BytesPerHash == TreeCopy.PageSize);
        writer.Write(entry.Hashes?.Length ?? 0);
        writer.Write(MemoryMarshal.AsBytes(entry.Hashes.AsSpan()));
        writer.Write(entry.Children?.Count ?? 0);
        foreach (var (name, child) in entry.Children ?? [])
        {
            var bytes = FileNames.Encode(name);
            writer.Write(checked((ushort)bytes.Length));
            writer.Write(bytes);
            Write(writer, child);
        }
    }

    private CopiedEntry ReadEntry(BinaryReader reader, int depth)
    {
        var entry = new CopiedEntry { Inode = default(Inode) with { Mode = reader.ReadInt32() } };
        var isPaged = reader.ReadBoolean();
        var hashes = reader.ReadInt32();
        if (hashes is < 0 or > MostHashes || depth > TreeCopy.MaxDepth + 2) throw new InvalidDataException("The other node describes too large a tree");
        entry.BytesPerHash = isPaged ? TreeCopy.PageSize : TreeCopy.BlockSize;
        entry.Hashes = new UInt128[hashes];
        reader.BaseStream.ReadExactly(MemoryMarshal.AsBytes(entry.Hashes.AsSpan()));
        if (isPaged) PagedBytes += (long)hashes * TreeCopy.PageSize;

        var children = new Dictionary<string, CopiedEntry>();
        for (var left = reader.ReadInt32(); left > 0; left--) children[FileNames.Decode(reader.ReadBytes(reader.ReadUInt16()))] = ReadEntry(reader, depth + 1);
        entry.Children = entry.Inode.Type == Inode.Directory ? children : null;
        return entry;
    }
}

/// <summary>What the sink has of a file, link or directory.</summary>
internal sealed class CopiedEntry
{
    public Inode Inode { get; set; }

    /// <summary>Every later change shows in its inode.</summary>
    public bool IsSettled { get; set; }

    /// <summary>The size of the file's holes, if the sink has only a placeholder without its content. Otherwise null.</summary>
    public long? HolesOfPlaceholder { get; set; }

    public int BytesPerHash { get; set; } = TreeCopy.BlockSize;

    public UInt128[]? Hashes { get; set; }

    /// <summary>The file of which this is a further name, or null.</summary>
    public CopiedEntry? LinkedTo { get; init; }

    public Dictionary<string, CopiedEntry>? Children { get; set; }

    /// <summary>Whether the sink has other bytes than zeros in a block.</summary>
    public bool HasData(long offset, int length) =>
        Hashes.AsSpan((int)(offset / BytesPerHash), (length + BytesPerHash - 1) / BytesPerHash).ContainsAnyExcept(UInt128.Zero);
}
