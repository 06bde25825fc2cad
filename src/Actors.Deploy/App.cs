using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Actors.Deploy.Compose;

namespace Actors.Deploy;

/// <summary>From what an application is made.</summary>
public enum AppKind
{
    JobFile,
    Dockerfile,
    Dotnet,
    Compose,
}

/// <summary>An application that was found in a folder.</summary>
/// <param name="Path">The job file, the compose file, the Dockerfile, the solution or the project.</param>
public sealed partial record App(AppKind Kind, string Path)
{
    private static readonly string[] JobFiles = ["*.nomad.hcl", "*.nomad", "*.nomad.json"];
    private static readonly string[] Solutions = ["*.slnx", "*.sln"];
    private static readonly string[] Projects = ["*.csproj", "*.fsproj", "*.vbproj"];

    public string Folder => System.IO.Path.GetDirectoryName(Path)!;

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
    public static string NameOf(string text) => Others().Replace(text.ToLowerInvariant(), "-").Trim('-') is { Length: > 0 } name ? name : "app";

    /// <summary>Finds what a folder, or a file, contains: a job file, a compose file, a Dockerfile, a solution, or a project, in this order.</summary>
    /// <exception cref="DeployException">There is nothing to run, or several things.</exception>
    /// <param name="path">The folder or file.</param>
    /// <param name="onlySource">Leave job files and compose files out.</param>
    public static App Find(string path, bool onlySource = false)
    {
        if (File.Exists(path))
            return new App(KindOf(path), path);
        if (!Directory.Exists(path))
            throw new DeployException($"There is no folder or file {path}.");
        string[] compose = [.. ComposeFile.DefaultNames.Where(name => File.Exists(System.IO.Path.Combine(path, name))).Take(1)];
        foreach (var (kind, patterns) in new[] { (AppKind.JobFile, JobFiles), (AppKind.Compose, compose), (AppKind.Dockerfile, ["Dockerfile", "Containerfile"]), (AppKind.Dotnet, Solutions), (AppKind.Dotnet, Projects) })
        {
            var found = onlySource && kind is AppKind.JobFile or AppKind.Compose ? [] : patterns.SelectMany(pattern => Directory.EnumerateFiles(path, pattern)).Distinct().Order(StringComparer.Ordinal).ToList();
            if (found.Count == 1)
                return new App(kind, found[0]);
            if (found.Count > 1)
                throw new DeployException($"{path} has {string.Join(", ", found.Select(System.IO.Path.GetFileName))}. Name one of them: pbm up {System.IO.Path.GetFileName(found[0])}");
        }

        throw new DeployException($"{path} has no job file (*.nomad.hcl), no compose.yaml, no Dockerfile, and no .NET solution or project. Name another folder: pbm up <folder>");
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

    private static AppKind KindOf(string path) => FindKind(path) ?? throw new DeployException(
        $"{path} is none of a job file (.hcl, .nomad, .json), a compose file (.yaml, .yml), a Dockerfile, a .NET solution or a project: "
        + $"found the extension \"{System.IO.Path.GetExtension(path).ToLowerInvariant()}\".");

    [GeneratedRegex(@"[\p{L}\p{Nd}\p{Cs}-[\u0000-\u024F\u1E00-\u1EFF]]")]
    private static partial Regex OtherScript();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex Others();
}
