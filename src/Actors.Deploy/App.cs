using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Deploy.Building.Sites;
using Actors.Deploy.Compose;
using Actors.Deploy.Source;
using Actors.JobSpec;

namespace Actors.Deploy;

/// <summary>From what an application is made.</summary>
public enum AppKind
{
    JobFile,
    Dockerfile,
    Dotnet,
    Compose,

    /// <summary>A front end that builds static files.</summary>
    Site,

    /// <summary>Only <c>deploy.hcl</c>, whose services name what is built.</summary>
    Settings,
}

/// <summary>An application that was found in a folder.</summary>
/// <param name="Path">The job file, the compose file, the Dockerfile, the solution, the project or the <c>package.json</c>.</param>
public sealed partial record App(AppKind Kind, string Path)
{
    internal const string SourceFolder = "src";

    private static readonly string[] JobFiles = ["*.nomad.hcl", "*.nomad", "*.nomad.json"];
    private static readonly string[] Solutions = ["*.slnx", "*.sln"];
    private static readonly string[] Projects = ["*.csproj", "*.fsproj", "*.vbproj"];

    /// <summary>The folder with its settings: that of its file, or the one above <c>src</c>.</summary>
    public string Folder { get; private init; } = System.IO.Path.GetDirectoryName(Path)!;

    /// <summary>A name for its job: that of the solution or project, or of the folder.</summary>
    public string Name => JobNameOf(Title);

    /// <summary>The name that releases before 0.3 gave its job.</summary>
    internal string FormerName => NameOf(Title);

    private string Title => Kind == AppKind.Dotnet ? System.IO.Path.GetFileNameWithoutExtension(Path) : System.IO.Path.GetFileName(Folder);

    /// <summary>Like <see cref="NameOf"/>, but a text in another script gets a checksum for the letters that a name cannot have.</summary>
    public static string JobNameOf(string text)
    {
        if (text.Any(char.IsAsciiLetterOrDigit) && !OtherScript().IsMatch(text))
            return NameOf(text);
        var checksum = SHA256.HashData(Encoding.UTF8.GetBytes(text));
        return $"{NameOf(text)}-{Convert.ToHexStringLower(checksum)[..8]}";
    }

    /// <summary>A text as a name for jobs, groups, services and images: small letters, digits and dashes.</summary>
    public static string NameOf(string text) => Contracts.Jobs.AppJobs.NameOf(text);

    /// <summary>
    /// Finds what a folder, or a file, contains: a job file, a compose file, a Dockerfile, a solution, a project, a solution in <c>src</c>,
    /// or a front end, in this order.
    /// </summary>
    /// <exception cref="DeployException">There is nothing to run, or several things.</exception>
    /// <param name="path">The folder or file.</param>
    /// <param name="onlySource">Find what one service is built from: no job file or compose file, nothing in <c>src</c>, and any <c>package.json</c>.</param>
    /// <param name="searchesBelow">The folder is meant as an application, so its only solution or web project may be further below.</param>
    public static App Find(string path, bool onlySource = false, bool searchesBelow = false)
    {
        if (File.Exists(path))
            return FindSettings(path) ?? new App(System.IO.Path.GetFileName(path) == FrontEnd.FileName ? AppKind.Site : KindOf(path), path);
        if (!Directory.Exists(path))
            throw new DeployException($"There is no folder or file {path}.");
        if (ListIn(path, onlySource) is { Count: > 0 } found)
            return Single(found, path);
        var site = new App(AppKind.Site, System.IO.Path.Combine(path, FrontEnd.FileName));
        if (onlySource && File.Exists(site.Path))
            return site;
        if (!onlySource && FindInSourceFolder(path) is { } nested)
            return nested;
        if (FrontEnd.FindProblem(path) is { } unread)
            throw new DeployException(unread);

        // A front end above a solution is only half of the application.
        var isSite = FrontEnd.Find(path)?.IsApplication == true;
        var below = isSite ? MissingFrontEnds.FoldersOf(path).FirstOrDefault(folder => FilesIn(folder, [.. Solutions, .. Projects]).Count > 0) : null;
        if (isSite && below is null)
            return site;
        if (!onlySource && FindSettings(System.IO.Path.Combine(path, DeployFile.Name)) is { } settings)
            return settings;
        if (searchesBelow && ListBelow(path) is { Count: > 0 } deeper)
            return AdoptFromBelow(path, Single(deeper, path));
        throw new DeployException(below is null
            ? $"{path} has no job file (*.nomad.hcl), no compose.yaml, no Dockerfile, and no .NET solution or project. Name another folder or a file."
            : $"{path} has a front end, and .NET code in {Relative(path, below)}. "
                + $"To deploy both, begin with: pbm up {Relative(path, below)}. For the front end alone: pbm up {FrontEnd.FileName}");
    }

