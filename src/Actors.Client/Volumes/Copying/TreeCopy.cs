using System.Diagnostics;
using System.IO.Hashing;
using Actors.Machine;
using Microsoft.Win32.SafeHandles;

namespace Actors.Client.Volumes.Copying;

/// <summary>
/// Copies a directory in passes, each of which sends only the blocks that differ from the pass before. Tasks control the content, so no link is
/// followed. Sockets, pipes and devices are left out. All methods block.
/// </summary>
internal sealed class TreeCopy(string root, ITreeSink sink, TimeProvider time, CancellationToken cancellationToken)
{
    public const int BlockSize = 128 * 1024;

    /// <summary>Databases change scattered pages. With whole blocks, 50 pages a second are 6 MB/s, and a move over a slower link never catches up.</summary>
    public const int PageSize = 16 * 1024;

    /// <summary>From this size on, a second thread reads the second half of a file. That shortens the freeze, in which the tasks need no core.</summary>
    public const int LargeFileSize = 8 << 20;

    public const int MaxDepth = 256;

    /// <summary>A file that changed so recently may change again without a new time stamp.</summary>
    public static readonly TimeSpan ClockTick = TimeSpan.FromSeconds(2);

    /// <summary>There, a write through a memory map never changes a time stamp.</summary>
    private readonly bool _isInMemory = Directory.Exists(root) && new DriveInfo(root).DriveFormat is "tmpfs" or "udev" or "ramfs";

    private readonly byte[] _block = new byte[BlockSize];
    private readonly byte[] _secondBlock = new byte[BlockSize];
    private readonly Lock _writing = new();

    /// <summary>Where this pass has first met each file that has several names.</summary>
    private readonly Dictionary<(long, long), (string Path, CopiedEntry Entry)> _firstNames = [];

    private bool _isLast;
    private TimeSpan _flushing;
    private long _symbolicLinks;

    /// <summary>Files are compared in pages until they add up to this size, which takes 8 MiB of hashes. The rest is compared in blocks.</summary>
    public long MostPagedBytes { get; init; } = 8L << 30;

    /// <summary>What the sink has. It is of no use after a pass that has failed.</summary>
    public CopiedTree Known { get; init; } = new();

    /// <summary>Each pass finishes the directories that it has changed, and further passes may follow the last one.</summary>
    public bool IsContinuous { get; init; }

    /// <summary>Chooses the paths that a pass does not look at. The sink keeps what it has of them. Null for none.</summary>
    public Func<string, bool>? IsSkipped { get; init; }

    public string Root => root;

    /// <summary>Counts the differences that the passes have found. If a pass finds none, the sink has the state of its beginning.</summary>
    public long Changes { get; private set; }

    /// <summary>A young symbolic link is created again although it is unchanged, and that gives the sink's directory another time.</summary>
    private long Touches => Changes + _symbolicLinks;

    public static bool IsTooDeep(string directory) => directory.AsSpan().Count('/') > MaxDepth;

    public bool Skips(string path) => IsSkipped?.Invoke(path) == true;

    /// <summary>Whether every later change of a file shows in its inode, once its pages are flushed.</summary>
    public bool IsSettled(Inode inode) => !_isInMemory && inode.ChangedAt < time.GetUtcNow() - ClockTick;

    /// <summary>Copies while tasks write.</summary>
    /// <returns>How long it would have taken as the last pass.</returns>
    public TimeSpan Pass()
    {
        var began = Stopwatch.GetTimestamp();
        _flushing = TimeSpan.Zero;
        _firstNames.Clear();
        using var top = Open(root, root) ?? throw new IOException($"The directory {root} does not exist");
        CopyDirectory(top, "", Known.Top);
        return Stopwatch.GetElapsedTime(began) - _flushing;
    }

    /// <summary>Completes the copy while nothing writes.</summary>
    /// <exception cref="IOException">Something wrote all the same, so the copy may mix two states.</exception>
    public void LastPass()
    {
        _isLast = true;
        Pass();
        using var top = Open(root, root) ?? throw Changed(root);
        Compare(top, "", Known.Top);
    }

    private void CopyDirectory(HeldDirectory directory, string path, CopiedEntry known)
    {
        if (IsTooDeep(path)) throw new IOException($"The volume has directories that are nested more than {MaxDepth} deep");
        var touchesBefore = Touches;
        Remember(known, Inodes.Read(directory.At(".")) ?? throw Changed(path));
        if (known.Children is null) sink.Create(path, known.Inode, "");
        var before = known.Children ?? [];
        known.Children = new(before.Count);
        foreach (var name in FileTrees.List(directory))
        {
            cancellationToken.ThrowIfCancellationRequested();
            var childPath = Path.Join(path, name);
            if (Skips(childPath)) continue;
            if (Inodes.Read(directory.At(name)) is not { Type: Inode.File or Inode.Directory or Inode.Link } inode) continue;
            before.Remove(name, out var child);
            if (inode.Type == Inode.File && _firstNames.TryGetValue(inode.Identity, out var first))
            {
                if (child?.LinkedTo != first.Entry) Link(childPath, first.Path);
                known.Children[name] = new CopiedEntry { Inode = inode, LinkedTo = first.Entry };
                continue;
            }

            // A write to a name that was a link would change the other names too.
            if (child is not null && (child.Inode.Type != inode.Type || child.LinkedTo is not null))
            {
                Remove(childPath);
                child = null;
            }

            child ??= new CopiedEntry();
            if (TryCopy(directory, name, childPath, inode, child))
            {
                known.Children[name] = child;
                if (inode is { Type: Inode.File, Links: > 1 }) _firstNames[inode.Identity] = (childPath, child);
                continue;
            }

            if (_isLast || Inodes.Read(directory.At(name)) == inode) throw new IOException($"Cannot read {FileNames.Display(childPath)}");
            Remove(childPath);
        }

        foreach (var (name, child) in before)
        {
            if (Skips(Path.Join(path, name))) known.Children[name] = child;
            else Remove(Path.Join(path, name));
        }

        if (IsContinuous ? Touches > touchesBefore : _isLast) sink.Finish(path, known.Inode, Inodes.ReadAttributes(directory.At(".")));
    }

