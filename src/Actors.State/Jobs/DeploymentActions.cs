using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.State.Volumes;

namespace Actors.State.Jobs;

/// <summary>What users can do with a deployment that is under way.</summary>
public static class DeploymentActions
{
    /// <summary>The version that a job returns to when a user fails its deployment: the last one known to be good, as when it fails by itself; null: it stays.</summary>
    public static ulong? RevertTarget(RegionState region, Deployment deployment) => deployment.TaskGroups.Values.Any(g => g.AutoRevert)
        ? WorkingVersions(region, deployment).FirstOrDefault(version => version.Version < deployment.JobVersion)?.Version
        : null;

    /// <summary>The versions of a deployment's job that have worked and still could, the newest first.</summary>
    public static IEnumerable<Job> WorkingVersions(RegionState region, Deployment deployment) =>
        region.FindJob(deployment.JobId) is { } job ? job.Versions.Where(version => version.Stable == true && CanReturn(region, job.Job, version)) : [];

    private static bool CanReturn(RegionState region, Job current, Job earlier) =>
        UpgradeRules.WhyUnfit(region, earlier) is null && DataGuard.WhyNoReturn(region, current, earlier) is null
        && JobDecisions.WhyUnsafe(region, current, earlier) is null;

    /// <summary>The change that a user's action comes to, or why it can't be carried out.</summary>
    internal static (DeploymentChange? Change, string? Problem) Resolve(RegionState region, Deployment deployment, OperateDeployment command) => !deployment.Active
        ? (null, $"can't {Verb(command.Action)} a deployment that is {deployment.Status.ToString().ToLowerInvariant()}")
        : command.Action switch
        {
            DeploymentAction.Promote => Promote(deployment, command.Groups ?? []),
            DeploymentAction.Pause => (new DeploymentChange(deployment.Id, DeploymentStatus.Paused, DeploymentDescriptions.Paused, Evaluate: false), null),
            DeploymentAction.Resume => (new DeploymentChange(deployment.Id, DeploymentStatus.Running, DeploymentDescriptions.OfRunning(deployment.TaskGroups.Values)), null),
            DeploymentAction.Fail => (Fail(region, deployment), null),
            DeploymentAction.Unblock => deployment.Status == DeploymentStatus.Blocked
                ? (new DeploymentChange(deployment.Id, DeploymentStatus.Successful, DeploymentDescriptions.Successful, MarkStable: true, Evaluate: false), null)
                : (null, $"can't unblock a deployment that is {deployment.Status.ToString().ToLowerInvariant()}: only one that is complete and waits for other regions"),
            DeploymentAction.SetHealth when command.Health is { Count: > 0 } health => (new DeploymentChange(deployment.Id, null, "", Health: health), null),
            DeploymentAction.SetHealth => (null, "must specify at least one healthy/unhealthy allocation ID"),
            _ => (null, $"there is no action {command.Action}"),
        };

    private static (DeploymentChange? Change, string? Problem) Promote(Deployment deployment, IReadOnlyList<string> wanted)
    {
        if (wanted.FirstOrDefault(g => !deployment.TaskGroups.ContainsKey(g)) is { } unknown)
            return (null, $"deployment {deployment.Id} has no group \"{unknown}\": it has {string.Join(", ", deployment.TaskGroups.Keys)}");

        IReadOnlyList<string> groups = wanted.Count > 0 ? wanted : [.. deployment.TaskGroups.Where(g => g.Value is { DesiredCanaries: > 0, Promoted: false }).Select(g => g.Key)];
        var left = deployment.TaskGroups.Where(g => !groups.Contains(g.Key)).Select(g => g.Value);
        return groups.Count == 0
            ? (null, "no canaries to promote")
            : (new DeploymentChange(deployment.Id, null, DeploymentDescriptions.OfRunning(left), Promote: groups), null);
    }

    private static DeploymentChange Fail(RegionState region, Deployment deployment)
    {
        var revert = RevertTarget(region, deployment);
        var description = revert is { } version
            ? DeploymentDescriptions.RollingBack(DeploymentDescriptions.MarkedAsFailed, version)
            : DeploymentDescriptions.MarkedAsFailed;
        return new DeploymentChange(deployment.Id, DeploymentStatus.Failed, description, RevertTo: revert);
    }

    private static string Verb(DeploymentAction action) => action == DeploymentAction.SetHealth
        ? "set the health of allocations of"
        : action.ToString().ToLowerInvariant();
}
