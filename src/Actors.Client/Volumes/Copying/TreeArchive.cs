using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>A tree as a tar archive, for exports and imports. GNU tar reads and writes it, in a directory that no task can reach. All methods block.</summary>
internal static class TreeArchive
{
    private const int TarBlock = 512;
    private const int Permissions = 0x1FF;

    /// <summary>
    /// Tar accepts an archive that was cut off between two entries, and the last entry may end with zeros as an archive does.
    /// This follows the input. Tar ignores it after the mark of the end, and fails on it otherwise.
    /// </summary>
    private static readonly byte[] InvalidHeaders = [.. Enumerable.Repeat((byte)'x', 20 * TarBlock)];

    public static void Pack(string root, Stream output)
    {
        // PAX keeps fractions of seconds. But readers that do not know its sparse files take them for other files, while they refuse those of GNU.
        string[] format = TreeLayout.Of(root).Entries.Any(entry => entry.Holes > 0) ? ["--format=gnu", "--sparse"] : ["--format=pax"];
        if (GnuTar.Run(root, ["--create", .. format, "."], (_, archive) => archive.CopyTo(output)) is { } problem)
            throw new IOException($"Cannot pack the volume. {problem}");
    }

    /// <param name="root">An empty directory. After a failure, the caller deletes what is in it.</param>
    /// <exception cref="InvalidDataException">It is no archive, is incomplete, or has an entry that a volume may not have.</exception>
    public static void Unpack(Stream input, string root)
    {
        if (GnuTar.Run(root, ["--extract", "--same-owner", "--same-permissions"], (tar, _) => Feed(input, tar, root)) is { } problem)
            throw new InvalidDataException(problem);
        FileTrees.Walk(root, Admit);
    }

    private static void Feed(Stream input, Stream tar, string root)
    {
        var buffer = new byte[TreeCopy.BlockSize];
        var read = input.ReadAtLeast(buffer, TarBlock, throwOnEndOfStream: false);

        // Tar takes everything that begins with zeros, such as the image of a disk, for an archive without entries.
        if (!buffer.AsSpan(0, TarBlock).ContainsAnyExcept((byte)0)) throw new InvalidDataException("The archive is empty");

        var lastZeros = 0L;
        for (; read > 0; read = input.Read(buffer))
        {
            DiskReserve.Demand(root, read);
            var lastData = buffer.AsSpan(0, read).LastIndexOfAnyExcept((byte)0);
            lastZeros = lastData < 0 ? lastZeros + read : read - lastData - 1;
            Offer(tar, buffer.AsSpan(0, read));
        }

        if (lastZeros < TarBlock) throw new InvalidDataException("The archive does not end with a block of zeros");
        Offer(tar, InvalidHeaders);
    }

    private static void Offer(Stream tar, ReadOnlySpan<byte> bytes)
    {
        try
        {
            tar.Write(bytes);
        }
        catch (IOException)
        {
            // Tar has found the end or has failed, which its exit code tells.
        }
    }

    private static void Admit(string path, string place, Inode inode)
    {
        if (inode.Type is not (Inode.File or Inode.Directory or Inode.Link))
            throw new InvalidDataException($"{FileNames.Display(path)} is a device or a pipe. Only files, directories and links can be imported");
        if (inode.Type == Inode.Directory && TreeCopy.IsTooDeep(path))
            throw new InvalidDataException($"{FileNames.Display(path)} is nested too deep to be backed up");

        // Whoever may import must not get a program that runs as another user.
        if (inode.Type == Inode.File && inode.Mode != (Inode.File | (inode.Mode & Permissions))) Inodes.SetMode(place, inode.Mode & Permissions);
    }
}
