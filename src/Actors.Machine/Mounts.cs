using System.Globalization;
using System.Runtime.InteropServices;

namespace Actors.Machine;

/// <summary>Mounts and unmounts file systems.</summary>
public static partial class Mounts
{
    private const ulong ReadOnly = 1;
    private const ulong NoSetUid = 2;
    private const ulong NoDevices = 4;
    private const ulong NoExecute = 8;
    private const ulong Remount = 32;
    private const ulong NoLinks = 256;
    private const ulong NoAccessTimes = 1024;
    private const ulong Bind = 4096;
    private const ulong BindWithAllBeneath = Bind | 16384;
    private const int Detach = 2;
    private const int NotAllowed = 1;
    private const int NotMounted = 22;

    /// <summary>Mounts a file system in memory over an empty directory: nothing in it is executed, nor ever written to a disk but swap.</summary>
    /// <returns>False when this agent may not mount.</returns>
    /// <exception cref="IOException">It should be possible, and isn't.</exception>
    public static bool TryMountMemory(string path, int megabytes)
    {
        if (!ThisMachine.HasNamespaces) return false;
        if (Mount("tmpfs", path, "tmpfs", NoSetUid | NoDevices | NoExecute, string.Create(CultureInfo.InvariantCulture, $"size={megabytes}m,mode=0777")) == 0) return true;
        var error = Marshal.GetLastPInvokeError();
        return error == NotAllowed ? false : throw new IOException($"could not mount a file system in memory on {path}: error {error}");
    }

    /// <summary>Shows a directory, or a file, at a second place too.</summary>
    /// <param name="source">A link in its last part is followed.</param>
    /// <param name="target">There already, and of the same kind.</param>
    /// <returns>False when this agent may not mount.</returns>
    /// <exception cref="IOException">It should be possible, and isn't.</exception>
    public static bool TryBind(string source, string target)
    {
        if (!ThisMachine.HasNamespaces) return false;
        if (Mount(source, target, "", BindWithAllBeneath, "") == 0) return true;
        var error = Marshal.GetLastPInvokeError();
        return error == NotAllowed ? false : throw new IOException($"could not mount {source} on {target}: error {error}");
    }

    /// <summary>Shows a directory at a second place, where nothing can be changed and no link is followed. Mounts beneath it are left out.</summary>
    /// <returns>False if this agent or this kernel cannot.</returns>
    public static bool TryBindWithoutLinks(string source, string target)
    {
        // Earlier kernels ignore the flag.
        if (!ThisMachine.HasNamespaces || Environment.OSVersion.Version < new Version(5, 10) || Mount(source, target, "", Bind, "") != 0) return false;
        if (Mount("", target, "", Remount | Bind | ReadOnly | NoLinks | NoAccessTimes | NoSetUid | NoDevices | NoExecute, "") == 0) return true;
        Unmount(target);
        return false;
    }

    /// <summary>Whether something is mounted on the path itself.</summary>
    public static bool IsMounted(string path) => ThisMachine.HasNamespaces && (Libc.IsMountRoot(path) ?? MountTable.Beneath(path).Contains(path));

    /// <summary>
    /// Checks whether a directory, or one beneath it, is a mount point. True if the kernel cannot tell. Mounted files are not found. With thousands of mounts, this is
    /// faster than reading the mount table, which takes milliseconds.
    /// </summary>
    public static bool MayContainMountedDirectories(string path) => !ThisMachine.HasNamespaces || Libc.IsMountRoot(path) != false ||
        Directory.EnumerateDirectories(path, "*", new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }).Any(directory => Libc.IsMountRoot(directory) != false);

    /// <summary>Takes away what is mounted on a path; nothing when nothing is.</summary>
    /// <exception cref="IOException">It can't be taken away.</exception>
    public static void Unmount(string path)
    {
        if (Unmount(path, Detach) != 0 && Marshal.GetLastPInvokeError() is not NotMounted and var error)
            throw new IOException($"could not unmount {path}: error {error}");
    }

    /// <summary>Takes away all that is mounted on a path or beneath it.</summary>
    /// <exception cref="IOException">Something can't be taken away.</exception>
    public static void UnmountAll(string path)
    {
        // The path itself may be a mount that hangs, so only its parent is opened.
        var resolved = Path.Join(HostPaths.Resolve(Path.GetDirectoryName(path) ?? "/"), Path.GetFileName(path));
        foreach (var mount in MountTable.Beneath(resolved)) Unmount(mount);
    }

    [LibraryImport("libc", EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Mount(string source, string target, string type, ulong flags, string data);

    [LibraryImport("libc", EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Unmount(string target, int flags);
}
