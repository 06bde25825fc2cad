using Actors.JobSpec;
using YamlDotNet.Core;

namespace Actors.Deploy.Compose;

/// <summary>A compose file with the variables of its environment and of <c>.env</c>.</summary>
public sealed class ComposeFile
{
    private const int MaxBytes = 4 * 1024 * 1024;

    private readonly Func<string, string> _read;

    private ComposeFile(string path, Func<string, string> read, Func<string, string?> variable)
    {
        (Path, _read) = (path, read);
        Variables = new ComposeVariables(name => variable(name) is { } value ? new Expanded(value) : null);
        Text = ReadText(path).ReplaceLineEndings("\n");
        try
        {
            Root = YamlValue.Parse(Text, FileName);
        }
        catch (YamlException e)
        {
            var problem = new Diagnostic(DiagnosticSeverity.Error, DiagnosticCodes.UnexpectedToken, $"invalid YAML: {e.Message}", YamlValue.SpanOf(FileName, e.Start, e.End));
            if (Array.FindIndex(Text.Split('\n'), line => line.TrimStart(' ').StartsWith('\t')) is >= 0 and var tab)
                problem = problem with { Suggestion = $"line {tab + 1} is indented with a tab. Use spaces" };
            throw new DeployException($"{FileName} cannot be read. Nothing was started.\n{Render(problem, false)}", e);
        }
    }

    public string Path { get; }

    /// <summary>A name for its job: that of the project, or of the folder.</summary>
    public string Name => App.NameOf(Variables.Find("COMPOSE_PROJECT_NAME") is { Text.Length: > 0 } name ? name.Text : new ComposeReader(this).Text(Root["name"]) ?? System.IO.Path.GetFileName(Folder));

    internal string FileName => System.IO.Path.GetFileName(Path);

    internal string Folder => System.IO.Path.GetDirectoryName(Path)!;

    internal YamlValue Root { get; }

    internal ComposeVariables Variables { get; }

    private string Text { get; }

    /// <param name="path">The full path.</param>
    /// <param name="read">Reads a text file.</param>
    /// <param name="variable">Finds an environment variable.</param>
    /// <exception cref="DeployException">The file is no YAML, or <c>.env</c> is invalid.</exception>
    public static ComposeFile Read(string path, Func<string, string> read, Func<string, string?> variable)
    {
        var file = new ComposeFile(path, read, variable);
        try
        {
            if (File.Exists(file.FullPath(".env")))
                file.Variables.Read(file.ReadText(file.FullPath(".env")));
            return file;
        }
        catch (DeployException e)
        {
            throw new DeployException($".env is invalid. {e.Message}", e);
        }
    }

    /// <summary>A problem with its line, unless the line may have a secret: the output of CI systems is often public.</summary>
    public string Render(Diagnostic problem, bool colour)
    {
        var line = Text.Split('\n').ElementAtOrDefault((problem.Span?.Line ?? 0) - 1) ?? "";
        return problem.Render(line.Split([':', '='], 2) is [var name, { Length: > 0 }] && SecretRules.IsSecret(name, line) ? null : Text, colour);
    }

    internal string FullPath(string path) => System.IO.Path.TrimEndingDirectorySeparator(System.IO.Path.GetFullPath(path.Replace('\\', '/').Replace('\0', ' '), Folder));

    /// <exception cref="DeployException">It is too large.</exception>
    internal string ReadText(string path) => new FileInfo(path).Length <= MaxBytes ? _read(path) : throw new DeployException($"{path} has more than {MaxBytes / 1024 / 1024} MB.");
}
