using Actors.Contracts.Allocations;
using Actors.Contracts.Deployments;
using Actors.Contracts.Jobs;
using Actors.Operations.Health;
using Actors.State;
using Actors.State.Jobs;
using Actors.State.Variables;

namespace Actors.Operations.Secrets;

/// <summary>Decides which values have failed by themselves.</summary>
public static class SecretVerdicts
{
    /// <summary>The pause after a failure for which a node or a database may be to blame.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(5);

    /// <summary>Records the deployments that have failed since the last call, and forgets the failures that no longer count.</summary>
    internal static SecretLedger Review(SecretLedger ledger, RegionState state, JobState job, DateTimeOffset now)
    {
        var unjudged = state.DeploymentsOfJob(job.Id)
            .Where(deployment => deployment.Status == DeploymentStatus.Failed && deployment.CreateIndex > ledger.JudgedIndex)
            .ToList();
        var failures = ledger.Failures.Concat(unjudged.Select(deployment => Judge(ledger, state, job, deployment)).OfType<SecretFailure>());
        return ledger with
        {
            Failures = [.. failures.Where(failure => !(failure.RetryAt <= now) && failure.Secrets.All(failed => IsStillStored(ledger, failed)))],
            JudgedIndex = unjudged.Select(deployment => deployment.CreateIndex).Append(ledger.JudgedIndex).Max(),
        };
    }

    // A new database password gives all revisions the same value.
    private static bool IsStillStored(SecretLedger ledger, FailedSecret failed) => ledger.Find(failed.Name) is { } secret
        && secret.Stored == failed.Revision
        && secret.Find(failed.Fallback) is { } fallback
        && fallback.Value != secret.Find(failed.Revision)?.Value;

    private static SecretFailure? Judge(SecretLedger ledger, RegionState state, JobState job, Deployment deployment)
    {
        if (job.FindVersion(deployment.JobVersion) is not { Stable: not true } version) return null;
        if (SecretRevisions.FindBaseline(job, version) is not { } baseline) return null;

        var changed = SecretRevisions.FindChanged(baseline, version).ToList();
        var untested = changed.FindAll(name => ledger.Find(name)?.Find(version.RevisionOf(name))?.HasWorked != true);
        var blamed = (untested.Count > 0 ? untested : changed).Select(name => new FailedSecret(name, version.RevisionOf(name), baseline.RevisionOf(name)));
        var failure = new SecretFailure(version.Version, [.. blamed], deployment.StatusDetails ?? "");
        return HasEvidence(state, version, baseline, deployment) ? failure : failure with { RetryAt = deployment.ModifyTime + RetryDelay };
    }

    private static bool HasEvidence(RegionState state, Job version, Job baseline, Deployment deployment)
    {
        if (deployment.StatusDescription.StartsWith(DeploymentDescriptions.MarkedAsFailed, StringComparison.Ordinal)) return true;

        var instances = state.AllocationsOfJob(deployment.JobId).ToList();
        var hasFailedOnGoodNode = instances.Exists(instance => instance.DeploymentId == deployment.Id && HasFailed(instance) && Works(instance));
        var programs = JobSchema.ProgramGroupsOf(version).ToList();
        var databases = version.TaskGroups.Where(group => group.Count != 0 && !programs.Contains(group.Name));
        var unchanged = databases.Where(group => !SecretRevisions.FindChanged(baseline, version, group).Any());
        return hasFailedOnGoodNode && unchanged.All(group => instances.Exists(instance => instance.TaskGroup == group.Name && instance.Serves()));

        bool Works(Allocation instance) => state.FindNode(instance.NodeId) is { } node && MachineFaults.Find(node) is null;
    }

    internal static bool HasFailed(Allocation instance) => instance.Health is { Healthy: false }
        || instance.ClientStatus == AllocationClientStatus.Failed
        || (instance.Health is null && instance.TaskStates.Values.Any(task => task.Restarts > 0));
}
