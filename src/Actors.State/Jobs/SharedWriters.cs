using Actors.Contracts.Jobs;
using Actors.Contracts.Text;

namespace Actors.State.Jobs;

/// <summary>Keeps a job from writing to a volume of which another job is the single writer, in any namespace.</summary>
public static class SharedWriters
{
    /// <summary>The names of the host volumes that a job writes to, and that another job needs for itself.</summary>
    public static IEnumerable<string> FindContested(Job writer, Job owner) => WrittenBy(writer).Intersect(ExclusiveTo(owner));

    /// <summary>Why a job must not begin to write to one of its volumes, or null. What it writes to already stays with it.</summary>
    internal static string? WhyUnfit(RegionState region, Job? current, Job next)
    {
        var conflicts =
            from name in WrittenBy(next).Except(current is null ? [] : WrittenBy(current))
            let place = FindOnlyPlace(region, next.Namespace, name)
            where place is not null
            from other in region.Jobs
            where other.Id != new JobId(next.Namespace, next.Id) && other.Job.Status != JobStatuses.Dead
            where ExclusiveTo(other.Job).Any(own => FindOnlyPlace(region, other.Id.Namespace, own) == place)
            select Describe(name, next, other.Id);
        return conflicts.FirstOrDefault();
    }

    // Whoever registers the job may not know the jobs of other namespaces.
    private static string Describe(string volume, Job next, JobId owner)
    {
        var who = owner.Namespace == next.Namespace ? $"Job {ShellWord.Quote(owner.Id)}" : "A job of another namespace";
        return $"{who} is the single writer of volume {volume}, and a second one would damage its data. Nothing was changed. "
            + "Use another volume, mount this one read-only, or stop that job first.";
    }

    // A periodic or parameterized job stands for its runs.
    private static IEnumerable<TaskGroup> ActiveGroupsOf(Job job) =>
        job is { Stop: not true, ParentId.Length: 0 } ? job.TaskGroups.Where(group => group.Volumes.Count > 0 && MayRun(group)) : [];

    private static bool MayRun(TaskGroup group) => group.Count != 0 || group.Scaling is not null;

    private static IEnumerable<string> WrittenBy(Job job) => ActiveGroupsOf(job).SelectMany(VolumeWriters.WritesOf).Select(write => write.Request.Source);

    private static IEnumerable<string> ExclusiveTo(Job job) => ActiveGroupsOf(job).SelectMany(VolumeWriters.ExclusiveVolumesOf);

    /// <summary>The node and the directory of a volume. Null if several nodes have one of that name, in which case the node keeps writers apart.</summary>
    private static (string Node, string Directory)? FindOnlyPlace(RegionState region, string jobNamespace, string name)
    {
        var recorded =
            from volume in region.Operator.HostVolumes.Values
            where volume.Namespace == jobNamespace && volume.Name == name
            select (volume.NodeId, volume.HostPath.Length > 0 ? volume.HostPath.TrimEnd('/') : volume.Id);
        var configured =
            from node in region.Nodes
            let shown = node.HostVolumes.GetValueOrDefault(name)
            where shown is { Id: null }
            select (node.Id.ToString(), shown.Path.TrimEnd('/'));
        return recorded.Concat(configured).Take(2).ToList() is [var only] ? only : null;
    }
}
