using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Actors.Deploy.Building.Sites;

/// <summary>A folder with a <c>package.json</c>.</summary>
internal sealed partial class FrontEnd
{
    public const string FileName = "package.json";

    private static readonly string[] Frameworks =
    [
        "react-scripts", "@vue/cli-service", "@sveltejs/kit", "@react-router/dev", "next", "nuxt", "astro", "gatsby", "@rsbuild/core",
    ];

    // These also build libraries, and the scripts of pages that a server renders.
    private static readonly string[] Bundlers = ["vite", "webpack", "parcel", "esbuild", "rollup", "@rspack/core"];
    private static readonly string[] Pages = ["index.html", "src/index.html", "public/index.html"];

    private static readonly string[] ProxyFiles = ["vite.config.*", "vue.config.*", "proxy.conf*", "setupProxy.*"];

    private readonly JsonObject _package;

    private FrontEnd(string folder, JsonObject package)
    {
        Folder = folder;
        _package = package;
    }

    public string Folder { get; }

    public bool HasBuildScript => _package["scripts"] is JsonObject scripts && scripts.ContainsKey("build");

    /// <summary>It builds an application for browsers with a known framework.</summary>
    public bool IsApplication => HasBuildScript && !Uses("electron")
        && (Frameworks.Any(Uses) || Has("angular.json") || (Bundlers.Any(Uses) && Pages.Any(Has)));

    public bool IsWorkspaceRoot => _package.ContainsKey("workspaces") || Has("pnpm-workspace.yaml");

    /// <summary>The name in its member <c>packageManager</c>, or "".</summary>
    public string PackageManager => $"{_package["packageManager"]}".Split('@')[0];

    /// <summary>Its framework is set up to render pages on a server.</summary>
    public bool NeedsServer => (Uses("next") && !NextExport().IsMatch(ReadAll("next.config.*")))
        || (Uses("@sveltejs/kit") && !Uses("@sveltejs/adapter-static"))
        || (Uses("nuxt") && !$"{_package["scripts"]}".Contains("\"build\": \"nuxt generate", StringComparison.Ordinal))
        || (Uses("@react-router/dev") && !WithoutServer().IsMatch(ReadAll("react-router.config.*")));

    /// <summary>The files with variables of one developer that bundlers read also for production.</summary>
    public IEnumerable<string> LocalEnvFiles => ((string[])[".env.local", ".env.production.local"]).Where(Has);

    /// <exception cref="DeployException">The file cannot be read, or is invalid.</exception>
    public static FrontEnd Read(string folder)
    {
        var path = Path.Combine(folder, FileName);
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllText(path));
            var package = ToNode(document.RootElement);
            return new FrontEnd(folder, package as JsonObject ?? throw new JsonException("Expected an object."));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or IOException or UnauthorizedAccessException)
        {
            throw new DeployException($"Cannot read {path}: {e.Message}", e);
        }
    }

    /// <returns>Null: the folder has no valid file.</returns>
    public static FrontEnd? Find(string folder) => TryRead(folder).Site;

    /// <returns>Null: the folder has a valid file, or none.</returns>
    public static string? FindProblem(string folder) => TryRead(folder).Problem;

    /// <summary>The paths that its development server passes to an API, and whether it removes them.</summary>
    public (IReadOnlyList<string> Paths, bool Strips) ReadProxy()
    {
        var text = Comment().Replace(string.Concat(ProxyFiles.Select(ReadAll)), "");
        var paths = ProxyPath().Matches(text).SelectMany(match => match.Groups["path"].Captures).Select(path => path.Value).Distinct().ToList();
        return (paths, paths.Count == 1 && Rewrite().IsMatch(text));
    }

    private static (FrontEnd? Site, string? Problem) TryRead(string folder)
    {
        try
        {
            return (File.Exists(Path.Combine(folder, FileName)) ? Read(folder) : null, null);
        }
        catch (DeployException e)
        {
            return (null, e.Message);
        }
    }

    // For npm, the last of several equal keys counts. People repeat the key "//" for comments.
    private static JsonNode? ToNode(JsonElement element)
    {
        if (element.ValueKind != JsonValueKind.Object)
            return JsonNode.Parse(element.GetRawText());
        var members = new JsonObject();
        foreach (var member in element.EnumerateObject())
            members[member.Name] = ToNode(member.Value);
        return members;
    }

    private bool Has(string file) => File.Exists(Path.Combine(Folder, file));

    private bool Uses(string name) =>
        ((string[])["dependencies", "devDependencies"]).Any(kind => _package[kind] is JsonObject packages && packages.ContainsKey(name));

    private string ReadAll(string pattern) => string.Join('\n', ((string[])[Folder, Path.Combine(Folder, "src")]).Where(Directory.Exists)
        .SelectMany(folder => Directory.EnumerateFiles(folder, pattern)).Order(StringComparer.Ordinal).Select(File.ReadAllText));

    [GeneratedRegex("""output\s*:\s*['"]export""")]
    private static partial Regex NextExport();

    [GeneratedRegex(@"ssr\s*:\s*false")]
    private static partial Regex WithoutServer();

    [GeneratedRegex(@"^\s*//.*$", RegexOptions.Multiline)]
    private static partial Regex Comment();

    // A key whose object begins with a usual option or whose value is a URL or a variable, or the list "context".
    [GeneratedRegex("""
        ['"]\^?(?<path>(/[\w-]+)+)[/*.]*['"]\s*:\s*(['"`]http|`\$|[A-Za-z_][\w.]*\s*[,}|?]|\{\s*['"]?(target|changeOrigin|secure|ws)\b)
        |context['"]?\s*[:=]\s*\[(\s*['"](?<path>(/[\w-]+)+)[/*]*['"]\s*,?)+
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex ProxyPath();

    [GeneratedRegex("""rewrite['"]?\s*:.*?(,|:)\s*(''|""|'/'|"/")""", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex Rewrite();
}
