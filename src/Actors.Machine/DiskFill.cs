namespace Actors.Machine;

/// <summary>How full a disk is, in steps, so that it can be reported without an event for each change.</summary>
public static class DiskFill
{
    /// <summary>The attribute of a node whose disk is at least 90 % full.</summary>
    public const string Attribute = "unique.storage.full";

    private static readonly int[] Steps = [99, 95, 90];

    /// <summary>90, 95 or 99 if the disk of a directory is at least so many percent full; otherwise null.</summary>
    public static int? Of(string directory)
    {
        try
        {
            // As df counts: what is reserved for root is neither used nor available.
            var disk = new DriveInfo(directory);
            return StepOf(disk.TotalSize - disk.TotalFreeSpace, disk.AvailableFreeSpace);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The directory does not exist yet.
            return null;
        }
    }

    private static int? StepOf(long used, long available) => Steps.Where(step => used > 0 && used * 100.0 >= step * (double)(used + available)).Cast<int?>().FirstOrDefault();
}
