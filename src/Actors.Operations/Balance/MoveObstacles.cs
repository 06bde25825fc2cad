using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Reconciliation;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Balance;

/// <summary>Why an instance must stay where it is. Each text completes "because", and null means that nothing stands in the way.</summary>
internal static class MoveObstacles
{
    public static string? OfGroup(Job job, TaskGroup group)
    {
        if (group.Volumes.Values.Any(volume => !volume.ReadOnly)) return "it has a volume";
        if (group.EphemeralDisk is { Sticky: true } or { Migrate: true }) return "it has a sticky disk";
        if (group.Tasks.Any(task => task.Resources?.Devices.Count > 0 && GpuMeta.Memory.Read(task.Meta) is null)) return "it has a device of its own";
        var mustStopFirst = !Overlap.IsAllowed(job, group);
        return mustStopFirst && (group.Count ?? 1) < 2 ? "its only instance would have to stop first" : null;
    }

    /// <param name="instances">The group's allocations that have not ended.</param>
    public static string? OfMoment(RegionState state, JobState job, TaskGroup group, List<Allocation> instances, Func<JobState, bool> isObserved, DateTimeOffset now)
    {
        if (state.LatestDeployment(job.Id) is { Active: true }) return "it is being deployed";
        if (job.RunningChange is not null) return "a change of its application is in progress";
        if (instances.Exists(instance => instance.Migrate)) return "an instance is already moving";
        if (instances.Count != (group.Count ?? 1)) return $"it has {instances.Count} of {group.Count ?? 1} instances";
        if (instances.Exists(instance => instance.Canary || IsOutdated(instance))) return "its last deployment has not succeeded";

        // Rebalancing can wait, so it takes a turn only from a budget that nothing else uses.
        var budget = DisruptionBudget.Of(state, Disruption.Move, job.Job, group, now);
        if (!instances.TrueForAll(budget.IsAvailable)) return "an instance is not healthy";
        return isObserved(job) ? "its latest release is still being watched" : null;

        bool IsOutdated(Allocation instance) =>
            instance.JobVersion != job.Job.Version && WorkingVersion.IsOutdated(state.FindJobVersion(job.Id, instance.JobVersion), job.Job, group);
    }

    public static string? OfInstance(Allocation instance, IReadOnlyCollection<AllocationId> busy)
    {
        if (instance.HoldsDatabase()) return "it has a database in its container";
        if (busy.Contains(instance.Id)) return "it is running a scheduled command";
        return instance.UsesPreviousVariables() ? "it still uses the previous value of a variable" : null;
    }
}
