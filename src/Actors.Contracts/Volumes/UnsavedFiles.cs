using System.Text.RegularExpressions;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;

namespace Actors.Contracts.Volumes;

/// <param name="Path">A file, or the folder that has several.</param>
/// <param name="Folder">Where a volume for it belongs. For <c>/</c> there can be none.</param>
internal sealed partial record UnsavedPath(string Path, string Folder)
{
    /// <summary>The program has named it as the data source of a connection.</summary>
    public bool IsDataSource { get; init; }

    public static bool IsDatabase(UnsavedPath unsaved) => unsaved.IsDataSource || (unsaved.Path != unsaved.Folder && IsDatabaseFile(unsaved.Path));

    /// <summary>Whether the name of a file is that of a database, or marks the folder of a database server.</summary>
    public static bool IsDatabaseFile(string path) => DatabaseFile().IsMatch(path);

    [GeneratedRegex(@"[^/]\.(db3?|sqlite3?|litedb|duckdb|fdb|mdf)$|/(PG_VERSION|ibdata1|WiredTiger)$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex DatabaseFile();
}

/// <summary>What a container has written outside of its volumes. Its node reports it in an event of the task, which replaces the earlier report.</summary>
/// <param name="Paths">At most <see cref="MaxPaths"/>.</param>
/// <param name="Denied">The folder to which the program may not write, or null.</param>
internal sealed record UnsavedFiles(EquatableList<UnsavedPath> Paths, string? Denied = null)
{
    public const string EventType = "Unsaved Files";

    /// <summary>How long a node keeps such files after their container has ended.</summary>
    public const int KeptDays = 7;

    public const int MaxPaths = 12;

    public const string DeniedKey = "denied";

    private const string PathsKey = "paths";
    private const string DataSourcesKey = "data_sources";

    public static UnsavedFiles None { get; } = new([]);

    public static UnsavedFiles Of(TaskState? task) => Read(task?.Events.LastOrDefault(report => report.Type == EventType)?.Details);

    public static UnsavedFiles Read(IReadOnlyDictionary<string, string>? details)
    {
        if (details is null) return None;
        var lines = details.GetValueOrDefault(PathsKey, "").Split('\n').Take(MaxPaths).Select(line => line.Split('\t'));
        var sources = details.GetValueOrDefault(DataSourcesKey, "").Split('\n');
        var paths = lines.Where(parts => parts.Length == 2).Select(parts => new UnsavedPath(parts[0], parts[1]) { IsDataSource = sources.Contains(parts[0]) });
        return new UnsavedFiles([.. paths], details.GetValueOrDefault(DeniedKey));
    }

    /// <summary>Whether a path of a container is a folder, or lies below it.</summary>
    public static bool IsWithin(string path, string folder) => $"{path}/".StartsWith($"{folder.TrimEnd('/')}/", StringComparison.Ordinal);

    public static string Describe(IEnumerable<UnsavedPath> paths) => string.Join(", ", paths.Select(unsaved => unsaved.Path));

    /// <summary>Empty for <see cref="None"/>.</summary>
    public EquatableMap<string> ToDetails()
    {
        var details = EquatableMap<string>.Empty;
        if (Paths.Count > 0) details = details.SetItem(PathsKey, string.Join('\n', Paths.Select(unsaved => $"{unsaved.Path}\t{unsaved.Folder}")));
        var sources = Paths.Where(unsaved => unsaved.IsDataSource).Select(unsaved => unsaved.Path).ToList();
        if (sources.Count > 0) details = details.SetItem(DataSourcesKey, string.Join('\n', sources));
        return Denied is null ? details : details.SetItem(DeniedKey, Denied);
    }
}
