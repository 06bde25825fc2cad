using Microsoft.Win32.SafeHandles;

namespace Actors.Machine;

/// <summary>
/// Files with content, in directories that tasks may write. What a task puts under such a name can be anything: a link
/// would lead the agent, which may be root, to another's file, and opening a pipe would wait for ever.
/// </summary>
public static class PlainFiles
{
    /// <summary>Whether it is a file with content, and neither a link nor a directory, a pipe, a socket or a device.</summary>
    public static bool IsPlain(string path) => ThisMachine.Files.IsPlain(path);

    /// <summary>Opens a file to read; null: there is none, or something else is there.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public static SafeFileHandle? OpenToRead(string path)
    {
        if (!IsPlain(path)) return null;
        try
        {
            return ThisMachine.Files.OpenPlain(path, FileAccess.Read);
        }
        catch (IOException) when (!IsPlain(path))
        {
            return null;
        }
    }

    /// <summary>Opens a file beneath a directory to read, without following any link on the way; null: there is none, or something else is there.</summary>
    /// <param name="root">A directory whose path no task can change.</param>
    /// <exception cref="IOException">It can't be read.</exception>
    public static SafeFileHandle? OpenToRead(string root, string path)
    {
        using var directory = HeldDirectory.Open(root, Path.GetDirectoryName(path)!, out _);
        return directory is null ? null : OpenToRead(directory.At(Path.GetFileName(path)));
    }

    /// <summary>Opens a file to write, or makes it. What else is there under its name is removed.</summary>
    /// <param name="access">Whether it is to be read too.</param>
    /// <exception cref="IOException">It can't be made or opened, now or ever.</exception>
    public static SafeFileHandle OpenToWrite(string path, FileAccess access = FileAccess.Write)
    {
        if (Path.Exists(path) || new FileInfo(path).LinkTarget is not null)
        {
            if (!IsPlain(path)) File.Delete(path);
        }

        return ThisMachine.Files.OpenPlain(path, access);
    }
}
