using System.Collections.ObjectModel;
using System.Formats.Tar;
using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>A tree as a tar archive, for exports and imports. All methods block.</summary>
internal static class TreeArchive
{
    /// <param name="root">A directory that nothing changes meanwhile.</param>
    public static void Pack(string root, Stream output)
    {
        // Not disposed after a failure: that would write the mark of a complete archive.
        var archive = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        Add(root, ".");
        archive.Dispose();

        void Add(string path, string name)
        {
            archive.WriteEntry(path, name);
            if (Inodes.Read(path)?.Type != Inode.Directory) return;
            foreach (var entry in Directory.EnumerateFileSystemEntries(path)) Add(entry, $"{name}/{Path.GetFileName(entry)}");
        }
    }

    /// <exception cref="InvalidDataException">It is no archive, is incomplete, or has an entry that a volume may not have.</exception>
    public static void Unpack(Stream input, ITreeSink sink)
    {
        using var archive = new TarReader(input, leaveOpen: true);
        var block = new byte[TreeCopy.BlockSize];
        var isEmpty = true;
        while (archive.GetNextEntry() is { } entry)
        {
            if (entry.EntryType == TarEntryType.GlobalExtendedAttributes) continue;
            var path = string.Join('/', entry.Name.Split('/').Where(part => part is not ("" or ".")));
            var inode = InodeOf(entry);
            sink.Create(path, inode, entry.LinkName);
            var offset = 0L;
            while (entry.DataStream?.Read(block) is > 0 and int read)
            {
                sink.Write(offset, block.AsSpan(0, read));
                offset += read;
            }

            if (offset != entry.Length) throw new InvalidDataException($"The archive ends within {entry.Name}");
            sink.Finish(path, inode, ReadOnlyDictionary<string, byte[]>.Empty);
            isEmpty = false;
        }

        if (isEmpty) throw new InvalidDataException("The archive is empty");
        input.CopyTo(Stream.Null);
    }

    // Whoever may import must not get a program that runs as another user.
    private static Inode InodeOf(TarEntry entry)
    {
        var mode = entry.EntryType switch
        {
            TarEntryType.Directory => Inode.Directory | ((int)entry.Mode & 0xFFF),
            TarEntryType.SymbolicLink => Inode.Link,
            TarEntryType.RegularFile or TarEntryType.V7RegularFile => Inode.File | ((int)entry.Mode & 0x1FF),
            _ => throw new InvalidDataException($"{entry.Name} is of type {entry.EntryType}. Only files, directories and symbolic links can be imported"),
        };
        return new Inode(0, mode, entry.Uid, entry.Gid, entry.Length, (entry.ModificationTime - DateTimeOffset.UnixEpoch).Ticks * 100, 0);
    }
}
