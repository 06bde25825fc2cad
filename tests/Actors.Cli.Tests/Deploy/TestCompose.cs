using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.JobSpec;
using Actors.Testing;

namespace Actors.Cli.Tests.Deploy;

/// <summary>A compose project in a temporary folder.</summary>
public abstract class TestCompose : IDisposable
{
    protected static string Samples { get; } = Path.Combine(AppContext.BaseDirectory, "Deploy", "ComposeFiles");

    protected static ComposeTarget Target { get; } = new("shop", "default", "docker") { Volumes = [] };

    protected Dictionary<string, string> Variables { get; } = new() { ["SET"] = "yes", ["EMPTY"] = "", ["DB_PASSWORD"] = "s3cr3t" };

    protected TemporaryFolder Folder { get; } = new("pbm-compose-");

    public void Dispose()
    {
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    protected static void AssertSays(ComposeResult result, string part) =>
        Assert.Contains(part, string.Join('\n', result.Problems.Select(problem => problem.Message)), StringComparison.Ordinal);

    protected void Write(string name, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Folder.At(name))!);
        File.WriteAllText(Folder.At(name), text);
    }

    protected static string Service(string settings) => $"services:\n  web:\n    image: web\n    {settings}";

    protected JobTask TaskOf(string settings) => Valid(Service(settings)).Job.TaskGroups[0].Tasks[0];

    protected ComposeResult Valid(string text, ComposeTarget? target = null)
    {
        var result = Create(text, target);
        var problems = result.Problems.Concat(JobValidator.Validate(JobCanonicalizer.Canonicalize(result.Job)));
        Assert.Empty(problems.Where(problem => problem.Severity == DiagnosticSeverity.Error).Select(problem => problem.Message));
        return result;
    }

    protected ComposeResult Create(string text, ComposeTarget? target = null)
    {
        File.WriteAllText(Folder.At("compose.yaml"), text);
        return ComposeJob.Create(ComposeFile.Read(Folder.At("compose.yaml"), File.ReadAllText, Variables.GetValueOrDefault), target ?? Target);
    }
}
