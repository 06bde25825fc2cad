using System.Diagnostics;
using System.Globalization;
using Actors.Commands.CommandLine;
using Actors.Commands.Http;
using Actors.Commands.Jobs;
using Actors.Commands.Terminal;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Compose;
using Actors.Deploy.Deploying;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Verifying;
using Actors.JobSpec;

namespace Actors.Commands.Deploy;

/// <summary>Shows the steps of <c>pbm up</c>, and asks before the region is changed.</summary>
internal sealed class UpTerminal(Invocation invocation, ApiClient api, App app) : IFolderUser
{
    private readonly CliContext _cli = invocation.Cli;
    private IReadOnlyList<Diagnostic> _planWarnings = [];

    /// <summary>The plan has found nothing to change.</summary>
    public bool IsUnchanged { get; private set; }

    public bool IsRegistered { get; private set; }

    public bool ChangesSecrets { get; private set; }

    /// <summary>Declines every plan without asking.</summary>
    public bool IsDryRun { get; init; }

    public ComposeFile ReadCompose(string path) => ComposeProject.Read(invocation, path);

    public async Task<JobDocument> ParseJobAsync(string name, string text) =>
        (await JobSource.ParseAsync(invocation, name, text).ConfigureAwait(false)).ToDocument();

    public void CheckSaving(string name)
    {
        if (invocation.Flags.IsOn("write") && File.Exists(Path.Combine(app.Folder, name)))
            throw new UsageException($"-write: {name} exists already");
    }

    public async Task SaveJobAsync(string name, string text)
    {
        if (!invocation.Flags.IsOn("write"))
            return;
        await NewFile.WriteAsync(invocation, Path.Combine(app.Folder, name), text).ConfigureAwait(false);
        _cli.Out.WriteLine($"Written  {name}");
    }

    public void ShowNote(string text) => ShowNote(_cli, text);

    public void ShowWarning(string text) => _cli.Error.WriteLine(_cli.QualifyHints($"Warning: {text}"));

    public void ShowError(ComposeFile file, Diagnostic error) => _cli.Error.WriteLine(_cli.QualifyHints(file.Render(error, _cli.UseColor)));

    public void ShowReport(AppReport report)
    {
        foreach (var (index, line) in report.Found.Index())
            _cli.Out.WriteLine((index == 0 ? "Found    " : "         ") + line);
        foreach (var note in report.Notes)
            ShowNote(note);
    }

    public async Task<BuiltApp> FollowBuildAsync(string subject, Func<Task<BuiltApp>> build)
    {
        var begun = Stopwatch.GetTimestamp();
        _cli.Out.WriteLine($"Building {subject}");
        _cli.Out.Flush();
        var built = await BuildProgress.FollowAsync(_cli, build());
        var names = string.Join(", ", built.Services.Select(service => service.Name));
        var leftOut = built.LeftOut.Count > 0 ? $" ({string.Join(", ", built.LeftOut)})" : "";
        _cli.Out.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Built    {names} in {Stopwatch.GetElapsedTime(begun).TotalSeconds:0.0} s{leftOut}"));
        return built;
    }

    public Task<StoredImage> FollowUploadAsync(string service, Task<StoredImage> upload) => upload;

    public void ShowUploads(IReadOnlyList<BuiltService> services) => _cli.Out.WriteLine(
        $"Uploaded {Size(services.Sum(service => service.Image.UploadedBytes))} ({Size(services.Sum(service => service.Image.ReusedBytes))} reused)");

    public Task<bool> ConfirmAsync(DeploymentPlan plan)
    {
        UpPlan.Show(invocation, plan);
        IsUnchanged = plan.IsUnchanged;
        ChangesSecrets = plan.Secrets.Changes.Count > 0;
        if (IsDryRun)
            return Task.FromResult(false);
        _planWarnings = [.. plan.Changes.Warnings.Select(text => new Diagnostic(DiagnosticSeverity.Warning, DiagnosticCodes.Doubtful, text))];
        return Task.FromResult(plan.IsUnchanged || Confirmation.Ask(invocation));
    }

    public void ShowCreatedVolume(string name, string node) => _cli.Out.WriteLine($"Created  volume {name} on {node}");

    public void ShowMarks(IReadOnlyList<string> volumes) => _cli.Out.WriteLine($"Backup   {string.Join(", ", volumes)}, for \"pbm undo -data\"");

    public void ShowStoredSecrets(string path, IEnumerable<string> keys)
    {
        // The plan has named them.
    }

    public async Task<RolloutEnd> FollowRolloutAsync(Registration registration)
    {
        IsRegistered = true;
        List<Diagnostic> shown = [.. registration.Document.Warnings, .. _planWarnings];
        var firstStart = registration.IsFirst && app.Kind != AppKind.JobFile ? new FirstStart() : null;
        return (RolloutEnd)await FollowUp.RunAsync(invocation, api, registration.Change, "Job registration successful", shown, firstStart);
    }

    public static void ShowResult(CliContext cli, DeploymentResult result)
    {
        if (result.IsPreviousRunning)
            cli.Out.WriteLine("The previous version is still running:");
        var names = result.Groups.Select(group => group.Name.Length).DefaultIfEmpty().Max();
        var counts = result.Groups.Select(group => group.Instances.Length).DefaultIfEmpty().Max();
        foreach (var group in result.Groups)
        {
            var addresses = string.Join(", ", group.Addresses);
            cli.Out.WriteLine($"{MarkOf(cli, group.Reach)} {group.Name.PadRight(names)}  {group.Instances.PadRight(counts)}  {addresses}".TrimEnd());
            foreach (var problem in group.Problems)
                cli.Out.WriteLine(cli.QualifyHints($"    {problem}"));
        }

        if (result.SchemaNote.Length > 0)
            Output.Note(cli, result.SchemaNote);
        foreach (var advice in result.Advice)
            ShowNote(cli, advice);
    }

    private static void ShowNote(CliContext cli, string text) => Output.Note(cli, text.Replace("\n", "\n         "));

    private static string Size(long bytes) => bytes < 1_000_000
        ? string.Create(CultureInfo.InvariantCulture, $"{(bytes + 999) / 1000} KB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e6:0} MB");

    private static string MarkOf(CliContext cli, Reach? reach) => reach switch
    {
        Reach.Works => cli.Paint(Paint.Green, "✓"),
        Reach.Unknown => cli.Paint(Paint.Yellow, "?"),
        Reach.Fails => cli.Paint(Paint.Red, "✗"),
        _ => "-",
    };
}
