using Actors.Contracts.Jobs;

namespace Actors.Client.Agent;

/// <summary>When a machine shuts down, a group stops before those that it starts after. System jobs, which often serve the others, follow, and storage plugins stop last.</summary>
internal static class ShutdownOrder
{
    public static bool IsStoragePlugin(Job? job, string group) =>
        job?.TaskGroups.Any(own => own.Name == group && own.Tasks.Any(task => task.CsiPluginConfig is not null)) == true;

    /// <summary>Groups with a higher rank stop first.</summary>
    public static int RankOf(Job? job, string group)
    {
        if (IsStoragePlugin(job, group)) return -2;
        if (job is null || job.Type == JobTypes.System) return -1;
        var awaited = job.TaskGroups.Where(own => own.Name == group).ToList();
        var rank = 0;
        for (; awaited.Count > 0 && rank <= job.TaskGroups.Count; rank++)
        {
            var names = awaited.SelectMany(own => GroupOrder.NamesOf(job, own)).ToList();
            if (names.Count == 0) break;
            awaited = [.. names.Select(name => GroupOrder.FindGroup(job, name)).OfType<TaskGroup>().DistinctBy(own => own.Name)];
        }

        return rank;
    }
}
