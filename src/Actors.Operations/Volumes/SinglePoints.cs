using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Operations.Entrance;
using Actors.State.Jobs;
using Actors.State.Volumes;

namespace Actors.Operations.Volumes;

/// <summary>Names what still depends on one machine in a job, what that costs, and the line that mends it.</summary>
public static class SinglePoints
{
    public static IEnumerable<string> Of(Job job, IEnumerable<HostEntrance> hosts)
    {
        var covered = job.TaskGroups.Where(group => group.Tasks.Any(Standbys.IsAskedFor)).SelectMany(group => group.VolumesWrittenBy(0)).ToList();
        foreach (var group in job.TaskGroups.Where(group => group.Count != 0))
        {
            if (group.VolumesWrittenBy(0).Except(covered).ToList() is { Count: > 0 } volumes)
            {
                yield return $"{group.Name} stops with the machine of volume {string.Join(", ", volumes)} until you restore a backup, "
                    + $"which loses the later changes. {HowToAddStandby(job, group)}.";
            }
            else if (group is { Volumes.Count: 0, Count: null or 1, Scaling: null } && group.Services.Any(service => service.PortLabel.Length > 0))
            {
                yield return $"{group.Name} has one instance, so it pauses for up to a minute when its machine dies. Two instances prevent that.";
            }
        }

        foreach (var host in hosts.Where(host => host.DependsOnNodes)) yield return $"{host.Dependence}. {host.Remedy}";
    }

    /// <returns>A sentence without a full stop.</returns>
    public static string HowToAddStandby(Job job, TaskGroup group)
    {
        var isPostgres = PostgresTasks.WritesOf(group).Any(write => Standbys.Obstacle(group, write.Task) is null);
        var line = (AppJobs.OriginOf(job), isPostgres) switch
        {
            (AppOrigin.Source, true) => "standby = true",
            (AppOrigin.Source, false) => "standby = \"1m\"",
            (AppOrigin.Compose, true) => "x-standby: true",
            (AppOrigin.Compose, false) => "x-standby: 1m",
            (AppOrigin.Aspire, true) => ".WithActorsStandby()",
            (AppOrigin.Aspire, false) => ".WithActorsStandby(TimeSpan.FromMinutes(1))",
            (_, true) => $"meta {{ {TaskMeta.Standby} = \"true\" }}",
            (_, false) => $"meta {{ {TaskMeta.VolumeStandby} = \"1m\" }}",
        };
        return $"For a standby, add {line} to {(AppJobs.IsGenerated(job) ? group.Name : "its task")}";
    }
}
