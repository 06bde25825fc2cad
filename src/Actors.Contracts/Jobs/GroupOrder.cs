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
        if (IsFreeText(job, group)) return [];
        var names = EntriesOf(job, group);
        return !group.Meta.ContainsKey(MetaKey) && names.Any(name => FindGroup(job, name)?.Name == group.Name) ? [] : names;
    }

    /// <summary>Whether the key has a value such as a date, which names no group and no service. Jobs for Nomad may use it so.</summary>
    public static bool IsFreeText(Job job, TaskGroup group) => EntriesOf(job, group).Any(name => !CanNameService(name) && FindGroup(job, name) is null);

    /// <summary>Finds the group that has a name, or else a service with that name.</summary>
    /// <returns>Null: the name is that of a service of another job.</returns>
    public static TaskGroup? FindGroup(Job job, string name) =>
        job.TaskGroups.FirstOrDefault(group => group.Name == name)
        ?? job.TaskGroups.FirstOrDefault(group => group.Services.Concat(group.Tasks.SelectMany(task => task.Services)).Any(service => service.Name == name));

    internal static string[] EntriesOf(Job job, TaskGroup group)
    {
        var text = group.Meta.GetValueOrDefault(MetaKey) ?? job.Meta.GetValueOrDefault(MetaKey) ?? "";
        return text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    // Names that are filled in on the node may have underscores and dots as well.
    private static bool CanNameService(string name) => name.Any(char.IsAsciiLetter) && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.');
}
