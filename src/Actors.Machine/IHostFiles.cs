using Microsoft.Win32.SafeHandles;

namespace Actors.Machine;

/// <summary>Permissions and kinds of files. Modes are those of Unix; Windows only knows whether a directory or file is private.</summary>
public interface IHostFiles
{
    UnixFileMode GetMode(string path);

    void SetMode(string path, UnixFileMode mode);

    void SetMode(SafeFileHandle file, UnixFileMode mode);

    /// <summary>Opens a file. If it is new, it has the mode before it has any content.</summary>
    FileStream Open(string path, FileStreamOptions options, UnixFileMode mode);

    /// <summary>An existing directory keeps its mode.</summary>
    void CreateDirectory(string path, UnixFileMode mode);

    void CreateDirectoryLink(string path, string target);

    /// <summary>Null: there is no such file, or the system has no such numbers.</summary>
    (int User, int Group)? OwnersOf(string path);

    /// <summary>Changes the owner of a file, or of a link itself. −1 keeps the user or the group.</summary>
    /// <returns>Why it failed, or null.</returns>
    string? TrySetOwner(string path, int user, int group);

    /// <inheritdoc cref="PlainFiles.IsPlain"/>
    bool IsPlain(string path);

    /// <summary>Opens a file with content, which others may write and delete meanwhile. To write, a missing one is created.</summary>
    /// <exception cref="IOException">It cannot be opened, or is something else.</exception>
    SafeFileHandle OpenPlain(string path, FileAccess access);

    /// <summary>Opens a directory without following a link in the last part of its path; null: there is none.</summary>
    HeldDirectory? OpenDirectory(string path, out bool isMissing);

    /// <summary>Makes the entries of a directory durable, where the system does not do that with its files.</summary>
    void FlushDirectory(string path);

    /// <summary>Gives a file's bytes back to the disk without changing its length; false where the file system can't.</summary>
    bool Release(SafeFileHandle file, long offset, long length);

    /// <summary>The bytes of disk that a file takes; 0: there is no such file.</summary>
    long DiskUseOf(string path);

    /// <summary>The files that a command's path may mean, in order.</summary>
    IEnumerable<string> ProgramsAt(string path);
}
