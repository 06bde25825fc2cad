namespace Actors.Commands.Jobs;

/// <summary>
/// A job's status for people. That of the API says only whether something of the job is left: a job whose allocations all fail is <c>running</c>,
/// a finished one <c>dead</c>. The API's word comes first unless it is misleading, because scripts look for it.
/// </summary>
internal static class JobStatusText
{
    public const string Failed = "dead (failed)";

    /// <param name="job">A job, or its entry in the list of jobs.</param>
    /// <param name="summary">The allocations of the job by group and status, or undefined.</param>
    /// <param name="isFailing">The region calls one of its groups degraded or down.</param>
    public static string Of(ApiJob job, ApiJobSummary summary, bool isFailing = true)
    {
        var status = job.Status;
        if (job.Stop)
            return status + " (stopped)";
        if (status == "running" && job.Periodic is not null)
            return "running (scheduled)";
        if (status == "running" && job.ParameterizedJob is not null && !job.Dispatched)
            return "running (ready)";

        var groups = summary.Summary.Select(group => group.Value).ToList();
        var hasFailedGroup = job.HasFailedStep || groups.Any(group => HasFailed(group) && group.Complete == 0);
        if (status == "dead" && hasFailedGroup)
            return Failed;
        if (status == "dead")
            return groups.Any(group => group.Complete > 0) ? "dead (complete)" : status;
        var isQueued = job.Type == "batch" && groups.Any(group => group.Queued > 0);
        if (isQueued || groups.Count == 0 || groups.Any(group => group.Running > 0))
            return status;

        // The summary also counts failures from which a service has recovered before it scaled to zero.
        var hasRecovered = !isFailing && job.Type == "service" && groups.Any(group => group.Complete > 0);
        return groups.Any(HasFailed) && !hasRecovered ? "failing" : groups.Any(group => group.Starting > 0) ? "starting" : status;
    }

    private static bool HasFailed(ApiGroupSummary group) => group.Failed + group.Lost > 0;
}
