using Actors.Contracts.Deployments;
using Actors.Contracts.Evaluations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Explaining;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Scheduling.Deployments;

/// <summary>What a deployment needs next: to be called when something of it changed, and at its next deadline. A pure function.</summary>
public static class DeploymentRules
{
    private static readonly TimeSpan LongestExtension = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan RoomInterval = TimeSpan.FromSeconds(2);

    /// <summary>What is due now, and when to ask again even if nothing changes: each may be null.</summary>
    public static (DeploymentChange? Change, DateTimeOffset? Deadline) Next(RegionState state, Deployment deployment, DateTimeOffset now)
    {
        if (!deployment.Active) return default;
        var job = state.FindJob(deployment.JobId)?.Job;
        if (job is null or { Stop: true }) return (Cancelled(deployment, DeploymentDescriptions.JobStopped), null);
        if (job.Version != deployment.JobVersion)
        {
            // The next evaluation has it go on with the new counts.
            var goesOn = state.FindJobVersion(deployment.JobId, deployment.JobVersion) is { } before && JobDecisions.DiffersInCountsOnly(before, job);
            return goesOn ? default : (Cancelled(deployment, DeploymentDescriptions.NewerVersion), null);
        }

        if (deployment.Status != DeploymentStatus.Running) return default;

        var progress = Progress.Of(state, deployment);
        var deadline = progress.NextDeadline(deployment, now);

        // Nothing about the deployment changes when the scheduler finds no room.
        var mayLackRoom = FindUnplacedCanaries(state, deployment).Any() && !(deadline < now + RoomInterval);
        return (Change(state, job, deployment, progress, now), mayLackRoom ? now + RoomInterval : deadline);
    }

    /// <summary>Gives the overdue groups of a deployment more time, because the servers were away. Null if none is overdue.</summary>
    public static DeploymentChange? ExtendAfterOutage(Deployment deployment, DateTimeOffset now)
    {
        var overdue = deployment.TaskGroups.Where(group => group.Value.RequireProgressBy <= now);
        var extended = overdue.ToDictionary(group => group.Key, group => now + ExtensionOf(group.Value), StringComparer.Ordinal);
        return extended.Count == 0 ? null : new DeploymentChange(deployment.Id, null, "", RequireProgressBy: extended, Evaluate: false);

        static TimeSpan ExtensionOf(DeploymentGroup group) => group.ProgressDeadline < LongestExtension ? group.ProgressDeadline : LongestExtension;
    }