    private void Remember(CopiedEntry known, Inode inode)
    {
        if (known.Inode != inode) Changes++;
        known.Inode = inode;
    }

    private void Link(string path, string existing)
    {
        Changes++;
        sink.Link(path, existing);
    }

    private void Remove(string path)
    {
        Changes++;
        sink.Remove(path);
    }

    private bool TryCopy(HeldDirectory parent, string name, string path, Inode inode, CopiedEntry known)
    {
        if (inode.Type == Inode.Directory)
        {
            using var directory = Open(parent.Path, parent.At(name));
            if (directory is not null) CopyDirectory(directory, path, known);
            return directory is not null;
        }

        if (known.IsSettled && known.Inode == inode) return true;
        var source = parent.At(name);
        known.IsSettled = !_isLast && IsSettled(inode);
        known.HolesOfPlaceholder = null;
        Remember(known, inode);
        if (inode.Type == Inode.Link)
        {
            if (FileTrees.ReadLink(source) is not { } target) return false;
            sink.Create(path, inode, target);
            _symbolicLinks++;
        }
        else
        {
            using var file = PlainFiles.OpenToRead(source);
            if (file is null) return false;
            CopyFile(file, path, known);
        }

        sink.Finish(path, inode, Inodes.ReadAttributes(source));
        return true;
    }

    private void CopyFile(SafeFileHandle file, string path, CopiedEntry known)
    {
        // Otherwise a write through a memory map to a page that is already dirty would change no time stamp.
        var began = Stopwatch.GetTimestamp();
        if (known.IsSettled) Inodes.Flush(file, path);
        _flushing += Stopwatch.GetElapsedTime(began);

        var size = known.Inode.Size;
        sink.Create(path, known.Inode, "");
        if (known.Hashes is null && sink.TryClone(file)) return;

        if (known.Hashes is null && Known.PagedBytes + size <= MostPagedBytes)
        {
            known.BytesPerHash = PageSize;
            Known.PagedBytes += size;
        }

        var hashes = known.Hashes ?? [];
        Array.Resize(ref hashes, checked((int)((size + known.BytesPerHash - 1) / known.BytesPerHash)));
        known.Hashes = hashes;
        var middle = size < LargeFileSize ? size : size / BlockSize / 2 * BlockSize;
        var secondHalf = middle < size ? BlockingWork.RunAsync(() => CopyRange(file, known, middle, size, _secondBlock)) : Task.CompletedTask;
        try
        {
            CopyRange(file, known, 0, middle, _block);
        }
        finally
        {
            secondHalf.GetAwaiter().GetResult();
        }
    }

    private void CopyRange(SafeFileHandle file, CopiedEntry known, long start, long end, byte[] buffer)
    {
        var nextData = start;
        for (var offset = start; offset < end; offset += BlockSize)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var block = buffer.AsSpan(0, (int)Math.Min(BlockSize, end - offset));
            if (offset + block.Length <= nextData && !known.HasData(offset, block.Length)) continue;
            var filled = 0;
            while (filled < block.Length && RandomAccess.Read(file, block[filled..], offset + filled) is > 0 and var read) filled += read;
            block[filled..].Clear();
            WriteChanges(offset, block, known);
            if (!known.HasData(offset, block.Length)) nextData = Inodes.FindData(file, offset + block.Length);
        }
    }

    /// <summary>Writes each run of changed pages at once.</summary>
    private void WriteChanges(long offset, ReadOnlySpan<byte> block, CopiedEntry known)
    {
        var runStart = 0;
        for (var at = 0; at < block.Length; at += known.BytesPerHash)
        {
            // Zeros have the hash 0, as have pages that were never sent. So holes stay holes.
            var page = block.Slice(at, Math.Min(known.BytesPerHash, block.Length - at));
            var hash = page.ContainsAnyExcept((byte)0) ? XxHash128.HashToUInt128(page) : 0;
            ref var sent = ref known.Hashes![(offset + at) / known.BytesPerHash];
            if (hash == sent)
            {
                if (runStart < at) Write(offset + runStart, block[runStart..at]);
                runStart = at + page.Length;
            }

            sent = hash;
        }

        if (runStart < block.Length) Write(offset + runStart, block[runStart..]);
    }

    private void Write(long offset, ReadOnlySpan<byte> pages)
    {
        lock (_writing)
        {
            Changes++;
            sink.Write(offset, pages);
        }
    }

    private void Compare(HeldDirectory directory, string path, CopiedEntry known)
    {
        if (Inodes.Read(directory.At(".")) != known.Inode) throw Changed(path + "/");
        foreach (var (name, child) in known.Children!)
        {
            if (IsSkipped?.Invoke(Path.Join(path, name)) == true) continue;
            if (child.Children is not null)
            {
                using var inner = Open(directory.Path, directory.At(name)) ?? throw Changed(Path.Join(path, name));
                Compare(inner, Path.Join(path, name), child);
            }
            else if (Inodes.Read(directory.At(name)) != child.Inode)
            {
                throw Changed(Path.Join(path, name));
            }
        }
    }

    private static HeldDirectory? Open(string parent, string path) => HeldDirectory.Open(parent, path, out _);

    private static IOException Changed(string path) =>
        new($"The file {FileNames.Display(path)} changed during the last pass. A task has just started, or a program of the machine writes to the volume");
}
