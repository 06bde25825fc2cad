using System.Text.Json;
using Actors.Machine;

namespace Actors.Client.Volumes.Copying;

/// <summary>
/// A tree as a snapshot of restic. The snapshot has all files as they are, so restic alone can restore it. Its <see cref="TreeLayout"/> lies beside them.
/// </summary>
/// <param name="folder">Has or gets the <see cref="VolumeDirectories.Content"/>. No task can reach it.</param>
internal sealed class TreeBackup(Restic restic, string folder, CancellationToken cancellationToken)
{
    private const string LayoutFile = "layout.json";

    /// <summary>Smaller holes are filled for a moment if the disk has room. That is faster than a run of restic for each file.</summary>
    private const long LeastStreamedHoles = 64 << 20;

    private string Content => Path.Combine(folder, VolumeDirectories.Content);

    private string LayoutPath => Path.Combine(folder, LayoutFile);

    /// <param name="parent">The snapshot that has the content of the placeholders, or null if there are none.</param>
    /// <param name="placeholders">See <see cref="TreeLayout.Of"/>.</param>
    /// <returns>The snapshot, and the room that its files need.</returns>
    public async Task<(string Id, long Bytes)> SaveAsync(string? parent = null, IReadOnlyDictionary<string, long>? placeholders = null)
    {
        placeholders ??= new Dictionary<string, long>();
        var layout = await BlockingWork.RunAsync(() => TreeLayout.Of(Content, placeholders)).ConfigureAwait(false);
        List<string> paths = [VolumeDirectories.Content];
        if (layout.Entries.Count > 0)
        {
            await File.WriteAllBytesAsync(LayoutPath, JsonSerializer.SerializeToUtf8Bytes(layout, LayoutJson.Default.TreeLayout), cancellationToken)
                .ConfigureAwait(false);
            paths.Add(LayoutFile);
        }

        var (id, unread) = await restic.SaveAsync(folder, parent, paths, cancellationToken).ConfigureAwait(false);
        if (unread != placeholders.Count)
            throw new IOException($"Restic has taken {unread} files from snapshot {parent} instead of {placeholders.Count}. The next backup reads all files");
        return (id, layout.Bytes);
    }

    /// <param name="bytes">What <see cref="SaveAsync"/> returned.</param>
    /// <param name="verifies">Read the restored files again, which computes each hash a second time.</param>
    public async Task RestoreAsync(string snapshot, long bytes, bool verifies = true)
    {
        var entries = await ReadLayoutAsync(snapshot).ConfigureAwait(false);

        // The name of a file must be UTF-8 to be an argument of restic.
        var streamed = entries.Where(entry => entry.Holes > 0 && entry.Names.All(FileNames.IsUtf8)).ToHashSet();
        var large = streamed.Where(entry => entry.Holes >= LeastStreamedHoles).ToHashSet();
        if (DiskReserve.HasRoom(folder, bytes + RoomToRewrite(entries.Except(large)))) streamed = large;
        DiskReserve.Demand(folder, bytes + RoomToRewrite(entries.Except(streamed)));

        var excluded = streamed.SelectMany(entry => entry.Names).Select(PathInSnapshot).Append($"/{LayoutFile}");
        var filters = excluded.Select(Restic.Exclude);
        if (verifies) await restic.RestoreAsync(snapshot, folder, filters, cancellationToken).ConfigureAwait(false);
        else await restic.UnpackAsync(snapshot, folder, filters, cancellationToken).ConfigureAwait(false);
        if (Inodes.Read(Content)?.Type != Inode.Directory) throw new IOException($"The snapshot {snapshot} is not one of a volume");

        using var writer = new TreeWriter(Content);
        foreach (var entry in entries)
        {
            if (streamed.Contains(entry))
                await restic.DumpAsync(snapshot, PathInSnapshot(entry.Names[0]), Stream, cancellationToken).ConfigureAwait(false);
            else
                await BlockingWork.RunAsync(() => Repair(writer, entry)).ConfigureAwait(false);

            Task Stream(Stream content) => BlockingWork.RunAsync(() => WriteSparse(writer, entry, content));
        }
    }

    private static string PathInSnapshot(string path) => $"/{VolumeDirectories.Content}/{path}";

    /// <summary>Restic fills the holes of these files. Then one after the other is copied.</summary>
    private static long RoomToRewrite(IEnumerable<LayoutEntry> entries)
    {
        var files = entries.Where(entry => entry.Holes > 0).ToList();
        return files.Sum(file => file.Holes) + files.Select(file => file.Size - file.Holes).DefaultIfEmpty().Max();
    }

    private async Task<IReadOnlyList<LayoutEntry>> ReadLayoutAsync(string snapshot)
    {
        await restic.RestoreAsync(snapshot, folder, [$"--include=/{LayoutFile}"], cancellationToken).ConfigureAwait(false);
        if (PlainFiles.OpenToRead(LayoutPath) is not { } handle) return [];
        await using var file = new FileStream(handle, FileAccess.Read);
        File.Delete(LayoutPath);
        return (await JsonSerializer.DeserializeAsync(file, LayoutJson.Default.TreeLayout, cancellationToken).ConfigureAwait(false))!.Entries;
    }

    private void Repair(TreeWriter writer, LayoutEntry entry)
    {
        if (entry.Inode.Type == Inode.File)
        {
            using var filled = writer.OpenToRead(entry.Names[0]);
            WriteSparse(writer, entry, filled);
            return;
        }

        foreach (var path in entry.Names)
        {
            writer.Create(path, entry.Inode, FileNames.Decode(entry.Target));
            writer.Finish(path, entry.Inode, entry.Attributes);
        }
    }

    private void WriteSparse(TreeWriter writer, LayoutEntry entry, Stream content)
    {
        var path = entry.Names[0];
        writer.Remove(path);
        writer.Create(path, entry.Inode, "");
        var page = new byte[TreeCopy.PageSize];
        var offset = 0L;
        while (content.ReadAtLeast(page, page.Length, throwOnEndOfStream: false) is > 0 and var read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (page.AsSpan(0, read).ContainsAnyExcept((byte)0)) writer.Write(offset, page.AsSpan(0, read));
            offset += read;
        }

        if (offset != entry.Size) throw new IOException($"The backup has {offset} of the {entry.Size} bytes of {FileNames.Display(path)}");
        writer.Finish(path, entry.Inode, entry.Attributes);
        foreach (var other in entry.Names.Skip(1)) writer.Link(other, path);
    }
}