    /// <summary>The application that <c>input</c> in the folder's settings names, or null.</summary>
    /// <exception cref="DeployException">The folder has no such file.</exception>
    public static App? FindChosen(string folder)
    {
        if (ReadSettings(System.IO.Path.Combine(folder, DeployFile.Name))?.Input is not { Length: > 0 } name)
            return null;
        var path = System.IO.Path.GetFullPath(name, System.IO.Path.GetFullPath(folder));
        if (name == System.IO.Path.GetFileName(name) && File.Exists(path))
            return Find(path);
        var isBelow = !System.IO.Path.IsPathRooted(name) && !Relative(folder, path).StartsWith("../", StringComparison.Ordinal);
        if (isBelow && FindKind(path) == AppKind.Dotnet && File.Exists(path))
            return new App(AppKind.Dotnet, path) { Folder = System.IO.Path.TrimEndingDirectorySeparator(folder) };
        throw new DeployException($"{DeployFile.Name} has input = \"{name}\", but {folder} has no such file. "
            + $"Name a file beside {DeployFile.Name}, or a solution or project below it.");
    }

    /// <summary>The solutions or projects of a folder, or else those below it that have no settings of their own.</summary>
    public static List<App> ListSolutions(string folder)
    {
        if (ListByKind(folder, onlySource: true).FirstOrDefault(found => found[0].Kind == AppKind.Dotnet) is { } own)
            return WithoutOldFormat(own);
        var below = WithoutOldFormat(ListBelow(folder));
        return below.Exists(HasSettings) ? [] : below.ConvertAll(app => AdoptFromBelow(folder, app));
    }

    /// <summary>The files of the first kind that the folder itself has.</summary>
    public static List<App> ListIn(string folder, bool onlySource = false) => ListByKind(folder, onlySource).FirstOrDefault() ?? [];

    /// <summary>Whether a folder has something to deploy that is no job file.</summary>
    public static bool HasSource(string folder)
    {
        var source = System.IO.Path.Combine(folder, SourceFolder);
        return ListByKind(folder, onlySource: false).Any(found => found[0].Kind != AppKind.JobFile)
            || (Directory.Exists(source) && FilesIn(source, Solutions).Count > 0)
            || FrontEnd.Find(folder)?.IsApplication == true
            || ListBelow(folder).Count == 1;
    }

    /// <summary>The files of other kinds beside it that could be deployed instead. A Dockerfile counts as a part of a compose file.</summary>
    public List<string> ListAlternatives()
    {
        var others = ListByKind(Folder, onlySource: false).Select(found => found[0]).DistinctBy(other => other.Kind).Where(other => other.Kind != Kind);
        return [.. others.Where(other => Kind != AppKind.Compose || other.Kind != AppKind.Dockerfile).Select(other => other.Path)];
    }

    private static IEnumerable<List<App>> ListByKind(string folder, bool onlySource)
    {
        string[] compose = [.. ComposeFile.DefaultNames.Where(name => File.Exists(System.IO.Path.Combine(folder, name))).Take(1)];
        (AppKind Kind, string[] Patterns)[] kinds =
        [
            (AppKind.JobFile, JobFiles), (AppKind.Compose, compose), (AppKind.Dockerfile, ["Dockerfile", "Containerfile"]),
            (AppKind.Dotnet, Solutions), (AppKind.Dotnet, Projects),
        ];
        return kinds.Where(entry => !onlySource || entry.Kind is not (AppKind.JobFile or AppKind.Compose))
            .Select(entry => FilesIn(folder, entry.Patterns).ConvertAll(file => new App(entry.Kind, file)))
            .Where(found => found.Count > 0);
    }

