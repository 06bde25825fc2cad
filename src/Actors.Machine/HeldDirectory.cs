using Microsoft.Win32.SafeHandles;

namespace Actors.Machine;

/// <summary>
/// An open directory, whose files are reached through its handle. Tasks can replace a directory by a link at any time, so a path that was checked may lead
/// elsewhere when it is used, and the agent may be root.
/// </summary>
public sealed class HeldDirectory : IDisposable
{
    private const int Attempts = 5;

    private readonly SafeFileHandle? _handle;

    internal HeldDirectory(string path, SafeFileHandle? handle) => (Path, _handle) = (path, handle);

    /// <summary>Leads to the directory until this object is disposed.</summary>
    public string Path { get; }

    public string At(string name) => $"{Path}{System.IO.Path.DirectorySeparatorChar}{name}";

    /// <summary>Opens a directory without following links beneath <paramref name="root"/>.</summary>
    /// <param name="root">A directory whose path no task can change.</param>
    /// <param name="path">The directory, beneath the root or the root itself.</param>
    /// <param name="obstacle">What is a link, or no directory, relative to the root; "": a directory is missing.</param>
    /// <param name="create">Make what is missing.</param>
    /// <returns>Null when there is an obstacle.</returns>
    /// <exception cref="IOException">A directory can't be made.</exception>
    public static HeldDirectory? Open(string root, string path, out string obstacle, bool create = false)
    {
        obstacle = "";

        // The last part of "/proc/self/fd/3" is a link as well.
        var held = ThisMachine.Files.OpenDirectory(root + "/.", out _);
        var parts = HostPaths.PartsOf(path, root);
        for (var i = 0; i < parts.Length && held is not null; i++)
        {
            if (parts[i] is "." or "") continue;
            using var parent = held;
            held = OpenPart(parent.At(parts[i]), create, out var isMissing);
            if (held is null && !isMissing) obstacle = string.Join('/', parts[..(i + 1)]);
        }

        return held;
    }

    /// <summary>Opens a directory that belongs to the agent, but that tasks may have removed, or replaced by something else: then it is made again.</summary>
    /// <exception cref="IOException">It can't be opened.</exception>
    public static HeldDirectory OpenOwn(string path)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (OpenPart(path, create: true, out _) is { } held) return held;
            if (attempt == Attempts) throw new IOException($"Cannot open {path} as a directory");
            File.Delete(path);
        }
    }

    public void Dispose() => _handle?.Dispose();

    private static HeldDirectory? OpenPart(string path, bool create, out bool isMissing)
    {
        var held = ThisMachine.Files.OpenDirectory(path, out isMissing);
        if (held is not null || !isMissing || !create) return held;
        Directory.CreateDirectory(path);
        return ThisMachine.Files.OpenDirectory(path, out isMissing);
    }
}
