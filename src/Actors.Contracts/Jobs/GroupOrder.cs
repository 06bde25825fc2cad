namespace Actors.Contracts.Jobs;

/// <summary>The start order that a job declares with <c>meta { after = "db,cache" }</c>.</summary>
public static class GroupOrder
{
    /// <summary>The key in the metadata of a group. In the metadata of a job, it applies to all groups that it does not name.</summary>
    public const string MetaKey = "after";

    /// <summary>Whether any group of a job waits for a group or a service.</summary>
    public static bool IsUsed(Job job) => job.Meta.ContainsKey(MetaKey) || job.TaskGroups.Any(group => group.Meta.ContainsKey(MetaKey));

    /// <summary>The names of the groups and services that a group waits for.</summary>
    public static IReadOnlyList<string> NamesOf(Job job, TaskGroup group)
    {
        if (group.Meta.TryGetValue(MetaKey, out var own)) return Split(own);
        var inherited = job.Meta.TryGetValue(MetaKey, out var text) ? Split(text) : [];
        return inherited.Any(name => FindGroup(job, name)?.Name == group.Name) ? [] : inherited;
    }

    /// <summary>Finds the group that has a name, or else a service with that name.</summary>
    /// <returns>Null: the name is that of a service of another job.</returns>
    public static TaskGroup? FindGroup(Job job, string name) =>
        job.TaskGroups.FirstOrDefault(group => group.Name == name)
        ?? job.TaskGroups.FirstOrDefault(group => group.Services.Concat(group.Tasks.SelectMany(task => task.Services)).Any(service => service.Name == name));

    private static string[] Split(string names) => names.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
