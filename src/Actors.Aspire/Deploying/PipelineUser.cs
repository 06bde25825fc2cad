using Actors.Contracts;
using Actors.Contracts.Queries;
using Actors.Deploy;
using Actors.Deploy.Building;
using Actors.Deploy.Deploying;
using Actors.Deploy.Images;
using Actors.Deploy.Jobs;
using Actors.Deploy.Model;
using Actors.Deploy.Verifying;
using Aspire.Hosting.Pipelines;
using Microsoft.Extensions.Logging;

namespace Actors.Aspire.Deploying;

/// <summary>Shows a deployment as tasks and messages of a step.</summary>
internal sealed class PipelineUser(PipelineStepContext context, RegionApi api, JobId id, DeployTarget target) : IDeploymentUser
{
    private ulong _indexBefore;
    private string? _failure;

    public void ShowNote(string text) => ShowWarning(text);

    public void ShowWarning(string text) => context.ReportingStep.Log(LogLevel.Warning, text);

    public void ShowReport(AppReport report)
    {
        foreach (var found in report.Found)
            Show($"Found {found}");
        foreach (var note in report.Notes)
            ShowNote(note);
    }

    public Task<BuiltApp> FollowBuildAsync(string subject, Func<Task<BuiltApp>> build) => FollowAsync($"Building {subject}", build, _ => $"Built {subject}");

    public Task<StoredImage> FollowUploadAsync(string service, Task<StoredImage> upload) => FollowAsync(
        $"Uploading {service}",
        () => upload,
        image => image.UploadedBytes == 0 ? $"The image of {service} is unchanged" : $"Uploaded {service}: {(image.UploadedBytes + 999) / 1000} KB");

    public void ShowUploads(IReadOnlyList<BuiltService> services)
    {
        // Each upload was a task.
    }

    // Whoever runs "aspire deploy" is not asked again.
    public async Task<bool> ConfirmAsync(DeploymentPlan plan)
    {
        foreach (var addresses in plan.NewAddresses)
            Show($"Public {addresses}");
        foreach (var database in plan.PublicDatabases)
            ShowWarning(database);
        foreach (var migration in plan.Migrations)
            Show($"Migration {migration.Describe()}");
        if (plan.Upgrade is { } upgrade)
            Show($"Upgrade of {upgrade}");
        foreach (var line in plan.Changes.SinglePoints)
            Show(line);
        foreach (var files in plan.Changes.UnsavedFiles)
        {
            if (files.Volumes.Count > 0) Show($"Keep {files.Text}");
            else ShowWarning(files.Text);
        }

        _indexBefore = (await api.AskAsync<JobFound>(new FindJob(id), context.CancellationToken).ConfigureAwait(false)).Index;
        return true;
    }

    public void ShowCreatedVolume(string name, string node) => Show($"Created the host volume {name}");

    public void ShowMarks(IReadOnlyList<string> volumes) => Show($"Backed up {string.Join(", ", volumes)} before the migrations");

    public void ShowStoredSecrets(string path, IEnumerable<string> keys) => Show($"Stored {string.Join(", ", keys)} in the variable {path}");

    public async Task<RolloutEnd> FollowRolloutAsync(Registration registration)
    {
        foreach (var warning in registration.Change.Warnings)
            ShowWarning(warning);
        var nodes = await target.ReadNodesAsync().ConfigureAwait(false);
        _failure = await new Rollout(context, api, id, nodes.Details).FollowAsync(registration.Document.Job, _indexBefore).ConfigureAwait(false);
        return _failure is null ? RolloutEnd.Succeeded : RolloutEnd.Failed;
    }

    /// <exception cref="DeployException">The rollout failed, or a group does not work for its users.</exception>
    public void ShowResult(DeploymentResult result)
    {
        if (_failure is not null)
            throw new DeployException(string.Join('\n', [_failure, .. result.Advice, result.SchemaNote]).TrimEnd());
        if (result.SchemaNote.Length > 0)
            ShowNote(result.SchemaNote);
        foreach (var group in result.Groups.Where(group => group.Reach == Reach.Unknown))
            ShowWarning(Describe(group));
        var failing = result.Groups.Where(group => group.Reach == Reach.Fails).Select(group => $"\n  {Describe(group)}").ToList();
        if (failing.Count > 0)
            throw new DeployException($"Job {id.Id} runs, but does not work for its users.{string.Concat(failing)}");
    }

    private static string Describe(GroupVerdict group) =>
        $"{group.Name}: {string.Join(", ", group.Addresses.DefaultIfEmpty(group.Instances))}. {string.Join(' ', group.Problems)}".TrimEnd();

    private void Show(string text) => context.ReportingStep.Log(LogLevel.Information, text);

    /// <param name="done">The text when the work has succeeded.</param>
    private async Task<T> FollowAsync<T>(string doing, Func<Task<T>> work, Func<T, string> done)
    {
        var task = await context.ReportingStep.CreateTaskAsync(doing, context.CancellationToken).ConfigureAwait(false);
        var (text, state) = ($"{doing} failed", CompletionState.CompletedWithError);
        try
        {
            var result = await work().ConfigureAwait(false);
            (text, state) = (done(result), CompletionState.Completed);
            return result;
        }
        finally
        {
            await task.CompleteAsync(text, state, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
