using System.Net;
using Actors.Cli.Http;

namespace Actors.Cli.Commands.Jobs;

/// <summary>The region's verdict on whether the groups of services work.</summary>
internal sealed class JobHealthView(IReadOnlyList<ApiGroupHealth> groups)
{
    private readonly ILookup<(string Namespace, string Id), ApiGroupHealth> _failing =
        groups.Where(group => group.Status is "degraded" or "down").ToLookup(group => (group.Namespace, group.JobId));

    public IReadOnlyList<ApiGroupHealth> Groups => groups;

    /// <summary>Reads the groups of one job.</summary>
    public static Task<JobHealthView> OfJobAsync(ApiClient api, string id, string ns, CancellationToken cancellation) =>
        ReadAsync(api, cancellation, ("job", id), ("namespace", ns));

    /// <summary>Reads the groups of all jobs that are degraded or down.</summary>
    /// <param name="region">Null: that of the command.</param>
    public static Task<JobHealthView> OfFailingAsync(ApiClient api, string? region, CancellationToken cancellation) =>
        region is null ? ReadAsync(api, cancellation, ("failing", "true")) : ReadAsync(api, cancellation, ("failing", "true"), ("region", region));

    /// <summary>A job's status, such as <c>running (db is down)</c>.</summary>
    /// <param name="job">A job, or its entry in the list of jobs.</param>
    public string StatusOf(ApiJob job, ApiJobSummary summary)
    {
        var status = JobStatusText.Of(job, summary);
        var remarks = _failing[(job.Namespace, job.Id)].Select(group => $"{group.Group} is {group.Status}").ToList();
        return status is "running" or "starting" && remarks.Count > 0 ? $"{status} ({string.Join(", ", remarks)})" : status;
    }

    /// <summary>One line for each group that is degraded or down.</summary>
    public IEnumerable<string> Lines(bool withJob) => _failing.SelectMany(job => job).Select(group => (withJob ? $"{group.JobId}: " : "") + group.Text);

    private static async Task<JobHealthView> ReadAsync(ApiClient api, CancellationToken cancellation, params (string, string?)[] query)
    {
        try
        {
            return new JobHealthView([.. (await api.GetAsync("/v1/jobs/health", cancellation, query).ConfigureAwait(false)).AsList<ApiGroupHealth>()]);
        }
        catch (ApiException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // Nomad and earlier releases have no verdict, and a token may list jobs without reading them.
            return new JobHealthView([]);
        }
    }
}
