using Actors.Machine;

namespace Actors.Client.Artifacts;

/// <summary>Paths that must stay inside a directory, whatever they are made of.</summary>
internal static class SafePaths
{
    /// <summary>A path beneath a directory.</summary>
    /// <exception cref="ArtifactException">It leaves the directory.</exception>
    public static string Inside(string directory, string relative)
    {
        var full = Path.GetFullPath(Path.Combine(directory, relative.TrimStart('/')));
        return !relative.Contains('\0', StringComparison.Ordinal) && (HostPaths.IsAtOrBeneath(full, directory))
            ? full
            : throw new ArtifactException($"\"{relative}\" leaves its directory");
    }

    /// <summary>Opens a directory beneath another one, and makes what is missing. Refuses to go through a link on the way: someone else may have put it there.</summary>
    /// <exception cref="ArtifactException">Something on the way is a link, or no directory.</exception>
    public static HeldDirectory MakeDirectory(string root, string path) =>
        HeldDirectory.Open(root, path, out var obstacle, create: true) ?? throw new ArtifactException($"\"{obstacle}\" is {(new FileInfo(Path.Combine(root, obstacle)).LinkTarget is null ? "a file, expected a directory" : "a symbolic link, and is not followed")}");

    /// <summary>Moves what is in a directory into another one, over what is there of the same name. Links at the destination are replaced, never followed.</summary>
    /// <exception cref="ArtifactException">Something at the destination is in the way.</exception>
    public static void Merge(string from, string root, string to)
    {
        using var target = MakeDirectory(root, to);
        Merge(from, target);
    }

    /// <summary>Moves one file (or link) over what is there of the same name.</summary>
    /// <exception cref="ArtifactException">A directory is in the way.</exception>
    public static void Move(string from, string root, string to)
    {
        using var target = MakeDirectory(root, Path.GetDirectoryName(to)!);
        Move(from, target, Path.GetFileName(to));
    }

    /// <inheritdoc cref="Move(string, string, string)"/>
    public static void Move(string from, HeldDirectory to, string name)
    {
        if (new DirectoryInfo(to.At(name)) is { Exists: true, LinkTarget: null }) throw new ArtifactException($"\"{name}\" is a directory, expected a file");
        File.Move(from, to.At(name), overwrite: true);
    }

    private static void Merge(string from, HeldDirectory to)
    {
        foreach (var entry in new DirectoryInfo(from).EnumerateFileSystemInfos())
        {
            if (entry is not DirectoryInfo { LinkTarget: null })
            {
                Move(entry.FullName, to, entry.Name);
                continue;
            }

            using var inner = MakeDirectory(to.Path, to.At(entry.Name));
            Merge(entry.FullName, inner);
            ThisMachine.Files.SetMode(inner.Path, ThisMachine.Files.GetMode(entry.FullName));
        }
    }
}
