using System.IO.Enumeration;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Contracts.Databases;
using Actors.Contracts.Link;
using Actors.Machine;

namespace Actors.Client.Volumes.Databases;

/// <summary>
/// Finds the databases in a volume. Images keep them in its root, in a folder such as <c>pgdata</c>, or in <c>18/docker</c>. No link is followed, and
/// all methods block.
/// </summary>
internal static partial class DatabaseFiles
{
    private const int MostFolders = 100;
    private const int MaxBytes = 16 * 1024;

    public static IReadOnlyList<(string Folder, DatabaseVersion Version)> Find(string volume)
    {
        if (ReadVersion(volume, volume) is { } own) return [(volume, own)];
        return
        [
            .. from child in Directory.EnumerateDirectories(volume).Take(MostFolders)
               from folder in (string[])[child, Path.Combine(child, "docker")]
               let version = ReadVersion(volume, folder)
               where version is not null
               select (folder, version),
        ];
    }

    /// <returns>The data directory of the latest PostgreSQL, or null.</returns>
    public static string? FindPostgres(string volume) => Find(volume).Where(found => found.Version.Product == DatabaseVersion.Postgres)
        .OrderByDescending(found => found.Version.Major).Select(found => found.Folder).FirstOrDefault();

    /// <summary>Whether the last server on the files was the one that the image starts for its init scripts; null if none has started.</summary>
    public static bool? HasTemporaryServer(string volume)
    {
        if (ReadOfPostgres(volume, PostgresTasks.SetupFile) is not null) return false;
        return ReadOfPostgres(volume, "postmaster.opts") is { Length: > 0 } options ? TemporaryOptions().IsMatch(Encoding.UTF8.GetString(options)) : null;
    }

    /// <summary>The image stops its temporary server only when all init scripts have succeeded.</summary>
    public static bool IsHalfInitialized(string volume) => HasTemporaryServer(volume) == true && ReadOfPostgres(volume, "postmaster.pid") is not null;

    /// <returns>Null if the file has no segment of that name.</returns>
    public static WalSegment? ReadSegment(string volume, string log, string name) =>
        WalSegment.Read(name, ReadStart(volume, Path.Combine(log, name), WalSegment.HeaderBytes));

    /// <returns>Null: the volume has no PostgreSQL.</returns>
    public static DatabaseLayout? FindLayout(string volume, string platform) =>
        FindPostgres(volume) is { } data && ThisMachine.Files.OwnersOf(data) is var (user, group)
            ? new DatabaseLayout(Path.GetRelativePath(volume, data), user, group, platform)
            : null;

    /// <summary>A file outside of the data directory of PostgreSQL, relative to the volume; null: there is none. Hidden ones do not count.</summary>
    public static string? FindOtherFile(string volume, string data)
    {
        var plain = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };
        var files = new FileSystemEnumerable<string>(volume, (ref entry) => entry.ToFullPath(), plain)
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) => entry.ToFullPath() != data,
        };
        return data != volume && files.FirstOrDefault() is { } other ? Path.GetRelativePath(volume, other) : null;
    }

    /// <summary>Whether a database has tables whose rows are not in its log.</summary>
    public static bool HasUnloggedTables(string volume, string data) => NamesIn(volume, Path.Combine(data, "base"))
        .Any(database => NamesIn(volume, Path.Combine(data, "base", database)).Exists(file => file.EndsWith("_init", StringComparison.Ordinal)));

    /// <summary>The segment of the log that PostgreSQL has written last.</summary>
    /// <returns>Null: the volume has no such database, or not all of it.</returns>
    public static WalSegment? FindLastSegment(string volume)
    {
        if (FindPostgres(volume) is not { } data || NamesIn(volume, Path.Combine(data, "pg_tblspc")).Count > 0) return null;
        var log = Path.Combine(data, "pg_wal");
        return NamesIn(volume, log).Where(WalSegment.IsName).OrderDescending(StringComparer.Ordinal)
            .Select(name => ReadSegment(volume, log, name))
            .FirstOrDefault(segment => segment is not null);
    }

    /// <summary>When the oldest segment was closed that PostgreSQL has not archived yet, or null.</summary>
    public static DateTimeOffset? FindBacklog(string volume)
    {
        using var status = FindPostgres(volume) is { } data ? HeldDirectory.Open(volume, Path.Combine(data, "pg_wal", "archive_status"), out _) : null;
        var waiting = status is null ? [] : new DirectoryInfo(status.Path).EnumerateFiles("*.ready").Where(file => file.Exists);
        return waiting.Min(file => (DateTimeOffset?)file.LastWriteTimeUtc);
    }

    /// <summary>The beginning of a file in the data directory of PostgreSQL, or null.</summary>
    public static byte[]? ReadOfPostgres(string volume, string name, int maxBytes = MaxBytes)
    {
        try
        {
            return FindPostgres(volume) is { } data ? ReadStart(volume, Path.Combine(data, name), maxBytes) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An agent that is not root cannot read the files of the database's user.
            return null;
        }
    }

    public static List<string> NamesIn(string volume, string folder)
    {
        using var held = HeldDirectory.Open(volume, folder, out _);
        return held is null ? [] : [.. Directory.EnumerateFileSystemEntries(held.Path).Select(path => Path.GetFileName(path))];
    }

    private static DatabaseVersion? ReadVersion(string volume, string folder) =>
        DatabaseVersion.OfFolder(name => ReadStart(volume, Path.Combine(folder, name), MaxBytes) is { } bytes ? Encoding.UTF8.GetString(bytes) : null);

    private static byte[]? ReadStart(string volume, string path, int length)
    {
        using var file = PlainFiles.OpenToRead(volume, path);
        if (file is null) return null;
        var bytes = new byte[Math.Min(length, RandomAccess.GetLength(file))];
        return bytes[..RandomAccess.Read(file, bytes, 0)];
    }

    [GeneratedRegex("\"listen_addresses=\" \"-p\" \"[0-9]+\"$")]
    private static partial Regex TemporaryOptions();
}
