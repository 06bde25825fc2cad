using Actors.JobSpec;

namespace Actors.Deploy.Compose;

/// <summary>One of the YAML files of a project.</summary>
/// <param name="Name">Its path as messages show it.</param>
/// <param name="Folder">Where its relative paths begin.</param>
internal sealed record ComposeSource(string Name, string Text, string Folder, ComposeVariables Variables)
{
    private readonly Lazy<bool[]> _secretLines = new(() => [.. Text.Split('\n').Select(HasSecret)]);

    public static string FullPath(string path, string folder) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(path.Replace('\\', '/').Replace('\0', ' '), folder));

    /// <summary>A problem with its line, unless the line may have a secret: the output of CI systems is often public.</summary>
    public string Render(Diagnostic problem, bool colour) =>
        problem.Render(_secretLines.Value.ElementAtOrDefault((problem.Span?.Line ?? 0) - 1) ? null : Text, colour);

    /// <summary>A problem after which nothing more can be read.</summary>
    public DeployException Unreadable(SourceSpan place, string message, string? help = null, string code = DiagnosticCodes.DanglingReference)
    {
        var problem = new Diagnostic(DiagnosticSeverity.Error, code, message, place, Suggestion: help);
        return new DeployException($"{Name} cannot be read. Nothing was started.\n{Render(problem, false)}");
    }

    private static bool HasSecret(string line) => line.Split([':', '='], 2) is [var name, { Length: > 0 }] && SecretRules.IsSecret(name, line);
}
