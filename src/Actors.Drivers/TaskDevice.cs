using Actors.Machine;

namespace Actors.Drivers;

/// <summary>A device file of the host that the scheduler has assigned to a task. It needs no privileges.</summary>
/// <param name="HostPath">The file itself, not a link to it.</param>
/// <param name="TaskPath">Where the task sees it.</param>
/// <param name="Permissions">Some of <c>r</c> (read), <c>w</c> (write) and <c>m</c> (create the file).</param>
public sealed record TaskDevice(string HostPath, string TaskPath, string Permissions = "rw");

/// <summary>The NVIDIA GPUs of a task, as Docker's device request names them.</summary>
/// <param name="Driver">Docker's device driver; "": the first one that has the capabilities.</param>
internal sealed record GpuRequest(IReadOnlyList<string> Ids, string Driver, IReadOnlyList<string> Capabilities, IReadOnlyDictionary<string, string> Options);

/// <summary>A character or block device of this machine.</summary>
/// <param name="Group">The ID of the group that owns the file.</param>
internal sealed record DeviceFile(string Path, bool IsBlock, int Major, int Minor, int Group)
{
    private const int CharacterType = 0x2000;
    private const int BlockType = 0x6000;

    /// <summary>Finds the device at a path, following symbolic links.</summary>
    /// <returns>Null if there is no such file, or it is no device.</returns>
    public static DeviceFile? Find(string path)
    {
        if (!OperatingSystem.IsLinux()) return null;
        try
        {
            var target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            if (Inodes.Read(target) is not { Type: CharacterType or BlockType } inode) return null;
            return new DeviceFile(target, inode.Type == BlockType, inode.Major, inode.Minor, inode.Group);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <exception cref="DriverException">The device has vanished.</exception>
    public static DeviceFile Of(TaskDevice device) =>
        Find(device.HostPath) ?? throw new DriverException($"The device file {device.HostPath} does not exist", recoverable: true);
}
