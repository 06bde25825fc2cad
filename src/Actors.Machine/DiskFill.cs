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
        var percent = 100 * ThisMachine.Facts.UseOf(directory).Space;
        return Steps.Where(step => percent >= step).Cast<int?>().FirstOrDefault();
    }
}
