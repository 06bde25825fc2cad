using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Actors.Machine.Portable;

/// <summary>Looks at a path before it opens it. A task could replace it in between, but runs as the agent's user anyway.</summary>
internal abstract class PortableFiles : IHostFiles
{
    public abstract UnixFileMode GetMode(string path);

    public abstract void SetMode(string path, UnixFileMode mode);

    public abstract void SetMode(SafeFileHandle file, UnixFileMode mode);

    public abstract FileStream Open(string path, FileStreamOptions options, UnixFileMode mode);

    public abstract void CreateDirectory(string path, UnixFileMode mode);

    public virtual void CreateDirectoryLink(string path, string target) => Directory.CreateSymbolicLink(path, target);

    public virtual (int User, int Group)? OwnersOf(string path) => null;

    /// <summary>Numbers of users mean something only inside containers, whose engine translates the owners of files.</summary>
    public virtual string? TrySetOwner(string path, int user, int group) => null;

    public virtual bool IsPlain(string path) => new FileInfo(path) is { Exists: true } file && !IsLink(file);

    public virtual SafeFileHandle OpenPlain(string path, FileAccess access)
    {
        try
        {
            return File.OpenHandle(path, access == FileAccess.Read ? FileMode.Open : FileMode.OpenOrCreate, access, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    public virtual HeldDirectory? OpenDirectory(string path, out bool isMissing)
    {
        var directory = new DirectoryInfo(path);
        isMissing = !Path.Exists(path);
        return directory.Exists && (Path.GetFileName(path) == "." || !IsLink(directory)) ? new HeldDirectory(directory.FullName, handle: null) : null;
    }

    public virtual void FlushDirectory(string path)
    {
    }

    public virtual bool Release(SafeFileHandle file, long offset, long length) => false;

    public virtual long DiskUseOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;

    public virtual IEnumerable<string> ProgramsAt(string path) => [path];

    private static bool IsLink(FileSystemInfo entry) => entry.Attributes.HasFlag(FileAttributes.ReparsePoint);
}

[UnsupportedOSPlatform("windows")]
internal class UnixFiles : PortableFiles
{
    public override UnixFileMode GetMode(string path) => File.GetUnixFileMode(path);

    public override void SetMode(string path, UnixFileMode mode) => File.SetUnixFileMode(path, mode);

    public override void SetMode(SafeFileHandle file, UnixFileMode mode) => File.SetUnixFileMode(file, mode);

    public override FileStream Open(string path, FileStreamOptions options, UnixFileMode mode)
    {
        options.UnixCreateMode = mode;
        return new FileStream(path, options);
    }

    public override void CreateDirectory(string path, UnixFileMode mode) => Directory.CreateDirectory(path, mode);
}