    /// <summary>What the name of a file says that it is, or null.</summary>
    public static AppKind? FindKind(string path) => System.IO.Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".slnx" or ".sln" or ".slnf" or ".csproj" or ".fsproj" or ".vbproj" => AppKind.Dotnet,
        ".hcl" or ".nomad" or ".json" => AppKind.JobFile,
        ".yaml" or ".yml" => AppKind.Compose,
        _ when System.IO.Path.GetFileName(path).Contains("file", StringComparison.OrdinalIgnoreCase) => AppKind.Dockerfile,
        _ => null,
    };

    private static App? FindSettings(string path)
    {
        if (System.IO.Path.GetFileName(path) != DeployFile.Name)
            return null;
        var settings = ReadSettings(path);
        return settings?.Services.Values.Any(service => service.Build.Length > 0) == true ? new App(AppKind.Settings, path) : null;
    }

    private static DeploySettings? ReadSettings(string path) => File.Exists(path) ? DeployFile.Parse(File.ReadAllText(path), path).Settings : null;

    // Without settings above it, this is what "pbm up src" finds.
    private static App? FindInSourceFolder(string folder)
    {
        var source = System.IO.Path.Combine(folder, SourceFolder);
        var solutions = Directory.Exists(source) ? FilesIn(source, Solutions).ConvertAll(file => new App(AppKind.Dotnet, file)) : [];
        if (solutions.Count == 0)
            return null;
        if (!File.Exists(System.IO.Path.Combine(folder, DeployFile.Name)))
            return Single(ListIn(source), folder);
        return File.Exists(System.IO.Path.Combine(source, DeployFile.Name))
            ? throw new DeployException($"{folder} has {DeployFile.Name}, and so has its folder {SourceFolder}. Remove one of the two files.")
            : Single(solutions, folder) with { Folder = System.IO.Path.TrimEndingDirectorySeparator(folder) };
    }

    /// <summary>The solutions in the folders below, or without any the web projects.</summary>
    private static List<App> ListBelow(string folder)
    {
        var readable = new EnumerationOptions();
        var files = MissingFrontEnds.FoldersOf(folder).SelectMany(inner => Directory.EnumerateFiles(inner, "*", readable).Order(StringComparer.Ordinal))
            .Where(file => FindKind(file) == AppKind.Dotnet).ToLookup(Building.Solution.IsSolution);
        var webProjects = files[false].Where(file => Building.BlazorSite.IsWebProject(File.ReadAllText(file))).ToList();

        // Tests and tools may have solutions of their own.
        var withWebProject = files[true].Where(solution => webProjects.Exists(project => IsBeside(solution, project))).ToList();
        var solutions = withWebProject.Count > 0 ? withWebProject : [.. files[true]];
        return (solutions.Count > 0 ? solutions : webProjects).ConvertAll(file => new App(AppKind.Dotnet, file));

        static bool IsBeside(string solution, string project) =>
            !Relative(System.IO.Path.GetDirectoryName(solution)!, project).StartsWith("../", StringComparison.Ordinal);
    }

    // Its settings belong in the folder where the user runs all commands.
    private static App AdoptFromBelow(string folder, App app) => HasSettings(app)
        ? throw new DeployException($"{Relative(folder, app.Folder)} has the application and its {DeployFile.Name}. Run the command there.")
        : app with { Folder = System.IO.Path.TrimEndingDirectorySeparator(folder) };

    private static bool HasSettings(App app) => File.Exists(System.IO.Path.Combine(app.Folder, DeployFile.Name));

    // "dotnet sln migrate" leaves the old file beside the new one.
    private static List<App> WithoutOldFormat(List<App> found) => found.FindAll(app => !found.Exists(other => other.Path == $"{app.Path}x"));

    private static App Single(List<App> found, string folder)
    {
        found = WithoutOldFormat(found);
        var names = found.ConvertAll(app => Relative(folder, app.Path));
        return found.Count == 1 ? found[0] : throw new DeployException($"{folder} has {string.Join(", ", names)}. Name one of them: pbm up {names[0]}");
    }

    private static List<string> FilesIn(string folder, string[] patterns) =>
        [.. patterns.SelectMany(pattern => Directory.EnumerateFiles(folder, pattern)).Distinct().Order(StringComparer.Ordinal)];

    private static string Relative(string folder, string path) => System.IO.Path.GetRelativePath(folder, path).Replace('\\', '/');

    private static AppKind KindOf(string path) => FindKind(path) ?? throw new DeployException(
        $"{path} is none of a job file (.hcl, .nomad, .json), a compose file (.yaml, .yml), a Dockerfile, a .NET solution or a project: "
        + $"found the extension \"{System.IO.Path.GetExtension(path).ToLowerInvariant()}\".");

    [GeneratedRegex(@"[\p{L}\p{Nd}\p{Cs}-[\u0000-\u024F\u1E00-\u1EFF]]")]
    private static partial Regex OtherScript();
}