    /// <summary>What a deployment waits for, by group; nothing when it is over.</summary>
    public static IReadOnlyList<DeploymentWait> WaitsFor(RegionState state, Deployment deployment)
    {
        if (!deployment.Active) return [];
        if (deployment.Status == DeploymentStatus.Paused) return [DeploymentWait.Paused];
        if (deployment.Status is DeploymentStatus.Pending or DeploymentStatus.Blocked) return [DeploymentWait.OfRegions(deployment.StatusDetails ?? "it waits for other regions")];
        var unplaced = BlockedPlacements.Of(state, deployment.JobId).Where(g => deployment.TaskGroups.ContainsKey(g.Key));
        var gate = OrderGate.Of(state, deployment);
        var ordered = gate is null ? [] : gate.Unstarted.Where(group => gate.WaitsFor(group).Any()).Select(group => DeploymentWait.OfOrder(group.Name, gate.WaitsFor(group))).ToList();
        var started = Progress.Of(state, deployment).WaitsFor(deployment).Where(wait => !ordered.Exists(other => other.Group == wait.Group));
        return [.. started, .. ordered, .. unplaced.OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => DeploymentWait.OfRoom(g.Key, g.Value))];
    }

    /// <summary>Whether a group of a deployment has yet to start after others. Then a change of any service or allocation may let it go on.</summary>
    public static bool HasUnstartedGroups(RegionState state, Deployment deployment) => deployment.Active && OrderGate.Of(state, deployment)?.Unstarted.Any() == true;

    /// <summary>The services of other jobs after which groups of a deployment have yet to start.</summary>
    public static IEnumerable<string> AwaitedServices(RegionState state, Deployment deployment) =>
        deployment.Active ? OrderGate.Of(state, deployment)?.AwaitedServices ?? [] : [];

    private static DeploymentChange? Change(RegionState state, Job job, Deployment deployment, Progress progress, DateTimeOffset now)
    {
        if (progress.Failure(deployment, now) is { } failure) return Failed(state, job, deployment, failure);
        if (progress.Complete(deployment))
        {
            var mustStop = progress.OlderRun || progress.RemovedRun || progress.HasSurplus(deployment);
            if (deployment.IsMultiregion) return new DeploymentChange(deployment.Id, DeploymentStatus.Blocked, DeploymentDescriptions.Blocked, Evaluate: mustStop);
            return new DeploymentChange(deployment.Id, DeploymentStatus.Successful, DeploymentDescriptions.Successful, MarkStable: true, Evaluate: mustStop);
        }

        if (progress.Promotable(deployment) is { Count: > 0 } groups)
        {
            return new DeploymentChange(deployment.Id, null, DeploymentDescriptions.Running, Promote: groups);
        }

        // A new secret must arrive even if no node has room for a second instance. The instances are then replaced one by one.
        var unplaced = FindUnplacedCanaries(state, deployment).Where(group => BlockedPlacements.Of(state, deployment.JobId).ContainsKey(group)).ToList();
        if (unplaced.Count > 0) return new DeploymentChange(deployment.Id, null, DeploymentDescriptions.Running, Promote: unplaced);

        if (Progress.CorrectedDeadlines(deployment, now) is { Count: > 0 } corrected) return new DeploymentChange(deployment.Id, null, "", RequireProgressBy: corrected, Evaluate: false);
        return NeedsTurn(state, deployment, progress, now) ? new DeploymentChange(deployment.Id, null, "") : null;
    }

    /// <summary>The groups that only get new secrets, and whose canaries are healthy but not all placed.</summary>
    private static IEnumerable<string> FindUnplacedCanaries(RegionState state, Deployment deployment)
    {
        foreach (var (name, wanted) in deployment.TaskGroups)
        {
            if (wanted.Promoted || !wanted.AutoPromote || wanted.PlacedCanaries.Count >= wanted.DesiredCanaries) continue;
            var areHealthy = wanted.PlacedCanaries.All(id => state.FindAllocation(id) is { Terminal: false, Health.Healthy: true });
            if (areHealthy && SecretRevisions.AreOnlyChange(state, state.FindJob(deployment.JobId)!, name)) yield return name;
        }
    }

    private static DeploymentChange Cancelled(Deployment deployment, string why) => new(deployment.Id, DeploymentStatus.Cancelled, why, Evaluate: false);

    private static DeploymentChange Failed(RegionState state, Job job, Deployment deployment, DeploymentFailure failure)
    {
        var (why, details) = failure;
        if (!deployment.TaskGroups.Values.Any(g => g.AutoRevert)) return Change(why);

        var stable = DeploymentActions.WorkingVersions(state, deployment).FirstOrDefault(version => version.Version != job.Version);
        if (stable is null) return Change(DeploymentDescriptions.NoRollbackTarget(why));

        // Going back to what is the same would begin the same rollout again, and again.
        return JobDecisions.DiffersInCountsOnly(stable, job)
            ? Change(DeploymentDescriptions.RollbackIsNoChange(why, stable.Version))
            : Change(DeploymentDescriptions.RollingBack(why, stable.Version)) with { RevertTo = stable.Version };

        DeploymentChange Change(string description) => new(deployment.Id, DeploymentStatus.Failed, description, Details: details);
    }

    // Something became healthy (or a promotion came) that no evaluation has seen, and there is more to roll out.
    private static bool NeedsTurn(RegionState state, Deployment deployment, Progress progress, DateTimeOffset now)
    {
        var changed = Math.Max(progress.HasMore(deployment) ? progress.LatestHealthIndex : 0, OrderGate.Of(state, deployment)?.OpenedIndex ?? 0);
        if (changed == 0) return false;
        // What was evaluated during the pause between two sets could not go on.
        var paused = progress.PausedUntil;
        if (paused > now) return false;
        ulong seen = 0;
        foreach (var evaluation in state.EvaluationsOfJob(deployment.JobId))
        {
            if (evaluation.Status == EvaluationStatus.Pending && evaluation.WaitUntil is null) return false;
            if (evaluation.ModifyTime < paused) continue;
            if (evaluation.Status == EvaluationStatus.Complete) seen = Math.Max(seen, evaluation.SnapshotIndex);
            else if (evaluation.Status == EvaluationStatus.Blocked) seen = Math.Max(seen, evaluation.SnapshotIndex);
        }

        return changed > seen;
    }
}
