using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Deploy.Model;

namespace Actors.Deploy.Databases;

/// <summary>Decides which databases of a job archive their log.</summary>
public static class ArchivePlan
{
    /// <param name="backups">By the name of the volume.</param>
    /// <param name="canArchive">The region has a target.</param>
    public static Job Apply(Job job, RunningJob running, IReadOnlyDictionary<string, BackupSettings> backups, bool canArchive, Action<string> note)
    {
        return job with { TaskGroups = job.TaskGroups.Map(group => group with { Tasks = group.Tasks.Map(task => Decide(group, task)) }) };

        JobTask Decide(TaskGroup group, JobTask task)
        {
            var write = PostgresTasks.WritesOf(group).FirstOrDefault(found => found.Task.Name == task.Name);
            if (write is null || task.Meta.ContainsKey(TaskMeta.ContinuousBackup)) return task;
            var settings = backups.GetValueOrDefault(write.Request.Source) ?? new BackupSettings();
            var archives = settings.Continuous != false && canArchive && settings is { Disabled: false, Dump.Count: 0 };
            running.Review(before =>
            {
                var deployed = RunningJob.FindTask(before, task.Name);
                var isArchiving = deployed is not null && TaskMeta.ContinuousBackup.Read(deployed.Meta);
                if ((settings.Continuous ?? isArchiving) && !canArchive)
                    note($"WAL archiving is off for {task.Name}, because the region has no backup target.");
                var runsWithout = deployed is not null && !isArchiving;
                if (archives && runsWithout && settings.Continuous is null)
                    note($"{task.Name} restarts to archive its WAL. To go on without an archive, set continuous = false in its backup settings.");
            });
            return task with { Meta = TaskMeta.ContinuousBackup.With(task.Meta, archives) };
        }
    }
}
