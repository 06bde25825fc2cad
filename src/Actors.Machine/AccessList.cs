using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Actors.Machine;

/// <summary>POSIX access lists of directories, for several users that share no group.</summary>
public static partial class AccessList
{
    private const string Attribute = "system.posix_acl_access";
    private const int HeaderSize = 4;
    private const int EntrySize = 8;
    private const int MaxSize = 64 * 1024;
    private const uint NoId = uint.MaxValue;
    private const ushort Execute = 1;

    private static readonly Lock Changing = new();

    // In the order in which the kernel expects them.
    private enum Tag : ushort
    {
        Owner = 0x01,
        User = 0x02,
        OwningGroup = 0x04,
        Group = 0x08,
        Mask = 0x10,
        Other = 0x20,
    }

    private readonly record struct Entry(Tag Tag, ushort Permissions, uint Id);

    /// <summary>Lets a user enter a directory that is otherwise closed, without listing it.</summary>
    /// <returns>False where the file system has no access lists.</returns>
    public static bool AllowPassage(string directory, int user)
    {
        lock (Changing)
        {
            var entries = Read(directory) ?? Of(ThisMachine.Files.GetMode(directory));
            if (entries.Any(entry => entry.Tag == Tag.User && entry.Id == (uint)user)) return true;
            var mask = entries.FirstOrDefault(entry => entry.Tag == Tag.Mask).Permissions;
            entries = [.. entries.Where(entry => entry.Tag != Tag.Mask), new Entry(Tag.User, Execute, (uint)user), new Entry(Tag.Mask, (ushort)(mask | Execute), NoId)];
            return Write(directory, entries);
        }
    }

    private static List<Entry> Of(UnixFileMode mode) =>
    [
        new(Tag.Owner, (ushort)(((int)mode >> 6) & 7), NoId),
        new(Tag.OwningGroup, (ushort)(((int)mode >> 3) & 7), NoId),
        new(Tag.Other, (ushort)((int)mode & 7), NoId),
    ];

    private static List<Entry>? Read(string directory)
    {
        var value = new byte[MaxSize];
        var length = (int)GetAttribute(directory, Attribute, value, (nuint)value.Length);
        if (length < HeaderSize) return null;
        var entries = new List<Entry>();
        for (var at = HeaderSize; at + EntrySize <= length; at += EntrySize)
        {
            var entry = value.AsSpan(at, EntrySize);
            entries.Add(new Entry((Tag)BinaryPrimitives.ReadUInt16LittleEndian(entry), BinaryPrimitives.ReadUInt16LittleEndian(entry[2..]), BinaryPrimitives.ReadUInt32LittleEndian(entry[4..])));
        }

        return entries;
    }

    private static bool Write(string directory, List<Entry> entries)
    {
        var value = new byte[HeaderSize + (entries.Count * EntrySize)];
        BinaryPrimitives.WriteUInt32LittleEndian(value, 2);
        foreach (var (i, entry) in entries.OrderBy(entry => entry.Tag).ThenBy(entry => entry.Id).Index())
        {
            var place = value.AsSpan(HeaderSize + (i * EntrySize), EntrySize);
            BinaryPrimitives.WriteUInt16LittleEndian(place, (ushort)entry.Tag);
            BinaryPrimitives.WriteUInt16LittleEndian(place[2..], entry.Permissions);
            BinaryPrimitives.WriteUInt32LittleEndian(place[4..], entry.Id);
        }

        return SetAttribute(directory, Attribute, value, (nuint)value.Length, 0) == 0;
    }

    [LibraryImport("libc", EntryPoint = "getxattr", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint GetAttribute(string path, string name, [Out] byte[] value, nuint size);

    [LibraryImport("libc", EntryPoint = "setxattr", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetAttribute(string path, string name, byte[] value, nuint size, int flags);
}
