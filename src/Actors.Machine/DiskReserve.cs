namespace Actors.Machine;

/// <summary>Copies and backups must not take the last space from the databases and logs on the same disk.</summary>
public static class DiskReserve
{
    private const long MostBytes = 2L << 30;

    // ENOSPC, EROFS and EDQUOT of Linux, which .NET passes on as HResult.
    private const int NoSpace = 28;
    private const int ReadOnly = 30;
    private const int OverQuota = 122;

    /// <summary>Whether a twentieth of the disk, or 2 GiB on a large one, would be left.</summary>
    public static bool HasRoom(string directory, long bytes)
    {
        var (free, reserved) = Measure(directory);
        return free - bytes >= reserved;
    }

    /// <exception cref="IOException">It has no room.</exception>
    public static void Demand(string directory, long bytes)
    {
        if (HasRoom(directory, bytes)) return;
        var (free, reserved) = Measure(directory);
        var missing = ((bytes + reserved - free) >> 20) + 1;
        throw new IOException($"The disk of {directory} on {Environment.MachineName} has {free >> 20} MiB left, of which {reserved >> 20} MiB are reserved. "
            + $"Free some space, at least {missing} MiB", NoSpace);
    }

    /// <summary>Whether an error means that a disk takes no more data until somebody acts: it is full, over its quota or read-only.</summary>
    public static bool IsExhausted(Exception error) => error is IOException { HResult: NoSpace or ReadOnly or OverQuota };

    /// <summary>The bytes of a disk that stay free.</summary>
    public static long Of(DriveInfo disk) => Math.Min(disk.TotalSize / 20, MostBytes);

    private static (long Free, long Reserved) Measure(string directory)
    {
        var disk = new DriveInfo(directory);
        return (disk.AvailableFreeSpace, Of(disk));
    }
}
