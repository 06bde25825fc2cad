using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Actors.Machine;

namespace Actors.Client.Volumes.Backups;

/// <summary>
/// What a snapshot has of a volume's files. Restic recognizes a file by its path, size and time, which programs can keep when they change it. So the
/// index also has the inode of each file whose content is known to be in the snapshot.
/// </summary>
/// <param name="snapshot">Its ID, or null for the empty index.</param>
internal sealed class SnapshotIndex(string? snapshot)
{
    private readonly HashSet<UInt128> _hashes = [];

    public string? Snapshot => snapshot;

    /// <summary>Reads and deletes a file of <see cref="Write"/>, so that the backup after a failed one reads everything. It blocks.</summary>
    /// <returns>The empty index if the file is missing, damaged, or of another snapshot.</returns>
    public static SnapshotIndex Take(string file, string? snapshot)
    {
        if (!File.Exists(file)) return new SnapshotIndex(null);
        var stored = MemoryMarshal.Cast<byte, UInt128>(File.ReadAllBytes(file).AsSpan());
        File.Delete(file);
        if (snapshot is null || stored.IsEmpty || stored[0] != Checksum(snapshot, stored[1..])) return new SnapshotIndex(null);
        var index = new SnapshotIndex(snapshot);
        foreach (var hash in stored[1..]) index._hashes.Add(hash);
        return index;
    }

    public void Write(string file)
    {
        UInt128[] stored = [0, .. _hashes];
        stored[0] = Checksum(snapshot!, stored.AsSpan(1));
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllBytes(file, MemoryMarshal.AsBytes(stored.AsSpan()));
    }

    /// <summary>Whether restic would take a file from the snapshot instead of reading it.</summary>
    public bool Lists(string path, Inode inode) => _hashes.Contains(HashListed(path, inode));

    /// <summary>Whether the snapshot has the present content of a file.</summary>
    public bool HasContent(string path, Inode inode) => Lists(path, inode) && _hashes.Contains(HashInode(path, inode));

    public void AddListed(string path, Inode inode) => _hashes.Add(HashListed(path, inode));

    public void AddContent(string path, Inode inode) => _hashes.Add(HashInode(path, inode));

    // Restic lists each byte that is not UTF-8 as U+FFFD, and so does this encoding. A copy has no time before 1970.
    private static UInt128 HashListed(string path, Inode inode) => Hash(Encoding.UTF8.GetBytes(path), [inode.Size, Math.Max(inode.Modified, 0)]);

    private static UInt128 HashInode(string path, Inode inode) => Hash(FileNames.Encode(path), [inode.Size, inode.Modified, inode.Number, inode.Changed]);

    private static UInt128 Checksum(string snapshot, ReadOnlySpan<UInt128> hashes) =>
        Hash(Encoding.UTF8.GetBytes(snapshot), MemoryMarshal.Cast<UInt128, long>(hashes));

    private static UInt128 Hash(byte[] name, ReadOnlySpan<long> numbers)
    {
        ReadOnlySpan<UInt128> parts = [XxHash128.HashToUInt128(name), XxHash128.HashToUInt128(MemoryMarshal.AsBytes(numbers))];
        return XxHash128.HashToUInt128(MemoryMarshal.AsBytes(parts));
    }
}
