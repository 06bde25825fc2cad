using System.Text.RegularExpressions;
using Actors.Contracts.Volumes;
using Actors.Drivers.Docker;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Tells the data among the files that a container has written by their paths, and chooses the folders for their volumes.</summary>
/// <param name="disposable">The paths whose loss the user accepts.</param>
internal sealed partial class FileRules(ContainerLayout layout, IReadOnlyList<string> disposable)
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;
    private const int MaxPathLength = 200;
    private const int MaxNamedFiles = 3;

    public ContainerLayout Layout => layout;

    /// <summary>The files that the program has named as its databases. They are data wherever they are.</summary>
    public IReadOnlyCollection<string> DataSources { get; set; } = [];

    public static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    public static bool IsProgram(string path) => ProgramFile().IsMatch(path);

    /// <summary>The database of SQLite to which a log or its index belongs, or null for other files.</summary>
    public static string? DatabaseOf(string path) => SqliteSuffix().Match(path) is { Success: true } suffix ? path[..suffix.Index] : null;

    /// <summary>The changes that are no folder above another one. They are files, or empty folders.</summary>
    public IEnumerable<ContainerChange> FindLeaves(IReadOnlyList<ContainerChange> changes)
    {
        var parents = changes.Select(change => ParentOf(change.Path)).ToHashSet(StringComparer.Ordinal);
        return changes.Where(change => !parents.Contains(change.Path) && !HasMountBelow(change.Path) && !IsSettled(change.Path));
    }

    public bool HasMountBelow(string folder) => layout.Mounts.Any(mount => UnsavedFiles.IsWithin(mount, folder));

    /// <summary>False for caches, logs, temporary files, programs and what belongs to the system.</summary>
    public bool IsData(string path)
    {
        if (DataSources.Contains(DatabaseOf(path) ?? path)) return true;

        // A program may live in /usr/src/app or /tmp/app.
        var isBesideProgram = layout.WorkingDirectory != "/" && !IsSystemRoot(layout.WorkingDirectory) && UnsavedFiles.IsWithin(path, layout.WorkingDirectory);
        if (!isBesideProgram && SystemPath().IsMatch(path)) return false;
        var own = isBesideProgram ? path[layout.WorkingDirectory.Length..] : path;
        return !ScratchFolder().IsMatch(own) && !ScratchFile().IsMatch(own) && !IsProgram(own);
    }

    /// <summary>Whether a file is a database, or the log of one.</summary>
    public bool IsOfDatabase(string path)
    {
        var database = DatabaseOf(path) ?? path;
        return DataSources.Contains(database) || (UnsavedPath.IsDatabaseFile(database) && IsData(path));
    }

    public bool IsDisposable(string path) => disposable.Any(folder => UnsavedFiles.IsWithin(path, folder));

    /// <summary>The first folder of a file's path that has a purpose of its own. Deeper ones come and go, as in <c>uploads/2026/03</c>.</summary>
    public string FolderOf(string file)
    {
        var folder = "/";
        foreach (var name in ParentOf(file).Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var inner = $"{folder.TrimEnd('/')}/{name}";
            if (!IsGeneral(folder) || !IsPrintable(inner)) break;
            folder = inner;
        }

        return folder;
    }

    /// <summary>Whether a folder holds things of several purposes, such as that of the program or a home.</summary>
    public bool IsGeneral(string folder) => UnsavedFiles.IsWithin(layout.WorkingDirectory, folder) || GeneralFolder().IsMatch(folder);

    /// <summary>Names a few files of a general folder, and otherwise the deepest folder that has them all. That seldom changes.</summary>
    public IEnumerable<UnsavedPath> Summarize(string folder, IReadOnlyList<string> files)
    {
        var names = files.Select(file => DatabaseOf(file) ?? file).Distinct().Order(StringComparer.Ordinal).ToList();
        if (IsGeneral(folder) && names.Count <= MaxNamedFiles && names.TrueForAll(IsPrintable)) return names.Select(Named);

        // A deployment does not drop a database, so the plan must know them by name.
        var databases = names.Where(DataSources.Contains).Union(names.Where(UnsavedPath.IsDatabaseFile))
            .Where(IsPrintable).Take(MaxNamedFiles).ToList();
        var named = databases.Select(Named);
        if (databases.Count == names.Count) return named;
        var common = ParentOf(names[0]);
        while (!IsPrintable(common) || !names.TrueForAll(name => UnsavedFiles.IsWithin(name, common))) common = ParentOf(common);
        return [new UnsavedPath(common, folder), .. named];

        UnsavedPath Named(string file) => new(file, folder) { IsDataSource = DataSources.Contains(file) };
    }

    /// <summary>Whether a line of the log says that the program may not write a file.</summary>
    public static bool IsDenial(string line) => DeniedWrite().IsMatch(line);

    /// <summary>The folder that needs a volume if a line of the log says that the program may not write there, or null.</summary>
    public string? FindDeniedFolder(string line)
    {
        if (layout.IsRoot || DeniedWrite().Match(line) is not { Success: true } denied) return null;

        // SQLite does not name its file, and .NET does not say whether it names a folder.
        var path = denied.Groups["path"].Success ? denied.Groups["path"].Value.TrimEnd('/') : layout.WorkingDirectory.TrimEnd('/');
        var isFile = denied.Groups["path"].Success && Path.GetFileNameWithoutExtension(path).Length > 0 && Path.HasExtension(path);
        var folder = FolderOf(isFile ? path : $"{path}/file");
        var isOfSystem = SystemPath().IsMatch(folder) && !UnsavedFiles.IsWithin(folder, layout.WorkingDirectory);
        return folder == "/" || isOfSystem || path.Contains("/..", StringComparison.Ordinal) || IsSettled(path) ? null : folder;
    }

    /// <summary>Whether a path can be shown, and be copied into the line of any input.</summary>
    public static bool IsPrintable(string path) =>
        path.Length <= MaxPathLength && !path.Any(letter => char.IsControl(letter) || letter is '"' or '\\' or '$' or '%' or ':' or '\uFFFD');

    private static bool IsSystemRoot(string folder) => SystemPath().Match(folder) is { Success: true } system && system.Length == folder.Length;

    private bool IsSettled(string path) => IsDisposable(path) || layout.Mounts.Any(mount => UnsavedFiles.IsWithin(path, mount));

    [GeneratedRegex("^/(tmp|run|dev|proc|sys|etc|usr|bin|sbin|lib|lib64"
        + "|var/(tmp|run|lock|log|cache|spool|lib/(apt|dpkg|apk|rpm|nginx|php|systemd)))(/|$)", Options)]
    private static partial Regex SystemPath();

    // The keys of ASP.NET Core in .aspnet are kept in a variable. A kept folder of build output, such as .next, would serve the old release.
    [GeneratedRegex(@"/(\.?(logs?|caches?|te?mp)|__pycache__|node_modules|\.(aspnet|dotnet|net|nuget|npm|pki|pm2)"
        + @"|\.(next|nuxt|output|svelte-kit|astro|angular|vite|turbo|parcel-cache))/", Options)]
    private static partial Regex ScratchFolder();

    [GeneratedRegex(@"\.(log(\.\d+)?(\.gz)?|pid|lock|te?mp|sock|swp|cache|dmp)$|/(log[-_\d]*\.(txt|json)|core(\.\d+)?|nohup\.out|\.\w+_history)$", Options)]
    private static partial Regex ScratchFile();

    [GeneratedRegex(@"\.(dll|pdb|so|pyc|jar|deps\.json|runtimeconfig\.json)$", Options)]
    private static partial Regex ProgramFile();

    [GeneratedRegex("-(wal|shm|journal)$", Options)]
    private static partial Regex SqliteSuffix();

    [GeneratedRegex(@"^/(root|home(/[^/]+)?|opt|srv|mnt|var(/(lib|opt|www))?)$|/(wwwroot|\.config|\.local(/(share|state))?)$", Options)]
    private static partial Regex GeneralFolder();

    [GeneratedRegex("Access to the path '(?<path>/[^']{1,500})' is denied|unable to open database file|write a readonly database", Options)]
    private static partial Regex DeniedWrite();
}
