using Actors.Contracts.Deployments;
using Actors.Operations.Health;
using Actors.Operations.Releases;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Problems;

/// <summary>Services that are down or degraded, or cannot follow their load.</summary>
internal static class ServiceProblems
{
    /// <summary>The level of a degraded service. A failed release or deployment explains as much.</summary>
    public const int DegradedLevel = 1;

    public const int DownLevel = 3;

    /// <summary>Shorter than the 15 s that a crashed task waits by default, and short enough to report a lost node's services within a minute.</summary>
    public static readonly TimeSpan DownDelay = TimeSpan.FromSeconds(10);

    /// <summary>Long enough for one instance of several to restart.</summary>
    public static readonly TimeSpan DegradedDelay = TimeSpan.FromSeconds(25);

    /// <summary>A program that crashes often works for some seconds in between.</summary>
    public static readonly TimeSpan Settle = TimeSpan.FromSeconds(15);

    /// <summary>A service fails at once without its database. The region needs this long to notice that the database's machine or disk has failed.</summary>
    private static readonly TimeSpan SymptomDelay = TimeSpan.FromSeconds(30);

    /// <summary>Long enough for the verdict on a release and its rollback, which explain failed requests better.</summary>
    private static readonly TimeSpan VerdictDelay = TimeSpan.FromMinutes(3);

    /// <summary>Long enough for the source of a scaling check to restart.</summary>
    private static readonly TimeSpan SourceDelay = TimeSpan.FromMinutes(2);

    /// <summary>The groups that are not healthy, beginning with the one whose failure explains the others.</summary>
    public static List<Problem> Find(ProblemFacts facts, JobState job) =>
        [.. ServiceHealth.Of(facts.State, job.Job, facts.Now).Where(health => health.Status != ServiceStatus.Healthy).Select(health => Describe(facts, job, health))];

    public static IEnumerable<Problem> FindBrokenSources(ProblemFacts facts) =>
        from source in facts.ScalingProblems
        let title = $"Group {source.Group} of job {source.Job.Name()} cannot autoscale"
        select Problem.OfJob(source.Job, ProblemKind.ScalingFailed, Severity.Warning, title, source.Text) with
        {
            Details = source.Job.Command("why"),
            Alert = AlertPolicy.Lasting($"scaling {source.Job} {source.Group} {source.Subject}") with { Delay = SourceDelay, Settle = SourceDelay },
        };

    private static Problem Describe(ProblemFacts facts, JobState job, GroupHealth health)
    {
        var kind = health.Status == ServiceStatus.Down ? ProblemKind.ServiceDown : ProblemKind.ServiceDegraded;
        var title = $"Service {health.Group} of job {job.Id.Name()} is {health.StatusWord}";
        var severity = health.IsFailing ? Severity.Error : Severity.Unlisted;
        var cause = health.Causes.FirstOrDefault();
        return Problem.OfJob(job.Id, kind, severity, title, $"{health.Count}. {health.Reason}".TrimEnd()) with
        {
            Service = health,
            Summary = health.Text,
            Details = job.Id.Command("why"),
            Logs = cause?.Allocation is null ? null : new LogHint(health.Group, HasFailedRequests: cause.Kind == CauseKind.Ingress),
            Alert = IsFirstDeployment(facts.State, job) ? null : AlertOf(facts, job, health),
        };
    }

    // A service that is starting is not reported, but its outage is not over either.
    private static AlertPolicy AlertOf(ProblemFacts facts, JobState job, GroupHealth health)
    {
        var incident = $"service {job.Id} {health.Group}";
        if (!health.IsFailing) return AlertPolicy.Holding(incident) with { Settle = Settle };
        var cause = health.Causes[0].Kind;
        var level = health.Status == ServiceStatus.Down ? DownLevel : DegradedLevel;

        // A broken route is found later than the checks that it fails, and nothing else reports it.
        if (cause == CauseKind.Network) level++;
        return new AlertPolicy($"{incident} {health.Status} {cause}", incident) { Delay = DelayOf(facts, job, health), Settle = Settle, Level = level };
    }

    private static TimeSpan DelayOf(ProblemFacts facts, JobState job, GroupHealth health)
    {
        var cause = health.Causes[0].Kind;
        var isDown = health.Status == ServiceStatus.Down;
        var isWatched = facts.Releases.GetValueOrDefault(job.Id)?.Current?.Verdict is ReleaseVerdict.Pending or ReleaseVerdict.RolledBack;
        if (isWatched && !isDown && cause == CauseKind.Ingress) return VerdictDelay;

        // A switchover takes seconds, unless one of its machines has just failed.
        if (health.Causes[0].IsSwitchover) return SymptomDelay;

        // A crash loop changes its status so often that it would never last long enough.
        var mayNeedData = job.Job.TaskGroups.Any(group => group.Name != health.Group && group.Volumes.Count > 0);
        if (mayNeedData && cause is CauseKind.Check or CauseKind.Ingress) return SymptomDelay;
        return isDown ? DownDelay : DegradedDelay;
    }

    // What never worked is reported as a failed deployment.
    private static bool IsFirstDeployment(RegionState state, JobState job) =>
        state.LatestDeployment(job.Id) is { Status: not DeploymentStatus.Successful } && !job.Versions.Any(version => version.Stable == true)
        && !state.AllocationsOfJob(job.Id).Any(allocation => allocation.Health is { Healthy: true });
}
