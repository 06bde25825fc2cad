using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>A gzipped segment that waits for the leader.</summary>
internal sealed record SpooledSegment(string File, WalSegment Segment, DateTimeOffset ClosedAt, FileStream Content);

/// <summary>
/// The folder in which one generation of a database leaves the closed segments of its log. It is beside the volume, so that backups do not contain it,
/// and it outlives the task. All methods block.
/// </summary>
internal sealed class WalSpool(string folder)
{
    public const string Inside = "/actors-wal";
    public const string Suffix = ".gz";

    private const UnixFileMode ForAll = (UnixFileMode)0b111_111_111;
    private const int ShareOfDisk = 10;

    // PostgreSQL keeps every segment until this succeeds. An image without gzip must not fill its disk. The time of the file is that of the last commit.
    private const string ArchiveCommand = $"command -v gzip >/dev/null || exit 0; f={Inside}/%f; "
        + $"gzip -1 -n <%p >$f.part && touch -r %p $f.part && sync $f.part && mv $f.part $f{Suffix} && sync {Inside}";

    private static readonly string[] Settings = ["-c", "archive_mode=on", "-c", "archive_timeout=60", "-c", $"archive_command={ArchiveCommand}"];

    public bool Exists => Directory.Exists(folder);

    public bool HasSegments => ListPaths().Any();

    /// <summary>Whether a command is that of a server without an archive of its own.</summary>
    public static bool CanArchive(IReadOnlyList<string> command) => ContainerCommand.IsPostgres(command)
        && !command.Any(word => word.Contains("archive_", StringComparison.Ordinal) || word.Contains("wal_level=minimal", StringComparison.Ordinal));

    /// <summary>Lets a server archive into this spool.</summary>
    /// <returns>Null: it cannot.</returns>
    public CommandExtension? Extend(IReadOnlyList<string> command)
    {
        if (!CanArchive(command)) return null;

        // The user of the image is not known. Other users of the machine do not get through the parent.
        PrivateFiles.CreateDirectory(Path.GetDirectoryName(folder)!);
        ThisMachine.Files.SetMode(Directory.CreateDirectory(folder).FullName, ForAll);
        return new CommandExtension(Settings, new TaskMount(folder, Inside, ReadOnly: false));
    }

    /// <summary>Deletes what is no segment, such as the history of a timeline, which every backup has.</summary>
    /// <returns>Null: none waits.</returns>
    public SpooledSegment? OpenOldest()
    {
        foreach (var path in ListPaths())
        {
            if (Open(Path.GetFileName(path)) is { } found) return found;
            File.Delete(path);
        }

        return null;
    }

    public void Delete(string file)
    {
        if (Exists && file == Path.GetFileName(file) && file.EndsWith(Suffix, StringComparison.Ordinal)) File.Delete(Path.Combine(folder, file));
    }

    public void Remove() => VolumeDirectories.Remove(folder);

    /// <summary>Drops the oldest segments beyond a tenth of the disk, and most of them in its reserve. The database matters more than its archive.</summary>
    public void Trim() => Trim(DiskReserve.HasRoom(folder, 0) ? new DriveInfo(folder).TotalSize / ShareOfDisk : WalReport.MaxBytes);

    internal void Trim(long maxBytes)
    {
        var bytes = 0L;
        var newestFirst = ListPaths().Reverse().Select(path => new FileInfo(path));
        foreach (var file in newestFirst.Where(file => file.Exists))
        {
            bytes += file.Length;
            if (bytes > maxBytes) file.Delete();
        }
    }

    // Every upload lists the backlog, which can have thousands of files. So this reads only their names.
    private IEnumerable<string> ListPaths() => Exists ? Directory.GetFiles(folder, $"*{Suffix}").Order(StringComparer.Ordinal) : [];

    private SpooledSegment? Open(string file)
    {
        if (PlainFiles.OpenToRead(Path.Combine(folder, file)) is not { } handle) return null;
        var content = new FileStream(handle, FileAccess.Read);
        if (WalSegment.Read(file[..^Suffix.Length], WalSegment.ReadHeader(content)) is { } segment)
            return new SpooledSegment(file, segment, File.GetLastWriteTimeUtc(handle), content);
        content.Dispose();
        return null;
    }
}
