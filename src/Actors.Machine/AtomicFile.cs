using System.Text;

namespace Actors.Machine;

[Flags]
public enum AtomicFileOptions
{
    None = 0,

    OwnerOnly = 1,

    /// <summary>For caches, and facts that a reboot ends. After a power failure, the file may be old or empty.</summary>
    NoFlush = 2,
}

/// <summary>Replaces a file so that readers get the old or the new content, also after a power failure. One writer at a time can do so.</summary>
public sealed class AtomicFile : IDisposable
{
    /// <summary>The suffix of the temporary file, which a crash may leave behind.</summary>
    public const string Unfinished = ".part";

    private const UnixFileMode AllMayRead = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _path;
    private readonly bool _flushes;
    private bool _isCommitted;

    public AtomicFile(string path, AtomicFileOptions options = AtomicFileOptions.None)
    {
        _path = path;
        _flushes = !options.HasFlag(AtomicFileOptions.NoFlush);
        var part = path + Unfinished;
        if (new FileInfo(part).LinkTarget is not null) File.Delete(part);
        Content = options.HasFlag(AtomicFileOptions.OwnerOnly)
            ? PrivateFiles.Create(part)
            : ThisMachine.Files.Open(part, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, Share = FileShare.None }, AllMayRead);
    }

    public FileStream Content { get; }

    public static void Write(string path, string text, AtomicFileOptions options = AtomicFileOptions.None) =>
        Write(path, Encoding.UTF8.GetBytes(text), options);

    public static void Write(string path, ReadOnlySpan<byte> content, AtomicFileOptions options = AtomicFileOptions.None)
    {
        using var file = new AtomicFile(path, options);
        file.Content.Write(content);
        file.Commit();
    }

    /// <summary>Durably renames a file whose content is on the disk already.</summary>
    public static void Move(string source, string path)
    {
        File.Move(source, path, overwrite: true);
        ThisMachine.Files.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    public void Commit()
    {
        Content.Flush(flushToDisk: _flushes);
        Content.Dispose();
        if (_flushes) Move(Content.Name, _path);
        else File.Move(Content.Name, _path, overwrite: true);
        _isCommitted = true;
    }

    /// <summary>Deletes what was not committed.</summary>
    public void Dispose()
    {
        try
        {
            Content.Dispose();
        }
        finally
        {
            if (!_isCommitted) File.Delete(Content.Name);
        }
    }
}
