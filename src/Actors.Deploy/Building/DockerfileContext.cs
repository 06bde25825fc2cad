using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Actors.Deploy.Building;

/// <summary>Finds the folder from which a Dockerfile copies. Visual Studio puts the file beside the project, with paths from the solution's folder.</summary>
internal static partial class DockerfileContext
{
    /// <summary>The nearest folder that has everything that the Dockerfile copies, within its repository. If none has, the Dockerfile's own.</summary>
    public static string Find(string dockerfile)
    {
        var own = Path.GetDirectoryName(dockerfile)!;
        var sources = SourcesOf(File.ReadAllText(dockerfile));
        foreach (var folder in Candidates(own))
        {
            if (sources.All(source => Path.Exists(Path.Join(folder, source))))
                return folder;
        }

        return own;
    }

    /// <summary>The paths that COPY and ADD take from the context. Those with a wildcard or a variable are left out.</summary>
    public static IReadOnlyList<string> SourcesOf(string text) =>
    [
        .. Copy().Matches(Continuation().Replace(text, " "))
            .Where(copy => !copy.Groups["flags"].Value.Contains("--from=", StringComparison.OrdinalIgnoreCase))
            .SelectMany(copy => Words(copy.Groups["paths"].Value.Trim()).SkipLast(1))
            .Where(source => source.IndexOfAny(['*', '?', '[', '$', '<', ':']) < 0),
    ];

    // The engine receives the whole context, so the search never leaves the repository or the solution.
    private static List<string> Candidates(string own)
    {
        var folders = new List<string>();
        for (var folder = own; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            folders.Add(folder);
            if (Path.Exists(Path.Combine(folder, ".git")))
                return folders;
        }

        var options = new EnumerationOptions { IgnoreInaccessible = true };
        var solution = folders.FindIndex(folder => Directory.EnumerateFiles(folder, "*.sln*", options).Any());
        return folders[..(Math.Max(Math.Max(solution, folders.IndexOf(Environment.CurrentDirectory)), 0) + 1)];
    }

    private static IEnumerable<string> Words(string paths)
    {
        try
        {
            if (paths.StartsWith('[') && JsonNode.Parse(paths) is JsonArray words)
                return [.. words.Select(word => word?.ToString() ?? "")];
        }
        catch (JsonException)
        {
            // The engine then reads it as words too.
        }

        return paths.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Select(word => word.Trim('"'));
    }

    [GeneratedRegex(@"\\[ \t]*\r?\n([ \t]*#.*\n)*")]
    private static partial Regex Continuation();

    [GeneratedRegex(@"^[ \t]*(COPY|ADD)[ \t]+(?<flags>(--\S+[ \t]+)*)(?<paths>.*)$", RegexOptions.Multiline | RegexOptions.IgnoreCase)]
    private static partial Regex Copy();
}
