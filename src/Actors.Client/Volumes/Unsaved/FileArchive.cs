using System.Formats.Tar;
using System.IO.Pipelines;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Decides which later containers get a kept file. All kinds are kept.</summary>
internal enum FileKind
{
    /// <summary>The container has added it, and it looks like data.</summary>
    Data,

    /// <summary>A database or its log.</summary>
    Database,

    /// <summary>A file of the image with new content.</summary>
    Edited,

    /// <summary>The container has added it, and it looks like a cache, a log or a part of the system.</summary>
    Scratch,

    /// <summary>A file or folder of the image with its old time. It may only have another owner.</summary>
    Touched,

    /// <summary>It is in the directory of the allocation, which outlasts a restart.</summary>
    Mounted,
}

/// <param name="Path">The absolute path in the container.</param>
/// <param name="Source">Has the type, the owner and the content.</param>
internal sealed record KeptEntry(string Path, FileKind? Kind, TarEntry Source)
{
    public DateTimeOffset ModifiedAt { get; init; } = Source.ModificationTime;

    /// <summary>The target of a link. That of a hard link is relative to the root of the container.</summary>
    public string Target { get; init; } = Source.LinkName;

    public bool IsFolder => Source.EntryType == TarEntryType.Directory;
}

/// <summary>Writes files of a container as a tar archive, with paths relative to its root.</summary>
/// <remarks><see cref="TarReader"/> cannot read a name with a line break in the PAX format. The GNU format has no attributes, so the group's name has the kind.</remarks>
internal sealed class ArchiveWriter(Stream output) : IAsyncDisposable
{
    private readonly TarWriter _tar = new(output, leaveOpen: true);
    private readonly HashSet<string> _files = new(StringComparer.Ordinal);

    /// <summary>The number of entries that are no folders.</summary>
    public int Files => _files.Count;

    /// <summary>Skips devices, pipes, and hard links to files that the archive lacks.</summary>
    public async Task WriteAsync(KeptEntry entry, CancellationToken cancellationToken)
    {
        var source = entry.Source;
        var type = source.EntryType == TarEntryType.V7RegularFile ? TarEntryType.RegularFile : source.EntryType;
        var isLink = type == TarEntryType.SymbolicLink || (type == TarEntryType.HardLink && _files.Contains(entry.Target));
        if (!isLink && type is not (TarEntryType.RegularFile or TarEntryType.Directory)) return;

        var name = entry.Path.TrimStart('/');
        var copy = new GnuTarEntry(type, name)
        {
            Mode = source.Mode,
            Uid = source.Uid,
            Gid = source.Gid,
            GroupName = $"{entry.Kind}",
            ModificationTime = entry.ModifiedAt,
        };
        if (isLink) copy.LinkName = entry.Target;
        if (type == TarEntryType.RegularFile) copy.DataStream = source.DataStream;
        await _tar.WriteEntryAsync(copy, cancellationToken).ConfigureAwait(false);
        if (!entry.IsFolder) _files.Add(name);
    }

    public ValueTask DisposeAsync() => _tar.DisposeAsync();
}

/// <summary>Reads what an <see cref="ArchiveWriter"/> has written.</summary>
internal static class FileArchive
{
    public static bool HasFile(string path, Func<KeptEntry, bool> isWanted)
    {
        using var tar = new TarReader(File.OpenRead(path));
        while (tar.GetNextEntry() is { } entry)
        {
            if (Read(entry) is { IsFolder: false } file && isWanted(file)) return true;
        }

        return false;
    }

    /// <param name="choose">Returns what is written for an entry, or null to skip it.</param>
    public static async Task CopyAsync(string path, ArchiveWriter to, Func<KeptEntry, KeptEntry?> choose, CancellationToken cancellationToken)
    {
        await using var file = File.OpenRead(path);
        await CopyAsync(file, to, choose, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="CopyAsync(string, ArchiveWriter, Func{KeptEntry, KeptEntry}, CancellationToken)"/>
    public static async Task CopyAsync(Stream from, ArchiveWriter to, Func<KeptEntry, KeptEntry?> choose, CancellationToken cancellationToken)
    {
        await using var tar = new TarReader(from, leaveOpen: true);
        while (await tar.GetNextEntryAsync(copyData: false, cancellationToken).ConfigureAwait(false) is { } entry)
        {
            if (choose(Read(entry)) is { } chosen) await to.WriteAsync(chosen, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lets one function read an archive while another writes it. The failure of either ends both.</summary>
    public static async Task PipeAsync(Func<ArchiveWriter, Task> write, Func<Stream, Task> read)
    {
        var pipe = new Pipe();
        await Task.WhenAll(Task.Run(WriteAsync), Task.Run(ReadAsync)).ConfigureAwait(false);

        async Task WriteAsync()
        {
            try
            {
                var writer = new ArchiveWriter(pipe.Writer.AsStream(leaveOpen: true));
                await write(writer).ConfigureAwait(false);

                // Only a complete archive gets the mark of its end.
                await writer.DisposeAsync().ConfigureAwait(false);
                await pipe.Writer.CompleteAsync().ConfigureAwait(false);
            }
            catch (Exception e)
            {
                await pipe.Writer.CompleteAsync(e).ConfigureAwait(false);
                throw;
            }
        }

        async Task ReadAsync()
        {
            await using var archive = pipe.Reader.AsStream();
            await read(archive).ConfigureAwait(false);
        }
    }

    private static KeptEntry Read(TarEntry entry)
    {
        var written = (entry as GnuTarEntry)?.GroupName;
        return new KeptEntry($"/{entry.Name.Trim('/')}", Enum.TryParse<FileKind>(written, out var kind) ? kind : FileKind.Data, entry);
    }
}
