using System.Diagnostics;
using Actors.Connection.Answers;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Queries;
using Actors.Contracts.Text;
using Aspire.Hosting.Pipelines;
using Microsoft.Extensions.Logging;

namespace Actors.Aspire.Deploying;

/// <summary>Reports each group of a job as a task, until all are healthy or the deployment has failed.</summary>
internal sealed class Rollout(PipelineStepContext context, RegionApi api, JobId id, IReadOnlyList<ApiNode> nodes)
{
    private static readonly TimeSpan Wait = TimeSpan.FromSeconds(5);

    // Without a deployment, nothing else ends the wait for an instance that does not work. This is the default of healthy_deadline.
    private static readonly TimeSpan RecoveryLimit = TimeSpan.FromMinutes(5);

    // An instance may find no node for a moment: until its volume is ready, or its predecessor has stopped.
    private static readonly TimeSpan PlacementLimit = TimeSpan.FromSeconds(30);

    private readonly CancellationToken _cancellation = context.CancellationToken;
    private readonly Dictionary<string, IReportingTask> _open = new(StringComparer.Ordinal);
    private readonly Dictionary<string, GroupStatus> _shown = new(StringComparer.Ordinal);
    private Stopwatch? _unplaced;
    private Stopwatch? _undeployed;

    /// <param name="firstIndex">The index of the region before the job was registered.</param>
    /// <returns>The region's explanation why the job did not become healthy; null: it did.</returns>
    public async Task<string?> FollowAsync(Job job, ulong firstIndex)
    {
        foreach (var group in job.TaskGroups)
            _open[group.Name] = await context.ReportingStep.CreateTaskAsync($"Deploying {group.Name}", _cancellation).ConfigureAwait(false);

        var found = await FindAsync(0).ConfigureAwait(false);
        var version = found.Report?.Job.Version ?? 0;
        while (true)
        {
            var isCurrent = found.Report?.Job.Version == version;
            var allocations = await ListAllocationsAsync().ConfigureAwait(false);
            var failing = await FindFailingAsync().ConfigureAwait(false);
            var statuses = job.TaskGroups
                .Select(group => GroupStatus.Of(group, version, firstIndex, allocations, nodes).With(failing.GetValueOrDefault(group.Name)));
            foreach (var status in statuses.Where(status => isCurrent || status.Problem is not null))
                await ShowAsync(status).ConfigureAwait(false);
            if (isCurrent && found.Report!.Health == JobHealth.Healthy && failing.Count == 0)
                break;
            var explanation = await ExplainAsync().ConfigureAwait(false);
            _unplaced = explanation.Failed.Count > 0 ? _unplaced ?? Stopwatch.StartNew() : null;
            _undeployed = found.Report?.Deployment is { Active: true } ? null : _undeployed ?? Stopwatch.StartNew();
            if (!isCurrent || found.Report!.Health != JobHealth.Pending || _unplaced?.Elapsed > PlacementLimit || _undeployed?.Elapsed > RecoveryLimit)
                return await FailAsync(explanation).ConfigureAwait(false);
            found = await FindAsync(found.Index).ConfigureAwait(false);
        }

        foreach (var (name, task) in _open)
            await task.SucceedAsync($"{name}: {_shown[name].Text}", _cancellation).ConfigureAwait(false);
        context.Summary.Add("Job", $"{id.Id}, version {version}");
        foreach (var status in job.TaskGroups.Select(group => _shown[group.Name]))
            context.Summary.Add(status.Name, status.Addresses.Count > 0 ? string.Join(", ", status.Addresses) : status.Text);
        return null;
    }

    private async Task ShowAsync(GroupStatus status)
    {
        var before = _shown.GetValueOrDefault(status.Name);
        _shown[status.Name] = status;
        if (status.IsHealthy && _open.Remove(status.Name, out var done))
            await done.SucceedAsync($"{status.Name}: {status.Text}", _cancellation).ConfigureAwait(false);
        else if (status.Problem is not null && status.Problem != before?.Problem)
            context.ReportingStep.Log(LogLevel.Warning, $"{status.Name}: {status.Problem}");
    }

    private async Task<string> FailAsync(ApiExplanation explanation)
    {
        foreach (var (name, task) in _open)
        {
            var status = _shown.GetValueOrDefault(name);
            var isUnplaced = explanation.Failed.Find(name) is not null;
            var state = isUnplaced || status?.Problem is not null ? CompletionState.CompletedWithError : CompletionState.CompletedWithWarning;
            await task.CompleteAsync($"{name}: {(isUnplaced ? "no node can run it" : status?.Text ?? "not started")}", state, _cancellation).ConfigureAwait(false);
        }

        // After a rollback, the explanation is mostly about the version that returns.
        var lines = _shown.Values.Where(status => status.Problem is not null).Select(status => $"{status.Name}: {status.Problem}.")
            .Concat(explanation.Text).Select(line => "\n  " + line);
        return $"Job {id.Id} did not become healthy.{string.Concat(lines)}\nTo see its output: pbm logs {ShellWord.InNamespace(id.Namespace, id.Id)}";
    }

    /// <summary>The region's reasons for the groups that are down or lack instances.</summary>
    private async Task<Dictionary<string, string>> FindFailingAsync()
    {
        var groups = await api.Jobs.ListHealthAsync(id.Id, id.Namespace, _cancellation, onlyFailing: true).ConfigureAwait(false);
        return groups
            .Where(group => group.Status == "down" || group.Healthy < group.Wanted)
            .ToDictionary(group => group.Group, group => group.Reason.TrimEnd('.'));
    }

    private async Task<ApiExplanation> ExplainAsync()
    {
        try
        {
            return await api.Jobs.ExplainAsync(id.Id, id.Namespace, _cancellation).ConfigureAwait(false);
        }
        catch (ApiException e) when (e.IsNotFound)
        {
            // Somebody has purged the job.
            return new ApiExplanation();
        }
    }

    private Task<JobFound> FindAsync(ulong after) =>
        api.AskAsync<JobFound>(new FindJob(id) { AfterIndex = after, Wait = after == 0 ? TimeSpan.Zero : Wait }, _cancellation);

    private async Task<List<Allocation>> ListAllocationsAsync()
    {
        List<Allocation> all = [];
        AllocationsListed page;
        do
        {
            page = await api.AskAsync<AllocationsListed>(new ListAllocations(id, all.LastOrDefault()?.Id), _cancellation).ConfigureAwait(false);
            all.AddRange(page.Allocations);
        }
        while (page.HasMore);
        return all;
    }
}
