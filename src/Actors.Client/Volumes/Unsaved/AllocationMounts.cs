using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Volumes;
using Actors.Drivers.Docker;
using Actors.Machine;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Finds what a container has written into the directory of its allocation. The engine does not list the changes in mounts.</summary>
internal static class AllocationMounts
{
    private static readonly EnumerationOptions WithoutLinks = new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };

    /// <summary>The paths in the container of the files that have changed after a time. Blocks.</summary>
    public static List<string> ListWritten(TaskStart start, ContainerLayout layout, DateTimeOffset since) =>
    [
        .. from bind in FindBinds(start, layout)
           from file in ListFiles(bind.HostPath)
           where Inodes.Read(file) is { Type: Inode.File, Size: > 0 } inode && inode.ChangedAt > since
           let path = bind.Path + file[bind.HostPath.Length..]
           where !IsInOtherMount(path, bind.Path, layout)
           select path,
    ];

    // The node writes the logs. A sticky disk may be huge, and goes to the next allocation by itself.
    private static IEnumerable<(string Path, string HostPath)> FindBinds(TaskStart start, ContainerLayout layout)
    {
        var paths = start.Paths;
        var isSticky = start.Origin.Group.EphemeralDisk is { Sticky: true } or { Migrate: true };
        var volumes = start.Origin.Task.VolumeMounts.Select(mount => start.Replace(mount.Destination).TrimEnd('/')).ToList();
        foreach (var bind in layout.Binds)
        {
            if (!HostPaths.IsBeneath(bind.HostPath, paths.Allocation) || volumes.Contains(bind.Path) || bind.Path == "/etc/hosts") continue;
            if (IsSecret(bind.HostPath, paths.Secrets) || (isSticky && bind.HostPath == paths.Local)) continue;
            if (bind.HostPath != paths.Shared)
            {
                yield return bind;
                continue;
            }

            yield return ($"{bind.Path}/tmp", $"{bind.HostPath}/tmp");
            if (!isSticky) yield return ($"{bind.Path}/data", $"{bind.HostPath}/data");
        }
    }

    // Secrets must not reach the disk. A part of their folder may be mounted under another path, which is then in memory while the allocation is not.
    private static bool IsSecret(string hostPath, string secrets)
    {
        if (HostPaths.IsAtOrBeneath(hostPath, secrets) || !Path.Exists(hostPath)) return true;
        return IsInMemory(hostPath) && !IsInMemory(Path.GetDirectoryName(secrets)!);

        static bool IsInMemory(string path) => new DriveInfo(path).DriveType == DriveType.Ram;
    }

    private static bool IsInOtherMount(string path, string own, ContainerLayout layout) =>
        layout.Mounts.Any(mount => mount.Length > own.Length && UnsavedFiles.IsWithin(path, mount));

    // Only names are read here. The engine reads the content, so a link cannot lead out of the container.
    private static IEnumerable<string> ListFiles(string path) => Inodes.Read(path)?.Type switch
    {
        Inode.Directory => Directory.EnumerateFiles(path, "*", WithoutLinks),
        Inode.File => [path],
        _ => [],
    };
}
