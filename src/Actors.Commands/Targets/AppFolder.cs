using Actors.Commands.CommandLine;
using Actors.Commands.Deploy;
using Actors.Commands.Jobs;
using Actors.Deploy;
using Actors.JobSpec;

namespace Actors.Commands.Targets;

/// <summary>What the current folder says about the target of a command, in the environment of <c>-env</c>.</summary>
/// <param name="HasApp">False: beside <c>deploy.hcl</c>, the folder has no application or several.</param>
internal sealed record AppFolder(AppSettings Settings, bool HasApp)
{
    /// <summary>Its application, or null without a single one.</summary>
    public App? App { get; private init; }

    /// <summary>The ID of its job, or null if that is unknown.</summary>
    public string? Job { get; private init; }

    /// <summary>The IDs that the application has in its other environments.</summary>
    public IReadOnlyList<string> OtherJobs { get; private init; } = [];

    /// <summary>The namespace in its job file, or null for none.</summary>
    public string? NamespaceOfJobFile { get; private init; }

    /// <summary>The namespace in <c>deploy.hcl</c>, or null for none.</summary>
    public string? Namespace => Settings.Values.Namespace.Length > 0 ? Settings.Values.Namespace : null;

    /// <summary>The context in <c>deploy.hcl</c>, or null for none.</summary>
    public string? Context => Settings.Values.Context.Length > 0 ? Settings.Values.Context : null;

    /// <param name="readsJob">Find out the job, which takes a pass over the compose file or the job file.</param>
    /// <returns>Null if the folder has nothing to say.</returns>
    /// <exception cref="CommandFailedException">Its settings are invalid, or lack the environment.</exception>
    public static async Task<AppFolder?> ReadAsync(Invocation invocation, bool readsJob)
    {
        var hasSettings = await HasSettingsAsync(invocation);
        var hasEnvironment = invocation.Flags.Has("env");
        if (!hasSettings && !hasEnvironment && !readsJob)
            return null;

        // The command's own words have other meanings for these files: "logs -f" names no compose file.
        var reader = invocation with { Flags = hasEnvironment ? ParsedFlags.None.With("env", invocation.Flags.List("env")) : ParsedFlags.None, Arguments = [] };
        var app = FindApp(reader, hasSettings);
        if (app is null && !hasSettings && !hasEnvironment)
            return null;

        // The settings of a solution in src must not lead a command that names its job to another region.
        var isBelow = app is not null && Path.GetRelativePath(invocation.Cli.FullPath("."), app.Folder) == "src";
        if (isBelow && !invocation.LacksJob && !hasEnvironment)
            return null;
        var settings = hasSettings || hasEnvironment || isBelow
            ? await UpSettings.ReadAsync(reader, app)
            : new AppSettings(new DeploySettings(), null, false);
        var folder = new AppFolder(settings, app is not null) { App = app };
        if (app is null || !readsJob)
            return folder.Named(null);
        var needsJob = invocation.LacksJob || (hasEnvironment && !hasSettings);
        try
        {
            return await folder.ReadJobAsync(reader, app, showsErrors: needsJob);
        }
        catch (Exception e) when (IsUnreadable(e) && !needsJob)
        {
            // A file that is being edited, or that needs variables, must not stop a command that names its job.
            return folder.Named(null);
        }
    }

    public static bool IsUnreadable(Exception e) => e is DeployException or CommandFailedException or IOException or UnauthorizedAccessException;

    // Users of Nomad may have given that name to a job file.
    private static async Task<bool> HasSettingsAsync(Invocation invocation) =>
        File.Exists(invocation.Cli.FullPath(DeployFile.Name)) && !JobSource.IsJobText(await JobSource.ReadAsync(invocation, DeployFile.Name));

    private static App? FindApp(Invocation reader, bool hasSettings)
    {
        try
        {
            return ComposeProject.FindApp(reader, searchesBelow: hasSettings);
        }
        catch (Exception e) when (IsUnreadable(e))
        {
            return null;
        }
    }

    private async Task<AppFolder> ReadJobAsync(Invocation reader, App app, bool showsErrors)
    {
        if (app.Kind != AppKind.JobFile)
            return Named(await UpSettings.NameAsync(reader, app));
        var loaded = await JobSource.LoadAsync(
            Settings.AddVariables(reader), app.Path, showsErrors ? JobSource.ReportErrorsAsync : (_, _, _) => Task.CompletedTask);
        return Named(loaded.Job.Id) with { NamespaceOfJobFile = loaded.Job.Namespace.Length > 0 ? loaded.Job.Namespace : null };
    }

    /// <param name="ownName">The name that the application has without settings, or null if it is unknown.</param>
    private AppFolder Named(string? ownName)
    {
        if (Settings.Preview is { Name: null })
            return this;
        if (ownName is null && Settings.Values.Name.Length == 0)
            return this;
        var name = ownName ?? Settings.Values.Name;
        var job = Settings.JobId(name);
        return this with { Job = job, OtherJobs = [.. Settings.Others.Select(other => other.JobId(name)).Except([job])] };
    }
}
