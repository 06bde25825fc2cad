using Actors.Api.Explaining;
using Actors.Contracts.Jobs;
using Actors.Operations.Health;
using Actors.Operations.Previews;
using Actors.Scheduling.BatchQueues;
using Actors.Scheduling.Explaining;
using Actors.Scheduling.Workflows;
using Actors.State;
using Actors.State.Jobs;
using Actors.Web.Charts;
using Actors.Web.Deployments;
using Actors.Web.Parts;
using Actors.Web.Services;
using Actors.Web.Why;

namespace Actors.Web.Jobs;

/// <summary>The current state of a job: problems with their reasons, the deployment, and the groups.</summary>
/// <param name="Whys">Groups that cannot be placed.</param>
/// <param name="Deployment">The active or failed deployment of the current version, or null.</param>
/// <param name="CanScale">Whether counts can be changed. They cannot during a deployment.</param>
/// <param name="Launches">The children of a periodic or parameterized job; null for other jobs.</param>
public sealed record JobModel(JobHeadModel Head, IReadOnlyList<WhyModel> Whys, DeploymentModel? Deployment, bool CanScale, IReadOnlyList<GroupRow> Groups, IReadOnlyList<ServiceRow> Services, Launches? Launches, DateTimeOffset Now)
{
    public bool AsksBeforeScaling { get; private init; }

    /// <summary>The place of a waiting batch job in the queue, or null.</summary>
    public string? Queue { get; private init; }

    /// <summary>The steps of a workflow. They take the place of <see cref="Groups"/>.</summary>
    public IReadOnlyList<StepRow> Steps { get; private init; } = [];

    public IReadOnlyList<ScheduleRow> Schedules { get; init; } = [];

    /// <summary>To which time the volumes of each group can be restored.</summary>
    public ILookup<string, string>? Backups { get; init; }

    public IReadOnlyList<PreviewSummary> Previews { get; init; } = [];

    public ChartsModel? Charts { get; init; }

    /// <summary>Why the groups with a scaling policy have their counts.</summary>
    public IReadOnlyList<string> Scaling { get; init; } = [];

    /// <summary>Advice on the sizes of tasks, and the machines that the job waits for.</summary>
    public IReadOnlyList<string> Sizing { get; init; } = [];

    /// <param name="withTags">Tags for Traefik and Fabio give services public addresses.</param>
    public static JobModel Of(RegionState state, JobState job, bool withTags, DateTimeOffset now)
    {
        var health = ServiceHealth.Of(state, job.Job, now);
        var deployment = state.LatestDeployment(job.Id) is { } latest && latest.JobVersion == job.Job.Version && job.Job.Stop != true ? latest : null;
        var rollsOut = deployment is { Active: true };
        var queued = QueueStatus.Of(state, job.Id, now);
        var blocked = (queued?.Blocked ?? BlockedPlacements.Of(state, job.Id)).Where(group => !group.Value.IsAtRunLimit());
        return new JobModel(
            JobHeadModel.Of(state, job, "", now),
            [.. blocked.OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => WhyModel.Of(g.Key, Placements.Failed(g.Value)))],
            deployment is null or { Status: Contracts.Deployments.DeploymentStatus.Successful } ? null : DeploymentModel.Of(state, deployment, now, withRoom: false),
            deployment is not { Active: true },
            [.. job.Job.ServicesFirst().Select(group => GroupRow.Of(state, job, group, health.FirstOrDefault(own => own.Group == group.Name), rollsOut))],
            AppJobs.IsGenerated(job.Job) ? [] : ServiceRow.Of(state, job.Id, withTags),
            JobDecisions.IsEvaluated(job.Job) ? null : Launches.Of(state, job, now),
            now)
        {
            AsksBeforeScaling = JobQuestions.ScalingRollsOut(state, job),
            Queue = queued is null ? null : DescribeQueue(queued),
            Steps = StepRow.Of(Workflow.StepsOf(state, job.Id), now),
        };
    }

    private static string DescribeQueue(QueueStatus queued) =>
        queued.IsAtRunLimit ? $"{Shortfalls.Describe(queued.Blocked.Values.First())}. {queued.Text}" : queued.Text;
}

/// <summary>The children of a periodic or parameterized job.</summary>
/// <param name="How">When the next child starts.</param>
public sealed record Launches(string How, bool IsPeriodic, IReadOnlyList<JobRow> Latest)
{
    private const int Shown = 20;

    internal static Launches Of(RegionState state, JobState job, DateTimeOffset now)
    {
        var how = !job.Job.IsScheduled() ? "Each dispatch creates a job."
            : Contracts.Periodic.PeriodicSchedule.Of(job.Job.Periodic!)?.Next(job.LaunchedUntil) is { } next ? $"Next run: {Format.Moment(next)}, in {Format.Duration(next - now)}."
            : "Its schedule has ended or is disabled.";
        if (job.Job.Stop == true) how = "It is stopped, so it launches nothing.";
        var children = state.ChildrenOf(job.Id).Take(Shown);
        return new Launches(how, job.Job.IsScheduled(), [.. children.Select(c => JobRow.Of(state, c))]);
    }
}
