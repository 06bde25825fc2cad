using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml;
using System.Xml.Linq;

namespace Actors.Deploy.Building;

/// <summary>The C#, F# and Visual Basic projects of a solution or solution filter.</summary>
/// <param name="File">The full path of the solution, also for a filter.</param>
/// <param name="Listed">The paths of the projects as the file has them. A filter must spell them the same way.</param>
internal sealed partial record Solution(string File, IReadOnlyList<string> Listed)
{
    private const string ProjectType = "{9A19103F-16F7-4668-BE54-9A1E7A4F7556}";
    private const string Release = "Release|Any CPU";

    /// <summary>Their full paths.</summary>
    public IEnumerable<string> Projects => Listed.Select(project => Beside(File, project));

    /// <summary>The full paths of its projects for JavaScript, which are not built.</summary>
    public IReadOnlyList<string> ScriptProjects { get; private init; } = [];

    public static bool IsSolution(string path) => Extension(path) is ".sln" or ".slnx" or ".slnf";

    /// <exception cref="DeployException">The file is invalid, or names a file that does not exist.</exception>
    public static Solution Read(string path)
    {
        try
        {
            var text = System.IO.File.ReadAllText(path);
            var (file, listed) = Extension(path) switch
            {
                ".slnf" => ReadFilter(path, text),
                ".slnx" => (path, XDocument.Parse(text).Descendants("Project").Select(project => (string?)project.Attribute("Path") ?? "")),
                _ => (path, ProjectLine().Matches(text).Select(line => line.Groups[1].Value)),
            };
            var solution = new Solution(file, [.. listed.Where(project => Extension(project) is ".csproj" or ".fsproj" or ".vbproj")])
            {
                ScriptProjects = [.. listed.Where(project => Extension(project) == ".esproj").Select(project => Beside(file, project))],
            };
            return solution.Projects.Prepend(file).FirstOrDefault(named => !System.IO.File.Exists(named)) is { } missing
                ? throw new DeployException($"{Path.GetFileName(path)} names {missing}, which does not exist.{solution.SuggestProject()}")
                : solution;
        }
        catch (Exception e) when (e is JsonException or XmlException or InvalidOperationException or ArgumentException or IOException)
        {
            throw new DeployException($"Cannot read {Path.GetFileName(path)}: {e.Message}", e);
        }
    }

    /// <summary>Writes a solution with these projects, in the format that every SDK reads.</summary>
    public static void Write(string path, IEnumerable<string> projects)
    {
        var entries = projects.Distinct().Select(project => (Name: Path.GetFileNameWithoutExtension(project), Path: project, Id: NewId())).ToList();
        System.IO.File.WriteAllLines(path,
        [
            "Microsoft Visual Studio Solution File, Format Version 12.00",
            .. entries.Select(entry => $"Project(\"{ProjectType}\") = \"{entry.Name}\", \"{entry.Path}\", \"{entry.Id}\"\nEndProject"),
            "Global",
            $"GlobalSection(SolutionConfigurationPlatforms) = preSolution\n{Release} = {Release}\nEndGlobalSection",
            "GlobalSection(ProjectConfigurationPlatforms) = postSolution",
            .. entries.Select(entry => $"{entry.Id}.{Release}.ActiveCfg = {Release}\n{entry.Id}.{Release}.Build.0 = {Release}"),
            "EndGlobalSection",
            "EndGlobal",
        ]);
    }

    /// <summary>Writes a filter, so that MSBuild loads only these projects, with the configurations and the folder of the solution.</summary>
    public void WriteFilter(string path, IEnumerable<string> projects)
    {
        var listed = Listed.IntersectBy(projects, project => Beside(File, project)).Select(project => JsonValue.Create(project));
        var filter = new JsonObject { ["solution"] = new JsonObject { ["path"] = File, ["projects"] = new JsonArray([.. listed]) } };
        System.IO.File.WriteAllText(path, filter.ToJsonString());
    }

    private string SuggestProject()
    {
        var existing = Projects.Where(System.IO.File.Exists).OrderBy(project => !BlazorSite.IsWebProject(System.IO.File.ReadAllText(project)));
        return existing.FirstOrDefault() is { } project
            ? $" Remove it from the solution, or name a project instead of the solution, such as {Path.GetRelativePath(Path.GetDirectoryName(File)!, project)}"
            : "";
    }

    private static (string File, IEnumerable<string> Projects) ReadFilter(string path, string text)
    {
        var options = new JsonDocumentOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };
        var solution = JsonNode.Parse(text, documentOptions: options)?["solution"];
        return (string?)solution?["path"] is { } file && solution["projects"] is JsonArray projects
            ? (Beside(path, file), projects.Select(project => (string?)project ?? ""))
            : throw new JsonException("A solution filter needs \"solution\" with \"path\" and \"projects\".");
    }

    private static string NewId() => Guid.NewGuid().ToString("B").ToUpperInvariant();

    private static string Beside(string file, string relative) => Path.GetFullPath(relative.Replace('\\', '/'), Path.GetDirectoryName(file)!);

    private static string Extension(string path) => Path.GetExtension(path).ToLowerInvariant();

    [GeneratedRegex("""^\s*Project\("[^"]*"\)\s*=\s*"[^"]*"\s*,\s*"([^"]*)" """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ProjectLine();
}
