using System.Text.Json.Serialization;
using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>What restic 0.14 does not keep of a tree: the holes of files, and the targets of links that are not UTF-8.</summary>
/// <param name="Bytes">The size of the files, without these holes, and only once for all names of a file.</param>
/// <param name="Entries">Those files and links, and then the directories that contain them.</param>
internal sealed record TreeLayout(long Bytes, IReadOnlyList<LayoutEntry> Entries)
{
    /// <summary>Holes count if they are at least this large together, and a tenth of their file. Keeping them costs a copy of the file.</summary>
    private const long LeastHoles = 1 << 20;

    /// <summary>Reads the whole tree on the calling thread.</summary>
    /// <param name="root">A directory that nothing changes meanwhile.</param>
    /// <param name="placeholders">The files that have no blocks here, with the holes of their content.</param>
    public static TreeLayout Of(string root, IReadOnlyDictionary<string, long>? placeholders = null)
    {
        var bytes = 0L;
        var entries = new List<LayoutEntry>();
        var linked = new Dictionary<(long, long), LayoutEntry?>();
        var parents = new HashSet<string>();
        var directories = new List<LayoutEntry>();
        FileTrees.Walk(root, (path, place, inode) =>
        {
            if (inode.Type == Inode.Directory)
            {
                if (parents.Contains(path)) directories.Add(LayoutEntry.Of(place, inode) with { Paths = [FileNames.Encode(path)] });
                return;
            }

            if (!linked.TryGetValue(inode.Identity, out var entry))
            {
                entry = inode.Type == Inode.Link ? OfLink(place, inode) : OfFile(path, place, inode, placeholders);
                if (inode.Type == Inode.File) bytes += inode.Size - (entry?.Holes ?? 0);
                if (inode.Links > 1) linked[inode.Identity] = entry;
                if (entry is not null) entries.Add(entry);
            }

            if (entry is null) return;
            entry.Paths.Add(FileNames.Encode(path));
            parents.Add(Path.GetDirectoryName(path)!);
        });
        return new TreeLayout(bytes, [.. entries, .. directories]);
    }

    /// <summary>The size of a file's holes in bytes, or 0 if they do not count.</summary>
    public static long CountHoles(string place, Inode inode)
    {
        if (inode.Size < LeastHoles) return 0;
        using var file = PlainFiles.OpenToRead(place);
        var holes = file is null ? 0 : Inodes.CountHoleBytes(file, inode.Size);
        return holes < Math.Max(LeastHoles, inode.Size / 10) ? 0 : holes;
    }

    private static LayoutEntry? OfLink(string place, Inode inode)
    {
        var target = FileTrees.ReadLink(place)!;
        return FileNames.IsUtf8(target) ? null : LayoutEntry.Of(place, inode) with { Target = FileNames.Encode(target) };
    }

    private static LayoutEntry? OfFile(string path, string place, Inode inode, IReadOnlyDictionary<string, long>? placeholders)
    {
        var holes = placeholders is not null && placeholders.TryGetValue(path, out var known) ? known : CountHoles(place, inode);
        return holes == 0 ? null : LayoutEntry.Of(place, inode) with { Holes = holes };
    }
}

/// <summary>Backups have it as JSON, so its members must stay.</summary>
/// <param name="Paths">All its names, relative to the top.</param>
/// <param name="Target">Where a link points.</param>
/// <param name="Holes">Their size in bytes.</param>
internal sealed record LayoutEntry(
    List<byte[]> Paths, int Mode, int Owner, int Group, long Size, long Modified, IReadOnlyDictionary<string, byte[]> Attributes, byte[] Target, long Holes)
{
    [JsonIgnore]
    public Inode Inode => new(0, Mode, Owner, Group, Size, Modified, 0);

    [JsonIgnore]
    public IReadOnlyList<string> Names => Paths.ConvertAll(path => FileNames.Decode(path));

    public static LayoutEntry Of(string place, Inode inode) =>
        new([], inode.Mode, inode.Owner, inode.Group, inode.Size, inode.Modified, Inodes.ReadAttributes(place), Target: [], Holes: 0);
}

[JsonSerializable(typeof(TreeLayout))]
internal sealed partial class LayoutJson : JsonSerializerContext;
