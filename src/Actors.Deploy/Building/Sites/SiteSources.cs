using System.Text;
using System.Text.RegularExpressions;

namespace Actors.Deploy.Building.Sites;

/// <summary>An address of the developer's machine that a site calls.</summary>
/// <param name="File">The source file that has it, relative to the folder of the front end.</param>
/// <param name="Variable">The variable that would replace it, or "".</param>
/// <param name="Path">What follows the port there, such as <c>/api</c>.</param>
public sealed record LocalCall(string Url, string File, string Variable, string Path)
{
    /// <summary>The key in <c>build_env</c> that replaces it.</summary>
    internal string Key => Variable.Length > 0 ? Variable : Url;
}

/// <summary>Finds what only works on the developer's machine in the source files of a front end.</summary>
internal static partial class SiteSources
{
    private static readonly string[] Code = [".js", ".jsx", ".mjs", ".ts", ".tsx", ".vue", ".svelte"];
    private static readonly string[] SourceFolders = ["src", "app", "pages", "components", "js", "public", "static"];
    private static readonly string[] BlazorSettings = ["wwwroot/appsettings.Production.json", "wwwroot/appsettings.json"];
    private static readonly string[] ProductionEnvFiles = [".env", ".env.local", ".env.production", ".env.production.local"];

    /// <summary>An address counts if the sources and the result both have it: libraries mention localhost too, and builds drop code for development.</summary>
    public static LocalCall? FindLocalCall(string folder, string output)
    {
        var built = CodeIn(output).SelectMany(file => LocalUrl().Matches(File.ReadAllText(file))).Select(url => url.Groups["origin"].Value).ToHashSet();
        var sources = built.Count == 0 ? [] : EnvFilesIn(folder).Concat(SourcesIn(folder));
        return sources.SelectMany(file => CallsIn(file, Path.GetRelativePath(folder, file).Replace('\\', '/')))
            .FirstOrDefault(call => built.Contains(call.Url));
    }

    /// <summary>Whether a key of <c>build_env</c> is such an address, and not the name of a variable.</summary>
    public static bool IsLocalAddress(string key) => LocalUrl().Match(key) is { Success: true } url && url.Groups["origin"].Value == key;

    /// <summary>Replaces the addresses that <c>build_env</c> has as keys in the result of a build.</summary>
    public static void ReplaceLocalAddresses(string output, IEnumerable<KeyValuePair<string, string>> variables)
    {
        // Latin-1 keeps all other bytes as they are, whatever the encoding of a file is.
        var replacements = variables.Where(variable => IsLocalAddress(variable.Key))
            .ToDictionary(variable => variable.Key, variable => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(variable.Value)));
        if (replacements.Count == 0)
            return;
        var pages = Directory.EnumerateFiles(output, "*.html");
        foreach (var file in CodeIn(output).Concat(pages).ToList())
        {
            var text = Encoding.Latin1.GetString(File.ReadAllBytes(file));
            var changed = LocalUrl().Replace(text, Replace);
            if (changed == text)
                continue;

            // A link may lead to a source file, and compressed copies have the old address.
            foreach (var suffix in (string[])["", ".gz", ".br"])
                File.Delete(file + suffix);
            File.WriteAllBytes(file, Encoding.Latin1.GetBytes(changed));
        }

        string Replace(Match url) => replacements.TryGetValue(url.Groups["origin"].Value, out var origin) ? origin + url.Groups["path"].Value : url.Value;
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

    /// <summary>The first such address of a Blazor WebAssembly project, unless its settings for production name a server.</summary>
    public static LocalCall? FindBlazorCall(string folder)
    {
        var settings = BlazorSettings.Select(name => Path.Combine(folder, name)).Where(File.Exists).ToList();
        if (settings.SelectMany(File.ReadLines).Any(line => line.Contains("\"http", StringComparison.Ordinal) && !LocalUrl().IsMatch(line)))
            return null;
        var code = Source.MissingFrontEnds.FoldersOf(folder).SelectMany(inner => Directory.EnumerateFiles(inner, "*.cs").Order(StringComparer.Ordinal));
        return settings.Take(1).Concat(code).SelectMany(file => CallsIn(file, Path.GetRelativePath(folder, file).Replace('\\', '/'))).FirstOrDefault();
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
