using System.Runtime.CompilerServices;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>Finds the groups of a job by name. Searching the list once for each of 5,000 groups takes 0.3 s, so long lists get an index.</summary>
public static class JobGroups
{
    private const int MostWithoutIndex = 16;

    private static readonly ConditionalWeakTable<EquatableList<TaskGroup>, Dictionary<string, TaskGroup>> Indexes = [];

    /// <summary>Returns the first group with the name, or null.</summary>
    public static TaskGroup? GroupNamed(this Job job, string name)
    {
        if (job.TaskGroups.Count > MostWithoutIndex) return Indexes.GetValue(job.TaskGroups, IndexOf).GetValueOrDefault(name);
        foreach (var group in job.TaskGroups.AsSpan())
        {
            if (group.Name == name) return group;
        }

        return null;
    }

    private static Dictionary<string, TaskGroup> IndexOf(EquatableList<TaskGroup> groups)
    {
        var index = new Dictionary<string, TaskGroup>(groups.Count, StringComparer.Ordinal);
        foreach (var group in groups.AsSpan()) index.TryAdd(group.Name, group);
        return index;
    }
}
