namespace Actors.Machine;

/// <summary>Files and directories that only their owner may open, such as backups.</summary>
public static class PrivateFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a file, or replaces the content of an existing one.</summary>
    public static FileStream Create(string path, FileMode mode = FileMode.Create, FileOptions options = FileOptions.None)
    {
        var stream = new FileStreamOptions { Mode = mode, Access = FileAccess.ReadWrite, Share = FileShare.None, Options = options };
        var file = ThisMachine.Files.Open(path, stream, OwnerOnly);

        // An existing file keeps its mode when it is opened.
        ThisMachine.Files.SetMode(file.SafeFileHandle, OwnerOnly);
        return file;
    }

    /// <summary>Creates a directory with its parents. An existing one keeps its mode.</summary>
    public static void CreateDirectory(string path)
    {
        // The mode of the runtime's method counts for the last part of the path only.
        var full = Path.GetFullPath(path);
        if (Directory.Exists(full)) return;
        CreateDirectory(Path.GetDirectoryName(full)!);
        ThisMachine.Files.CreateDirectory(full, OwnerOnly | UnixFileMode.UserExecute);
    }
}
