using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Ingress;
using Actors.Scheduling.Deployments;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Scaling;

/// <summary>A group must have an instance, although it may get no request.</summary>
/// <param name="Reason">Completes "because".</param>
public sealed record GroupNeed(JobId Job, string Group, string Reason);

/// <summary>Finds what the region itself needs of groups that scale to zero.</summary>
public static class SleepRules
{
    public static IEnumerable<GroupNeed> NeedsOf(RegionState state) =>
        OfStartOrder(state).Concat(state.Operator.HostVolumes.Values.SelectMany(volume => OfDump(state, volume)));

    /// <summary>The groups in which a backup that is under way has to run its dump.</summary>
    public static IEnumerable<GroupNeed> OfDump(RegionState state, HostVolume volume) =>
        volume is not { Backup.Dump.Count: > 0, Data.Operation: { Kind: VolumeOperationKind.Backup, ChangeId: null } }
            ? []
            : from sleeper in SleepersIn(state, volume.Namespace)
              where sleeper.Group.VolumesWrittenBy(0).Contains(volume.Name)
              select new GroupNeed(sleeper.Job.Id, sleeper.Group.Name, $"the backup of volume {volume.Name} runs its dump there");

    /// <summary>Whether an instance of the group serves.</summary>
    public static bool IsMet(RegionState state, GroupNeed need) =>
        state.AllocationsOfJob(need.Job).Any(allocation => allocation.TaskGroup == need.Group && allocation.Serves());

    private static IEnumerable<GroupNeed> OfStartOrder(RegionState state) =>
        from deployment in state.Deployments
        from service in DeploymentRules.AwaitedServices(state, deployment)
        from sleeper in SleepersIn(state, deployment.JobId.Namespace)
        where NamesOf(sleeper.Job.Job, sleeper.Group).Contains(service)
        select new GroupNeed(sleeper.Job.Id, sleeper.Group.Name, $"job {deployment.JobId.Id} starts after it");

    private static IEnumerable<(JobState Job, TaskGroup Group)> SleepersIn(RegionState state, string jobNamespace) =>
        state.JobsOfNamespace(jobNamespace, "").Where(job => job.Job.Stop != true)
            .SelectMany(job => job.Job.TaskGroups.Where(ScaledCounts.MaySleep), (job, group) => (job, group));

    private static IEnumerable<string> NamesOf(Job job, TaskGroup group) =>
        JobNames.ServicesOf(job).Where(offer => offer.Group.Name == group.Name).Select(offer => JobNames.Resolve(offer.Service.Name, job, offer));
}
