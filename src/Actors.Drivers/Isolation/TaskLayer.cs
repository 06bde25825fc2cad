using Actors.Machine;

namespace Actors.Drivers.Isolation;

/// <summary>
/// Shows a task its own files in directories that it shares with the host, such as a template below <c>etc/</c>. Each such
/// directory is an overlay: the host's, and above it a layer of links to the task's files. Links, because an overlay does not
/// notice that a file below it was replaced, as templates are when they are rendered again.
/// </summary>
internal static class TaskLayer
{
    /// <summary>Where the task's directory is seen as it is, without the host's directories on top.</summary>
    public const string Root = "/.task";

    /// <summary>The layer for a directory, as the task sees it; it exists only when the task has something there.</summary>
    public static string PathOf(TaskConfig task, string inside) => Path.Combine(task.Paths.Control, "layers", inside.Trim('/').Replace('/', ':'));

    /// <summary>Whether any directory has a layer.</summary>
    public static bool Any(TaskConfig task) => Directory.Exists(Path.Combine(task.Paths.Control, "layers"));

    /// <summary>Makes the layers anew.</summary>
    /// <param name="chroot">Paths of the host, and where the task sees them.</param>
    /// <exception cref="IOException">The disk is full.</exception>
    public static void Build(TaskConfig task, IReadOnlyDictionary<string, string> chroot)
    {
        if (Any(task)) Directory.Delete(Path.Combine(task.Paths.Control, "layers"), recursive: true);
        foreach (var (host, inside) in chroot.Where(p => Directory.Exists(p.Key)))
        {
            var layer = PathOf(task, inside);
            var own = new DirectoryInfo(Path.Combine(task.Paths.Task, inside.Trim('/')));
            // A directory where the host has a link, such as /bin, needs a layer even when it is empty.
            if (own is { Exists: true, LinkTarget: null } && (new FileInfo(host).LinkTarget is not null || own.EnumerateFileSystemInfos().Any())) Link(own, host, layer, $"{Root}/{inside.Trim('/')}");
            foreach (var mount in task.Mounts.Where(m => m.TaskPath.StartsWith(inside.TrimEnd('/') + "/", StringComparison.Ordinal)))
                MakeMountPoint(mount, host, layer, mount.TaskPath[(inside.TrimEnd('/').Length + 1)..]);
        }
    }

    /// <summary>The options of the overlay, as mount(2) wants them.</summary>
    public static string Lower(TaskConfig task, string host, string inside) => $"lowerdir={Escape(PathOf(task, inside))}:{Escape(host)}";

    /// <summary>What is mounted on the host beneath a directory: an overlay does not show it by itself.</summary>
    public static IEnumerable<string> MountedBeneath(string host) => MountTable.Beneath(host).Where(at => at != host).Reverse();

    private static void Link(DirectoryInfo own, string host, string layer, string seen)
    {
        Make(layer, host);
        foreach (var entry in own.EnumerateFileSystemInfos())
        {
            var (below, place) = (Path.Combine(host, entry.Name), Path.Combine(layer, entry.Name));
            if (entry is DirectoryInfo { LinkTarget: null } directory && Directory.Exists(below)) Link(directory, below, place, $"{seen}/{entry.Name}");
            else File.CreateSymbolicLink(place, $"{seen}/{entry.Name}");
        }
    }

    /// <summary>What is mounted read-only can't be given a place to mount something on.</summary>
    private static void MakeMountPoint(TaskMount mount, string host, string layer, string path)
    {
        // A mount on a file of the host would vanish when the host replaces that file, as it does with these two.
        var isOnHost = Path.Exists(Path.Combine(host, path)) && mount.TaskPath is not (NetworkFiles.Hosts or NetworkFiles.Resolver);
        if (isOnHost || Path.Exists(Path.Combine(layer, path))) return;
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        Make(layer, host);
        for (var i = 1; i < parts.Length; i++) Make(Path.Combine([layer, .. parts[..i]]), Path.Combine([host, .. parts[..i]]));
        if (Directory.Exists(mount.HostPath)) Make(Path.Combine(layer, path), host);
        else File.WriteAllText(Path.Combine(layer, path), "");
    }

    /// <summary>Makes a directory that others may look into as they may on the host: the overlay shows the layer's modes.</summary>
    private static void Make(string path, string host)
    {
        if (Directory.Exists(path)) return;
        Directory.CreateDirectory(path);
        ThisMachine.Files.SetMode(path, Directory.Exists(host) ? ThisMachine.Files.GetMode(host) : (UnixFileMode)0b111_101_101);
    }

    private static string Escape(string path) => path.Replace(@"\", @"\\", StringComparison.Ordinal).Replace(":", @"\:", StringComparison.Ordinal).Replace(",", @"\,", StringComparison.Ordinal);
}
