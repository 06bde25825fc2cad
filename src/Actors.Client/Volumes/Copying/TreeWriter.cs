using Actors.Machine;
using Microsoft.Win32.SafeHandles;

namespace Actors.Client.Volumes.Copying;

/// <summary>Builds a tree in a directory that only the agent can reach. Its paths may come from other machines, and never lead out of it.</summary>
internal sealed class TreeWriter(string root) : ITreeSink, IDisposable
{
    private const long CheckSpaceEvery = 8 << 20;
    private const int MostFlushedSingly = 500;

    private readonly List<string> _finished = [];
    private SafeFileHandle? _file;
    private long _unchecked = CheckSpaceEvery;
    private bool _hasClones;

    /// <summary>The caller has checked the room, and cannot stop halfway.</summary>
    public bool MayUseReserve { get; init; }

    private SafeFileHandle Current => _file ?? throw new InvalidDataException("A block belongs to no file");

    public void Create(string path, Inode inode, string target)
    {
        Dispose();
        Count(Environment.SystemPageSize);
        using var parent = OpenParent(path, out var place);
        if (path.Length == 0 && inode.Type != Inode.Directory) throw new InvalidDataException("The top of a volume must be a directory");
        var exists = inode.Type != Inode.Link && Inodes.Read(place)?.Type == inode.Type;
        if (!exists) FileTrees.Delete(place);
        switch (inode.Type)
        {
            case Inode.Directory:
                if (!exists) FileTrees.CreateDirectory(place);
                break;
            case Inode.Link:
                FileTrees.CreateLink(place, target);
                break;
            default:
                _file = ThisMachine.Files.OpenPlain(place, FileAccess.Write);
                RandomAccess.SetLength(_file, inode.Size);
                break;
        }
    }

    /// <summary>Creates and finishes new files that are one hole each, with few system calls.</summary>
    /// <param name="files">They are from the listing of one directory on this machine.</param>
    public void CreateWithoutBlocks(IReadOnlyList<FileOutline> files, CancellationToken cancellationToken)
    {
        using var parent = OpenParent(files[0].Path, out _);
        foreach (var outline in files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Count(Environment.SystemPageSize);
            var place = parent.At(Path.GetFileName(outline.Path));
            using var file = ThisMachine.Files.OpenPlain(place, FileAccess.Write);
            RandomAccess.SetLength(file, outline.Inode.Size);
            Inodes.Apply(place, outline.Inode, outline.Attributes);
        }
    }

    public bool TryClone(SafeFileHandle source)
    {
        if (Inodes.TryClone(source, Current)) return _hasClones = true;
        if (!_hasClones) return false;

        // The caller counts on a file of zeros, but an earlier pass may have cloned it.
        var size = RandomAccess.GetLength(Current);
        RandomAccess.SetLength(Current, 0);
        RandomAccess.SetLength(Current, size);
        return false;
    }

    public void Write(long offset, ReadOnlySpan<byte> block)
    {
        Count(block.Length);
        RandomAccess.Write(Current, block, offset);
    }

    public void Finish(string path, Inode inode, IReadOnlyDictionary<string, byte[]> attributes)
    {
        using var parent = OpenParent(path, out var place);
        if (Inodes.Read(place)?.Type != inode.Type) throw Invalid(path, "has two different types");
        Inodes.Apply(place, inode, attributes);
        if (inode.Type != Inode.Link && _finished.Count <= MostFlushedSingly) _finished.Add(path);
    }

    public void Remove(string path)
    {
        using var parent = OpenParent(path, out var place);
        FileTrees.Delete(place);
    }

    public void Link(string path, string existing)
    {
        Count(Environment.SystemPageSize);
        using var source = OpenParent(existing, out var file);
        using var parent = OpenParent(path, out var place);
        if (path.Length == 0 || Inodes.Read(file)?.Type != Inode.File) throw Invalid(path, "cannot be a hard link");
        FileTrees.Delete(place);
        FileTrees.CreateHardLink(place, file);
    }

    public FileStream OpenToRead(string path)
    {
        using var parent = OpenParent(path, out var place);
        return new FileStream(PlainFiles.OpenToRead(place) ?? throw Invalid(path, "is no file"), FileAccess.Read, bufferSize: 0);
    }

    /// <summary>Makes the finished entries durable. A flush of the file system also waits for what other programs wrote, which can take seconds.</summary>
    public void Flush()
    {
        if (_finished.Count > MostFlushedSingly)
        {
            Inodes.FlushFileSystem(root);
            return;
        }

        foreach (var path in _finished)
        {
            using var parent = OpenParent(path, out var place);
            using var entry = Libc.OpenPlain(place, FileAccess.Read, default, out _)
                ?? throw new IOException($"Cannot open {FileNames.Display(path)} to flush it");
            Inodes.Flush(entry, path);
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }

    private static InvalidDataException Invalid(string path, string problem) => new($"The path {FileNames.Display(path)} {problem}");

    private void Count(int bytes)
    {
        _unchecked += bytes;
        if (MayUseReserve || _unchecked < CheckSpaceEvery) return;
        DiskReserve.Demand(Path.GetDirectoryName(root)!, CheckSpaceEvery);
        _unchecked = 0;
    }

    private HeldDirectory OpenParent(string path, out string place)
    {
        if (path.Length > 0 && path.Split('/').Any(part => part is "" or "." or ".." || part.Contains('\0', StringComparison.Ordinal)))
            throw Invalid(path, "leads out of the volume");
        var full = Path.Join(root, path);
        var parent = HeldDirectory.Open(Path.GetDirectoryName(root)!, Path.GetDirectoryName(full)!, out _)
            ?? throw Invalid(path, "leads through a link, a file or a missing directory");
        place = parent.At(Path.GetFileName(full));
        return parent;
    }
}
