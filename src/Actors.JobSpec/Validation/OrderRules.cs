using Actors.Contracts.Jobs;

namespace Actors.JobSpec.Validation;

/// <summary>Validates the start order that groups declare with <c>meta.after</c>.</summary>
internal static class OrderRules
{
    public static void Check(Job job, Findings found)
    {
        if (!GroupOrder.IsUsed(job)) return;
        var checkedGroups = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (index, group) in job.TaskGroups.Index())
        {
            var path = group.Meta.ContainsKey(GroupOrder.MetaKey) ? $"TaskGroups[{index}].Meta" : "Meta";
            if (GroupOrder.IsFreeText(job, group))
            {
                var message = $"group \"{group.Name}\": meta.after is no start order, because it names neither groups nor services";
                found.Warning(DiagnosticCodes.Doubtful, path, message, "list names with commas between them, or use another key for other data");
            }

            if (GroupOrder.NamesOf(job, group).Count == 0) continue;
            if (job.Type != JobTypes.Service || group.Update is null or { MaxParallel: 0 })
                found.Warning(DiagnosticCodes.Doubtful, path, $"group \"{group.Name}\": meta.after is ignored. Only service jobs with max_parallel above 0 have a start order", "wait in a task with lifecycle { hook = \"prestart\" }");
            else if (FindCycle(job, group, checkedGroups) is { } cycle)
                found.Error(DiagnosticCodes.NotAllowed, path, $"groups wait for each other in meta.after: {string.Join(" waits for ", cycle)}", "remove one of these names");
        }
    }

    // With a stack of its own, because a job may have thousands of groups.
    private static List<string>? FindCycle(Job job, TaskGroup first, HashSet<string> visited)
    {
        var path = new List<(string Name, Queue<TaskGroup> Next)>();
        Enter(first);
        while (path.Count > 0)
        {
            if (!path[^1].Next.TryDequeue(out var next)) path.RemoveAt(path.Count - 1);
            else if (path.FindIndex(step => step.Name == next.Name) is >= 0 and var start) return [.. path.Skip(start).Select(step => step.Name), next.Name];
            else Enter(next);
        }

        return null;

        void Enter(TaskGroup group)
        {
            if (visited.Add(group.Name)) path.Add((group.Name, new(GroupOrder.NamesOf(job, group).Select(name => GroupOrder.FindGroup(job, name)).OfType<TaskGroup>())));
        }
    }
}
