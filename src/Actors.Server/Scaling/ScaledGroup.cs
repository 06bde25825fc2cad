using Actors.Contracts.Jobs;
using Actors.Ingress;
using Actors.Operations.Scaling;
using Actors.Scheduling.Explaining;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Server.Scaling;

/// <summary>A group's policy under the settings of the servers.</summary>
/// <param name="Policy">Null: it is refused.</param>
/// <param name="Obstacle">Why the count is left alone, or null.</param>
internal sealed record ScaledGroup(string Name, int Count, GroupPolicy? Policy, string? Obstacle)
{
    public static IEnumerable<ScaledGroup> In(JobState job, RegionState state, ScalingOptions options) =>
        options.Jobs == ScalingMode.Off || job.Job is { Stop: true } or { Periodic: not null } or { ParameterizedJob: not null } or { ParentId.Length: > 0 }
            ? []
            : job.Job.TaskGroups.Where(ScaledCounts.HasPolicy).Select(group => Of(job, group, state, options));

    /// <summary>Tells the ingress for which services it holds requests.</summary>
    public static List<JobClaim> AddOnDemand(IEnumerable<JobClaim> claims, RegionState state, ScalingOptions options)
    {
        var byJob = claims.ToDictionary(claim => (claim.Namespace, claim.Job));
        foreach (var job in state.Jobs.Where(job => job.Job.TaskGroups.Any(group => group.Scaling?.Min == 0)))
        {
            List<OnDemandService> services =
            [
                .. from scaled in In(job, state, options)
                   where scaled is { Obstacle: null, Policy.IsOnDemand: true }
                   from name in scaled.Policy!.Services
                   select new OnDemandService(name, scaled.HasNoRoom(job, state)),
            ];
            var key = (job.Id.Namespace, job.Id.Id);
            if (services.Count > 0) byJob[key] = (byJob.GetValueOrDefault(key) ?? new JobClaim(key.Namespace, key.Id, [])) with { OnDemand = services };
        }

        return [.. byJob.Values];
    }

    private bool HasNoRoom(JobState job, RegionState state) => Count > 0
        && state.SummaryOf(job.Id)?.Groups.GetValueOrDefault(Name) is { Starting: 0, Running: 0 }
        && BlockedPlacements.Of(state, job.Id).ContainsKey(Name);

    private static ScaledGroup Of(JobState job, TaskGroup group, RegionState state, ScalingOptions options)
    {
        var policy = PolicyReader.Read(job.Job, group, out var problem);

        // The region refuses such a policy, but may have it from an earlier release.
        if (policy is { Max: > 1 } && SingleWriters.DescribeLimit(state, job.Job, group) is not null)
            policy = policy with { Min = Math.Min(policy.Min, 1), Max = 1 };
        var obstacle = options.Jobs switch
        {
            _ when policy is null => problem,
            _ when policy.IsDryRun => "its policy has dry-run",
            ScalingMode.Advise => "server.scaling.jobs is advise",
            ScalingMode.Auto when ScaledCounts.IsInherited(job, group.Name) =>
                "its policy was registered before the region had a scaler. Change the policy, or set server.scaling.jobs = on",
            _ => null,
        };
        return new ScaledGroup(group.Name, group.Count ?? 1, policy, obstacle);
    }
}
