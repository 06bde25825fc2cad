using Actors.Contracts.Jobs;
using Actors.State.Volumes;

namespace Actors.Deploy.Databases;

/// <summary>Refuses a standby that the region could not give to a database.</summary>
public static class StandbyCheck
{
    /// <summary>For Npgsql, which cancels a commit after its timeout. PostgreSQL then reports success, although the standby may lack the commit.</summary>
    public const string ConnectionOption = ";Cancellation Timeout=-1";

    public static bool IsWanted(Job? job) => job?.TaskGroups.SelectMany(group => group.Tasks).Any(task => TaskMeta.Standby.Read(task.Meta)) == true;

    /// <param name="hasServers">The region has enough servers, or the job has had its standby before.</param>
    /// <exception cref="DeployException">A task cannot have its standby.</exception>
    public static void Run(Job job, bool hasServers)
    {
        foreach (var group in job.TaskGroups)
        {
            foreach (var task in group.Tasks.Where(task => TaskMeta.Standby.Read(task.Meta)))
            {
                var lack = hasServers ? null : $"A standby needs a region with {Standbys.FewestServers} servers of this release. Add machines, or remove it";
                if ((Standbys.Obstacle(group, task) ?? lack) is { } obstacle)
                    throw new DeployException($"{task.Name} cannot have a standby. {obstacle}. Nothing was changed.");
            }
        }
    }
}
