using Actors.Connection.Answers;

namespace Actors.Deploy.Verifying;

/// <summary>Decides when a deployment without an earlier version cannot succeed any more. The region would go on trying for minutes.</summary>
public sealed class FirstStart
{
    /// <summary>A task that is always restarted never fails its instance. Others do after as many restarts.</summary>
    private const int MostRestarts = 2;

    private long _excusedFailures;

    /// <param name="allocations">Those of the deployment, each time they are read.</param>
    public bool IsHopeless(IReadOnlyList<ApiAllocation> allocations)
    {
        var failing = allocations.Where(allocation => allocation.DeploymentStatus?.Healthy != true && CountFailures(allocation) > 0).ToList();
        var failures = failing.Sum(CountFailures);
        var healthy = allocations.Where(allocation => allocation.DeploymentStatus?.Healthy == true).Select(allocation => allocation.Name).ToHashSet();
        var open = failing.FindAll(allocation => !healthy.Contains(allocation.Name));

        // A program may crash only because its database is still starting.
        var decided = healthy.Union(failing.Select(allocation => allocation.Name));
        if (allocations.ExceptBy(decided, allocation => allocation.Name).Any())
            _excusedFailures = failures;
        return failures > _excusedFailures && open.Exists(allocation => HasFailed(allocation) || CountFailures(allocation) > MostRestarts);
    }

    private static bool HasFailed(ApiAllocation allocation) => allocation.ClientStatus == "failed" || allocation.DeploymentStatus?.Healthy == false;

    private static long CountFailures(ApiAllocation allocation) => allocation.TaskStates.Sum(task => task.Value.Restarts) + (HasFailed(allocation) ? 1 : 0);
}
