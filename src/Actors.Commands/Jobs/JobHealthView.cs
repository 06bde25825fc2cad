using Actors.Commands.Http;

namespace Actors.Commands.Jobs;

/// <summary>The region's verdict on whether the groups of services work.</summary>
internal sealed class JobHealthView(IReadOnlyList<ApiGroupHealth> groups)
{
    private readonly ILookup<(string Namespace, string Id), ApiGroupHealth> _failing =
        groups.Where(group => group.IsFailing).ToLookup(group => (group.Namespace, group.JobId));

    public IReadOnlyList<ApiGroupHealth> Groups => groups;

    /// <summary>Reads the groups of one job.</summary>
    public static async Task<JobHealthView> OfJobAsync(ApiClient api, string id, string jobNamespace, CancellationToken cancellation) =>
        new(await api.Jobs.ListHealthAsync(id, jobNamespace, cancellation).ConfigureAwait(false));

    /// <summary>Reads the groups of all jobs that are degraded or down.</summary>
    public static async Task<JobHealthView> OfFailingAsync(ApiClient api, string? jobNamespace, CancellationToken cancellation) =>
        new(await api.Jobs.ListHealthAsync(null, jobNamespace, cancellation, onlyFailing: true).ConfigureAwait(false));

    /// <summary>A job's status, such as <c>running (db is down)</c>.</summary>
    /// <param name="job">A job, or its entry in the list of jobs.</param>
    public string StatusOf(ApiJob job, ApiJobSummary summary)
    {
        var remarks = _failing[(job.Namespace, job.Id)].Select(group => $"{group.Group} is {group.Status}").ToList();
        var status = JobStatusText.Of(job, summary, isFailing: remarks.Count > 0);
        return status is "running" or "starting" && remarks.Count > 0 ? $"{status} ({string.Join(", ", remarks)})" : status;
    }

    /// <summary>One line for each group that is degraded or down.</summary>
    public IEnumerable<string> Lines(bool withJob) => _failing.SelectMany(job => job).Select(group => (withJob ? $"{group.JobId}: " : "") + group.Text);
}
