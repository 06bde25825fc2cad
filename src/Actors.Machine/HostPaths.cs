namespace Actors.Machine;

/// <summary>Compares full paths of this machine.</summary>
public static class HostPaths
{
    public static bool IsBeneath(string path, string directory) =>
        path.Length > directory.Length && path.StartsWith(directory, StringComparison.Ordinal)
        && (path[directory.Length] == Path.DirectorySeparatorChar || path[directory.Length] == Path.AltDirectorySeparatorChar);

    public static bool IsAtOrBeneath(string path, string directory) => path == directory || IsBeneath(path, directory);

    /// <summary>The path of a directory without links, as the mount table has it. It stays as it is if it is missing, and outside of Linux.</summary>
    public static string Resolve(string directory)
    {
        using var held = OperatingSystem.IsLinux() ? ThisMachine.Files.OpenDirectory(directory + "/.", out _) : null;
        return held is null ? directory : FileTrees.ReadLink(held.Path) ?? directory;
    }

    /// <summary>The names on the way from a directory to a path.</summary>
    public static string[] PartsOf(string path, string directory) => Path.GetRelativePath(directory, path).Split(Path.DirectorySeparatorChar);

    /// <summary>Whether a part of a path leads to the entry with a name. Windows and macOS ignore the case, and Windows also what follows a colon.</summary>
    public static bool Names(string part, string name) =>
        OperatingSystem.IsLinux() ? part == name : part.Split(':')[0].TrimEnd('.', ' ').Equals(name, StringComparison.OrdinalIgnoreCase);
}
