using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Volumes;
using Actors.State.Volumes;

namespace Actors.State.Jobs;

/// <summary>A database file that the container of an application has outside of its volumes.</summary>
public sealed record ContainerDatabase(Allocation Allocation, string Task, string Path);

/// <summary>
/// Keeps an instance on the database in its container. The node passes it on to the next container, so the replacement must start on that node,
/// and after its predecessor has ended.
/// </summary>
public static class ContainerDatabases
{
    private static readonly Dictionary<int, NodeId> NoHomes = [];

    /// <summary>Those that the node has last reported.</summary>
    public static IEnumerable<ContainerDatabase> Of(Allocation allocation) =>
        from task in allocation.TaskStates
        from unsaved in UnsavedFiles.Of(task.Value).Paths
        where UnsavedPath.IsDatabase(unsaved)
        select new ContainerDatabase(allocation, task.Key, unsaved.Path);

    public static bool HoldsDatabase(this Allocation allocation) => Of(allocation).Any();

    /// <summary>The only node on which each instance of a group finds its database, by the index of its name.</summary>
    public static IReadOnlyDictionary<int, NodeId> FindHomes(RegionState region, Job job, TaskGroup group)
    {
        if (!group.Tasks.Any(task => AppFolders.IsWatched(job, group, task))) return NoHomes;
        var homes = new Dictionary<int, NodeId>();
        var waiting =
            from node in region.Nodes
            where node.KeptRuns is not null
            from run in node.KeptRuns!
            where run.HasWaitingDatabase() && run.IsOfTask(job, @group.Name, run.Task) && run.Databases.Any(path => Needs(@group, run.Task, path))
            orderby run.EndedAt
            select (run.NameIndex, node.Id);
        foreach (var (index, node) in waiting) homes[index] = node;

        var allocations = region.AllocationsOfJob(new JobId(job.Namespace, job.Id))
            .Where(allocation => allocation.TaskGroup == group.Name && allocation.CreateIndex >= job.CreateIndex && !allocation.Canary);
        foreach (var instance in allocations.GroupBy(allocation => allocation.NameIndex))
        {
            var last = instance.Where(HasStarted).MaxBy(allocation => allocation.CreateIndex);
            if (last is not null && StillHasDatabase(region, group, last)) homes[instance.Key] = last.NodeId;
        }

        return homes;
    }

    /// <summary>Why a version would start without a database of the running ones, as whole sentences. Null if it gets them all.</summary>
    public static string? WhyUnfit(RegionState region, Job current, Job next, IReadOnlyList<ContainerDatabase> databases)
    {
        var losses =
            from database in databases
            where !database.Allocation.Terminal
            let obstacle = FindObstacle(region, current, next, database)
            where obstacle is not null
            select $"This version would drop the database {database.Path} of {database.Task}, because {obstacle}. Nothing was changed.";
        return losses.FirstOrDefault();
    }

    /// <summary>Why a new volume cannot get the files that an instance has in its folder. The text completes "because". Null if it can.</summary>
    /// <param name="running">The number of instances that the group has now.</param>
    public static string? WhyNoTakeover(RegionState region, Job next, TaskGroup group, JobTask task, VolumeMount mount, Allocation source, int running)
    {
        var name = group.Volumes.GetValueOrDefault(mount.Volume)?.Source;
        if (region.FindNode(source.NodeId) is not { Status: NodeStatus.Ready }) return "the node that has the files is not ready";
        if (!AppFolders.FindReceivers(group, task).Contains(mount)) return $"the mount at {mount.Destination} is filled otherwise";
        if (group.Update?.Canary > 0) return "its new instances start before the old ones stop";
        if (group.Count > 1 && running > 1) return "its instances are replaced one by one. Deploy this version with one instance first";

        var existing = region.Operator.HostVolumes.Values.Where(volume => volume.Namespace == next.Namespace && volume.Name == name).ToList();
        if (existing.Count == 0) return region.Nodes.Any(node => node.HostVolumes.ContainsKey(name!)) ? $"volume {name} is a folder of a node" : null;
        return existing.Exists(volume => region.NodeOf(volume)?.Id == source.NodeId) ? null : $"volume {name} is on another node";
    }

    internal static string? WhyUnfit(RegionState region, Job current, Job next) => AppJobs.IsGenerated(current)
        ? WhyUnfit(region, current, next, [.. region.AllocationsOfJob(new JobId(current.Namespace, current.Id)).SelectMany(Of)])
        : null;

    private static bool HasStarted(Allocation allocation) => allocation.TaskStates.Values.Any(task => task.StartedAt is not null);

    private static bool Needs(TaskGroup group, string task, string path) => group.Tasks.Any(own => own.Name == task && AppFolders.NeedsFile(own, path));

    // The node reports the run a moment after its end. From then on, it knows what has become of the database.
    private static bool StillHasDatabase(RegionState region, TaskGroup group, Allocation allocation)
    {
        var isNeeded = Of(allocation).Any(database => Needs(group, database.Task, database.Path));
        if (!isNeeded || region.FindNode(allocation.NodeId) is not { } node) return false;
        var isAway = allocation.ClientStatus == AllocationClientStatus.Lost && node.Status != NodeStatus.Ready;
        if (!allocation.ClientTerminal || isAway) return true;
        var runs = (node.KeptRuns ?? []).Where(run => run.Allocation == allocation.Id && run.Databases.Count > 0).ToList();
        return runs.Count == 0 || runs.Exists(run => run.HasWaitingDatabase());
    }

    private static string? FindObstacle(RegionState region, Job current, Job next, ContainerDatabase database)
    {
        var group = next.GroupNamed(database.Allocation.TaskGroup);
        if (group?.Tasks.FirstOrDefault(own => own.Name == database.Task) is not { } task)
        {
            // Whoever renames a service does not mean to remove its data.
            var mayBeRenamed = group is not null || next.TaskGroups.Any(added => current.GroupNamed(added.Name) is null);
            return mayBeRenamed ? "the service seems to be renamed. Return to the old name, or remove it in a deployment that adds no service" : null;
        }

        if (AppFolders.IsDisposable(task, database.Path)) return null;
        var running = region.AllocationsOfJob(database.Allocation.JobId).Count(other => other.TaskGroup == group.Name && !other.Terminal);
        var obstacle = AppFolders.FindMount(task, database.Path) is { } mount
            ? WhyNoTakeover(region, next, group, task, mount, database.Allocation, running)
            : WhyNoHandover(next, group, task);
        if (obstacle is null || FolderSyntax.Of(next) is not { } syntax) return obstacle;
        return $"{obstacle}. If it may be lost, add to {syntax.Place}: {syntax.DisposableLine(task, [database.Path])}";
    }

    private static string? WhyNoHandover(Job next, TaskGroup group, JobTask task)
    {
        if (!AppFolders.IsWatched(next, group, task)) return "the service no longer runs in the container of an application";
        return group.Update is { Canary: > 0, AutoPromote: not true } ? "its canary would run beside the instance that has it" : null;
    }
}
