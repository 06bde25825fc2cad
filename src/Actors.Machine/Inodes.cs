using System.Buffers;
using System.Collections.ObjectModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine;

/// <summary>What the kernel knows of a file. Times are nanoseconds since 1970.</summary>
/// <param name="Mode">Its type and permissions.</param>
/// <param name="Changed">When its content or metadata last changed. Programs cannot set it.</param>
public readonly record struct Inode(long Number, int Mode, int Owner, int Group, long Size, long Modified, long Changed)
{
    public const int File = 0x8000;
    public const int Directory = 0x4000;
    public const int Link = 0xA000;

    public int Type => Mode & 0xF000;

    public DateTimeOffset ChangedAt => DateTimeOffset.UnixEpoch.AddTicks(Changed / TimeSpan.NanosecondsPerTick);

    /// <summary>The number of hard links.</summary>
    public int Links { get; init; }

    public long Device { get; init; }

    /// <summary>The major number of the device that a device file stands for.</summary>
    public int Major { get; init; }

    /// <summary>The minor number of the device that a device file stands for.</summary>
    public int Minor { get; init; }

    /// <summary>The same for all names of a file.</summary>
    public (long Device, long Number) Identity => (Device, Number);
}

/// <summary>The system calls that an exact copy of a directory needs. None follows a link in the last part of a path.</summary>
public static partial class Inodes
{
    private const int WorkingDirectory = -100;
    private const int DontFollow = 0x100;
    private const uint BasicStats = 0x7FF;
    private const nuint FileClone = 0x40049409;
    private const int NotFound = 2;
    private const int NoMoreData = 6;
    private const int SeekData = 3;
    private const int SeekHole = 4;
    private const long Second = 1_000_000_000;

    /// <returns>Null: there is no such file.</returns>
    public static Inode? Read(string path)
    {
        // struct statx has the same layout on all architectures.
        Span<byte> data = stackalloc byte[256];
        if (Stat(WorkingDirectory, path, DontFollow, BasicStats, data) != 0)
            return Marshal.GetLastPInvokeError() == NotFound ? null : throw Failure("read", path);
        var mode = BitConverter.ToUInt16(data[28..]);
        return new Inode(Long(data[32..]), mode, Int(data[20..]), Int(data[24..]), Long(data[40..]), Time(data[112..]), Time(data[96..]))
        {
            Links = Int(data[16..]),
            Major = Int(data[128..]),
            Minor = Int(data[132..]),
            Device = Long(data[136..]),
        };

        static int Int(ReadOnlySpan<byte> field) => BitConverter.ToInt32(field);
        static long Long(ReadOnlySpan<byte> field) => BitConverter.ToInt64(field);
        static long Time(ReadOnlySpan<byte> field) => (Long(field) * Second) + Int(field[8..]);
    }

    /// <summary>The extended attributes of a file, which include its access lists and capabilities. Labels of SELinux belong to the machine.</summary>
    public static IReadOnlyDictionary<string, byte[]> ReadAttributes(string path)
    {
        if (ListAttributes(path, null, 0) <= 0) return ReadOnlyDictionary<string, byte[]>.Empty;
        var found = new Dictionary<string, byte[]>();
        var buffer = ArrayPool<byte>.Shared.Rent(1 << 16);
        var names = FileNames.Decode(buffer.AsSpan(0, (int)Math.Max(ListAttributes(path, buffer, buffer.Length), 0)));
        foreach (var name in names.Split('\0').Where(name => name is not ("" or "security.selinux")))
        {
            if (GetAttribute(path, name, buffer, buffer.Length) is >= 0 and var length) found[name] = buffer[..(int)length];
        }

        ArrayPool<byte>.Shared.Return(buffer);
        return found;
    }

    /// <summary>Gives a file the owner, permissions, attributes and time of another of the same type.</summary>
    public static void Apply(string path, Inode like, IReadOnlyDictionary<string, byte[]> attributes)
    {
        if (ChangeOwner(path, like.Owner, like.Group) != 0) throw Failure("set the owner of", path);
        foreach (var name in ReadAttributes(path).Keys)
        {
            if (!attributes.ContainsKey(name) && RemoveAttribute(path, name) != 0) throw Failure($"remove the attribute {name} of", path);
        }

        foreach (var (name, value) in attributes)
        {
            if (SetAttribute(path, name, value, value.Length, 0) != 0) throw Failure($"set the attribute {name} of", path);
        }

        if (like.Type != Inode.Link) SetMode(path, like.Mode & 0xFFF);
        var (seconds, rest) = Math.DivRem(Math.Max(like.Modified, 0), Second);
        if (SetTimes(WorkingDirectory, path, [(nint)seconds, (nint)rest, (nint)seconds, (nint)rest], DontFollow) != 0) throw Failure("set the time of", path);
    }

