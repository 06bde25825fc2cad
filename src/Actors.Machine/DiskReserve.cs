namespace Actors.Machine;

/// <summary>Copies and backups must not take the last space from the databases and logs on the same disk.</summary>
public static class DiskReserve
{
    private const long MostBytes = 2L << 30;

    /// <exception cref="IOException">Less than a twentieth of the disk, or 2 GiB on a large one, would be left.</exception>
    public static void Demand(string directory, long bytes)
    {
        var disk = new DriveInfo(directory);
        var (free, reserved) = (disk.AvailableFreeSpace, Math.Min(disk.TotalSize / 20, MostBytes));
        if (free - bytes >= reserved) return;
        throw new IOException(
            $"The disk of {directory} on {Environment.MachineName} has {free >> 20} MiB left, of which {reserved >> 20} MiB are reserved. Free some space");
    }
}
