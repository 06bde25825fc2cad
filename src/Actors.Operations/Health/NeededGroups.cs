using Actors.Contracts;
using Actors.Contracts.Images;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.State;
using Actors.State.Jobs;

namespace Actors.Operations.Health;

/// <summary>Finds the groups with a count of 0 that the rest of their job cannot work without.</summary>
public static class NeededGroups
{
    /// <summary>The groups that run, or start on demand, and name this one in their start order.</summary>
    public static IReadOnlyList<string> DependentsOf(Job job, TaskGroup group) =>
    [
        .. job.TaskGroups.Where(IsActive)
            .Where(other => GroupOrder.NamesOf(job, other).Any(name => GroupOrder.FindGroup(job, name)?.Name == group.Name))
            .Select(other => other.Name),
    ];

    internal static IEnumerable<GroupHealth> FindStopped(RegionState state, Job job) =>
        job.TaskGroups.Where(group => !IsActive(group) && IsNeeded(state, job, group)).Select(group => Describe(job, group));

    private static bool IsActive(TaskGroup group) => group.Count != 0 || ScaledCounts.MaySleep(group);

    // Many compose files name no order. But a database whose count is 0 in the file is kept only for its data.
    private static bool IsNeeded(RegionState state, Job job, TaskGroup group)
    {
        if (job.Type != JobTypes.Service) return false;
        if (DependentsOf(job, group).Count > 0) return true;
        var scalings = state.FindJob(new JobId(job.Namespace, job.Id))?.Scalings;
        var wasScaled = scalings?.LastOrDefault(scaling => scaling.Group == group.Name)?.Count == 0;
        var isDatabase = VolumeWriters.WritesOf(group).Any(write => write.Writer == ImageKind.Database);
        return wasScaled && isDatabase && AppJobs.IsGenerated(job) && job.TaskGroups.Any(IsActive);
    }

    private static GroupHealth Describe(Job job, TaskGroup group)
    {
        var command = $"pbm job scale {ShellWord.InNamespace(job.Namespace, job.Id)} {ShellWord.Quote(group.Name)} 1";
        var cause = new HealthCause(CauseKind.Task, $"Its count is 0, but other services need it. Start it ({command})")
        {
            Origin = new CauseOrigin($"Group {group.Name} has a count of 0", Node: null),
        };
        return new GroupHealth(group.Name, ServiceStatus.Down, Wanted: 0, [], [cause]);
    }
}