    /// <param name="path">Not that of a link.</param>
    public static void SetMode(string path, int mode)
    {
        if (ChangeMode(path, (uint)mode) != 0) throw Failure("set the mode of", path);
    }

    /// <summary>The first offset from another one on that is in no hole; <see cref="long.MaxValue"/>: only a hole follows.</summary>
    public static long FindData(SafeFileHandle file, long offset)
    {
        var found = Seek(file, offset, SeekData);
        if (found >= 0) return found;
        return Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue : offset;
    }

    /// <summary>The size of the holes in a file that nothing changes meanwhile.</summary>
    public static long CountHoleBytes(SafeFileHandle file, long size)
    {
        var holes = 0L;
        for (var hole = Seek(file, 0, SeekHole); hole >= 0 && hole < size;)
        {
            var data = Math.Min(FindData(file, hole), size);
            holes += data - hole;
            hole = data > hole ? Seek(file, data, SeekHole) : size;
        }

        return holes;
    }

    /// <summary>Lets a file share the blocks of another; false: the file system cannot.</summary>
    public static bool TryClone(SafeFileHandle source, SafeFileHandle target) => Control(target, FileClone, source) == 0;

    /// <summary>Writes a file's changed pages to the disk. The next write through a memory map then changes its time again.</summary>
    public static void Flush(SafeFileHandle file, string path)
    {
        if (SyncFile(file) != 0) throw Failure("flush", path);
    }

    /// <summary>Makes the names in a directory durable.</summary>
    public static void FlushDirectory(string path)
    {
        using var directory = Libc.OpenPlain(path + "/.", FileAccess.Read, default, out _) ?? throw Failure("open", path);

        // Some network and shared file systems cannot flush directories.
        const int NotSupported = 22;
        if (SyncFile(directory) != 0 && Marshal.GetLastPInvokeError() != NotSupported) throw Failure("flush", path);
    }

    /// <summary>Makes everything on the file system of a directory durable.</summary>
    public static void FlushFileSystem(string path)
    {
        using var directory = Libc.OpenPlain(path + "/.", FileAccess.Read, default, out _) ?? throw Failure("open", path);
        if (SyncFileSystem(directory) != 0) throw Failure("flush", path);
    }

    internal static IOException Failure(string verb, string path)
    {
        var reason = Marshal.GetLastPInvokeErrorMessage();
        return new IOException($"Cannot {verb} {FileNames.Display(Path.GetFileName(path))}: {reason}");
    }

    [LibraryImport("libc", EntryPoint = "chmod", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int ChangeMode(string path, uint mode);

    [LibraryImport("libc", EntryPoint = "lseek64", SetLastError = true)]
    private static partial long Seek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int Stat(int directory, string path, int flags, uint mask, Span<byte> result);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int ChangeOwner(string path, int user, int group);

    [LibraryImport("libc", EntryPoint = "utimensat", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int SetTimes(int directory, string path, ReadOnlySpan<nint> times, int flags);

    [LibraryImport("libc", EntryPoint = "llistxattr", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial nint ListAttributes(string path, [Out] byte[]? names, nint size);

    [LibraryImport("libc", EntryPoint = "lgetxattr", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial nint GetAttribute(string path, string name, [Out] byte[] value, nint size);

    [LibraryImport("libc", EntryPoint = "lsetxattr", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int SetAttribute(string path, string name, [In] byte[] value, nint size, int flags);

    [LibraryImport("libc", EntryPoint = "lremovexattr", SetLastError = true, StringMarshallingCustomType = typeof(FileNameMarshaller))]
    private static partial int RemoveAttribute(string path, string name);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, SafeFileHandle argument);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int SyncFile(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    private static partial int SyncFileSystem(SafeFileHandle file);
}
