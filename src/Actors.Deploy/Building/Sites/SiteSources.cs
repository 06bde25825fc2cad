using System.Text.RegularExpressions;

namespace Actors.Deploy.Building.Sites;

/// <summary>An address of the developer's machine that a site calls.</summary>
/// <param name="File">The source file that has it, relative to the folder of the front end.</param>
/// <param name="Variable">The variable that would replace it, or "".</param>
/// <param name="Path">What follows the port there, such as <c>/api</c>.</param>
public sealed record LocalCall(string Url, string File, string Variable, string Path);

/// <summary>Finds what only works on the developer's machine in the source files of a front end.</summary>
internal static partial class SiteSources
{
    private static readonly string[] Code = [".js", ".jsx", ".mjs", ".ts", ".tsx", ".vue", ".svelte"];
    private static readonly string[] SourceFolders = ["src", "app", "pages", "components", "js", "public", "static"];
    private static readonly string[] ProductionEnvFiles = [".env", ".env.local", ".env.production", ".env.production.local"];

    /// <summary>An address counts if the sources and the result both have it: libraries mention localhost too, and builds drop code for development.</summary>
    public static LocalCall? FindLocalCall(string folder, string output)
    {
        var built = CodeIn(output).SelectMany(file => LocalUrl().Matches(File.ReadAllText(file))).Select(url => url.Groups["origin"].Value).ToHashSet();
        var sources = built.Count == 0 ? [] : EnvFilesIn(folder).Concat(SourcesIn(folder));
        return sources.SelectMany(file => CallsIn(file, Path.GetRelativePath(folder, file).Replace('\\', '/')))
            .FirstOrDefault(call => built.Contains(call.Url));
    }

    /// <summary>The first such address that a variable of the build replaces, also if only the settings for development have it.</summary>
    public static LocalCall? FindConfigurableCall(string folder)
    {
        var settings = Directory.EnumerateFiles(folder, ".env*").Order(StringComparer.Ordinal).ToList();
        var elsewhere = EnvFilesIn(folder).SelectMany(File.ReadLines).Where(line => !LocalUrl().IsMatch(line))
            .Select(line => Assignment().Match(line).Groups["name"].Value).ToHashSet();
        var read = ListVariables(folder).ToHashSet();
        return settings.Concat(SourcesIn(folder)).SelectMany(file => CallsIn(file, Path.GetRelativePath(folder, file).Replace('\\', '/')))
            .FirstOrDefault(call => read.Contains(call.Variable) && !elsewhere.Contains(call.Variable));
    }

    /// <summary>The variables of Vite, Create React App and Vue CLI that the code reads, and that neither a file nor this process sets.</summary>
    public static IEnumerable<string> FindUnsetVariables(string folder)
    {
        var set = EnvFilesIn(folder).SelectMany(File.ReadLines).Select(line => line.Split('=')[0].Replace("export ", "").Trim());
        return ListVariables(folder).Except(set).Where(name => Environment.GetEnvironmentVariable(name) is null).Order(StringComparer.Ordinal);
    }

    private static IEnumerable<string> ListVariables(string folder) =>
        CodeIn(Path.Combine(folder, "src")).SelectMany(file => Variable().Matches(File.ReadAllText(file))).Select(use => use.Groups["name"].Value);

    private static IEnumerable<LocalCall> CallsIn(string file, string name)
    {
        var variable = name.StartsWith(".env", StringComparison.Ordinal) ? Assignment() : Variable();
        return File.ReadLines(file).SelectMany(
            line => LocalUrl().Matches(line),
            (line, url) => new LocalCall(url.Groups["origin"].Value, name, variable.Match(line).Groups["name"].Value, url.Groups["path"].Value));
    }

    private static IEnumerable<string> EnvFilesIn(string folder) => ProductionEnvFiles.Select(name => Path.Combine(folder, name)).Where(File.Exists);

    private static IEnumerable<string> CodeIn(string folder) => Directory.Exists(folder)
        ? ProgramImage.FilesOf(folder).Select(file => file.Path).Where(path => IsCode(path) && File.Exists(path))
        : [];

    private static IEnumerable<string> SourcesIn(string folder) => SourceFolders.SelectMany(name => CodeIn(Path.Combine(folder, name)))
        .Concat(Directory.EnumerateFiles(folder).Where(path => IsCode(path) && File.Exists(path)).Order(StringComparer.Ordinal));

    private static bool IsCode(string path) => Code.Contains(Path.GetExtension(path)) || FetchedSettings().IsMatch(Path.GetFileName(path));

    [GeneratedRegex(@"^(app[.-]?)?(config|settings|env)\.json$", RegexOptions.IgnoreCase)]
    private static partial Regex FetchedSettings();

    [GeneratedRegex(@"\b(?<origin>(http|ws)s?://(localhost|127\.0\.0\.1):[0-9]+)(?<path>[\w/-]*)", RegexOptions.ExplicitCapture)]
    private static partial Regex LocalUrl();

    [GeneratedRegex(@"^(export )?(?<name>[A-Z][A-Z0-9_]*) *=", RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\.env\.(?<name>(VITE|REACT_APP|VUE_APP)_\w+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Variable();
}
