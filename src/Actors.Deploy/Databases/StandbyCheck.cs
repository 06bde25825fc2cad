using Actors.Contracts.Jobs;
using Actors.JobSpec;
using Actors.State.Volumes;

namespace Actors.Deploy.Databases;

/// <summary>Refuses a standby that the region could not give to a service.</summary>
public static class StandbyCheck
{
    public static bool CopiesFiles(Job? job) =>
        job?.TaskGroups.SelectMany(group => group.Tasks).Any(task => TaskMeta.VolumeStandby.Read(task.Meta) is not null) == true;

    public static Job WithoutInherited(Job job, DeploySettings settings) => job with
    {
        TaskGroups = job.TaskGroups.Map(group =>
            settings.KeepsStandbyOf(group.Name) ? group : group with { Tasks = group.Tasks.Map(new StandbySetting(GetsCommits: false).ApplyTo) }),
    };

    /// <param name="hasServers">The region has enough servers, or the job has had its standby before.</param>
    /// <exception cref="DeployException">A task cannot have its standby.</exception>
    public static void Run(Job job, bool hasServers)
    {
        var lack = hasServers ? null : $"A standby needs a region with {Standbys.FewestServers} servers. Add machines, or remove it";
        foreach (var group in job.TaskGroups)
        {
            foreach (var task in group.Tasks.Where(Standbys.IsAskedFor))
            {
                if ((FindObstacle(group, task) ?? lack) is { } obstacle)
                    throw new DeployException($"{task.Name} cannot have a standby. {obstacle}. Nothing was changed.");
            }
        }
    }

    private static string? FindObstacle(TaskGroup group, JobTask task)
    {
        if (TaskMeta.VolumeStandby.Read(task.Meta) is not { } loss) return Standbys.Obstacle(group, task);
        return group.VolumesWrittenBy(0).Any() ? Standbys.Obstacle(loss) : "It writes to no volume. Give it two instances instead";
    }
}
