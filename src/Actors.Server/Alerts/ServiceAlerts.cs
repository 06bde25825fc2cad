using Actors.Contracts;
using Actors.Contracts.Deployments;
using Actors.Contracts.Text;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Alerts;

/// <summary>A job with the groups that are not healthy, the first cause first.</summary>
internal sealed record UnhealthyJob(JobId Id, IReadOnlyList<GroupHealth> Groups, IReadOnlyList<Finding> Findings)
{
    public CauseOrigin? Origin => Groups[0].IsFailing ? Groups[0].Causes[0].Origin : null;
}

/// <summary>Services that are down or degraded.</summary>
internal static class ServiceAlerts
{
    /// <summary>Shorter than the 15 s that a crashed task waits by default, and short enough to report a lost node's services within a minute.</summary>
    public static readonly TimeSpan DownDelay = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for one instance of several to restart.</summary>
    public static readonly TimeSpan DegradedDelay = TimeSpan.FromSeconds(25);

    /// <summary>A program that crashes often works for some seconds in between.</summary>
    public static readonly TimeSpan Settle = TimeSpan.FromSeconds(15);

    /// <summary>A service fails at once without its database. The region needs this long to notice that the database's machine or disk has failed.</summary>
    private static readonly TimeSpan SymptomDelay = TimeSpan.FromSeconds(30);

    public static IEnumerable<UnhealthyJob> Find(AlertFacts facts) =>
        from job in facts.State.Jobs
        where !IsFirstDeployment(facts.State, job)
        let groups = ServiceHealth.Of(facts.State, job.Job, facts.Now).Where(health => health.Status != ServiceStatus.Healthy).ToList()
        where groups.Count > 0
        select new UnhealthyJob(job.Id, groups, groups.ConvertAll(health => ToFinding(job, health)));

    public static string IncidentOf(JobId job, string group) => $"service {job} {group}";

    public static string DetailsOf(JobId job) => $"Details: pbm why {ShellWord.InNamespace(job.Namespace, job.Id)}";

    // A new cause is news. A service that is starting is not reported, but its outage is not over either.
    private static Finding ToFinding(JobState job, GroupHealth health)
    {
        var incident = IncidentOf(job.Id, health.Group);
        return new Finding($"{incident} {health.Status} {(health.IsFailing ? health.Causes[0].Kind : null)}", () => Describe(job.Id, health))
        {
            Incident = incident,
            IsService = true,
            Settle = Settle,
            Delay = DelayOf(job, health),
        };
    }

    private static TimeSpan DelayOf(JobState job, GroupHealth health)
    {
        if (!health.IsFailing) return TimeSpan.MaxValue;

        // A crash loop changes its status so often that it would never last long enough.
        var mayNeedData = job.Job.TaskGroups.Any(group => group.Name != health.Group && group.Volumes.Count > 0);
        if (mayNeedData && health.Causes[0].Kind is CauseKind.Check or CauseKind.Ingress) return SymptomDelay;
        return health.Status == ServiceStatus.Down ? DownDelay : DegradedDelay;
    }

    // What never worked is reported as a failed deployment.
    private static bool IsFirstDeployment(RegionState state, JobState job) =>
        state.LatestDeployment(job.Id) is { Status: not DeploymentStatus.Successful } && !job.Versions.Any(version => version.Stable == true)
        && !state.AllocationsOfJob(job.Id).Any(allocation => allocation.Health is { Healthy: true });

    private static Alert Describe(JobId job, GroupHealth health) => new(
        health.Status == ServiceStatus.Down ? AlertKind.ServiceDown : AlertKind.ServiceDegraded,
        job.Id,
        job.Namespace,
        $"Service {health.Group} of job {job.Id}{AlertRules.In(job.Namespace)} is {health.StatusWord}",
        $"{health.Count}. {health.Reason}\n{DetailsOf(job)}");
}
