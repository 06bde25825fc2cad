using Actors.Contracts.Jobs;
using Actors.Contracts.Text;

namespace Actors.JobSpec.Validation;

/// <summary>Validates the start order and the workflows that groups declare with <c>meta.after</c>.</summary>
internal static class OrderRules
{
    public static void Check(Job job, Findings found)
    {
        if (!GroupOrder.IsUsed(job)) return;
        var checkedGroups = new HashSet<string>(StringComparer.Ordinal);
        var isWorkflow = StepOrder.IsWorkflow(job);
        foreach (var (index, group) in job.TaskGroups.Index())
        {
            var path = group.Meta.ContainsKey(GroupOrder.MetaKey) ? $"TaskGroups[{index}].Meta" : "Meta";
            var waits = job.Type == JobTypes.Batch ? CheckStep(job, group, isWorkflow, path, found) : CheckStartOrder(job, group, path, found);
            if (waits && FindCycle(job, group, checkedGroups) is { } cycle)
                found.Error(DiagnosticCodes.NotAllowed, path, $"groups wait for each other in meta.after: {string.Join(" waits for ", cycle)}", "remove one of these names");
        }
    }

    /// <returns>Whether the group waits for others.</returns>
    private static bool CheckStartOrder(Job job, TaskGroup group, string path, Findings found)
    {
        if (GroupOrder.EntriesOf(job, group).Any(IsStep))
        {
            var message = $"group \"{group.Name}\": meta.after is ignored. Only batch jobs can wait until a group has completed";
            found.Warning(DiagnosticCodes.Doubtful, path, message, $"remove \"{StepOrder.Suffix}\", or set type = \"batch\"");
        }
        else if (GroupOrder.IsFreeText(job, group))
        {
            WarnOfFreeText(group, path, found);
        }

        if (GroupOrder.NamesOf(job, group).Count == 0) return false;
        if (job.Type == JobTypes.Service && group.Update is { MaxParallel: not 0 }) return true;
        found.Warning(
            DiagnosticCodes.Doubtful,
            path,
            $"group \"{group.Name}\": meta.after is ignored. Only service jobs with max_parallel above 0 have a start order",
            "wait in a task with lifecycle { hook = \"prestart\" }");
        return false;
    }

    /// <returns>Whether the group waits for others.</returns>
    private static bool CheckStep(Job job, TaskGroup group, bool isWorkflow, string path, Findings found)
    {
        var entries = GroupOrder.EntriesOf(job, group);
        if (!entries.Any(entry => IsStep(entry) || HasOtherCondition(job, entry)))
        {
            WarnOfIgnoredOrder(job, group, path, found);
            return false;
        }

        var groups = job.TaskGroups.Select(other => other.Name).ToList();
        foreach (var entry in entries.Where(entry => !IsStep(entry)))
            Report($"\"{entry}\" in meta.after is no step", $"write \"{entry.Split(':')[0]}{StepOrder.Suffix}\", which is the only condition");

        foreach (var name in StepOrder.NamesOf(job, group).Except(groups))
        {
            var advice = NearestName.Find(name, groups) is { } meant ? $"write \"{meant}{StepOrder.Suffix}\"" : "name a group of this job";
            Report($"meta.after waits for group \"{name}\", which the job does not have", advice);
        }

        return true;

        // Jobs for Nomad may have any text in the key.
        void Report(string fault, string advice)
        {
            if (isWorkflow) found.Error(DiagnosticCodes.NotAllowed, path, $"group \"{group.Name}\": {fault}", advice);
            else found.Warning(DiagnosticCodes.Doubtful, path, $"group \"{group.Name}\" starts at once, because {fault}", advice);
        }
    }

    private static void WarnOfIgnoredOrder(Job job, TaskGroup group, string path, Findings found)
    {
        if (GroupOrder.IsFreeText(job, group)) WarnOfFreeText(group, path, found);
        var names = GroupOrder.NamesOf(job, group);
        if (names.Count == 0) return;
        var advice = names.All(name => FindStep(job, name) is not null)
            ? $"write after = \"{string.Join(", ", names.Select(name => name + StepOrder.Suffix))}\""
            : "wait in a task with lifecycle { hook = \"prestart\" }";
        var message = $"group \"{group.Name}\": meta.after is ignored. A batch job can wait only until its own groups have completed";
        found.Warning(DiagnosticCodes.Doubtful, path, message, advice);
    }

    private static void WarnOfFreeText(TaskGroup group, string path, Findings found)
    {
        var message = $"group \"{group.Name}\": meta.after is no start order, because it names neither groups nor services";
        found.Warning(DiagnosticCodes.Doubtful, path, message, "list names with commas between them, or use another key for other data");
    }

    private static bool IsStep(string entry) => entry.EndsWith(StepOrder.Suffix, StringComparison.Ordinal);

    private static bool HasOtherCondition(Job job, string entry) => entry.Split(':') is [var name, _] && FindStep(job, name) is not null;

    private static TaskGroup? FindStep(Job job, string name) => job.TaskGroups.FirstOrDefault(group => group.Name == name);

    private static IEnumerable<TaskGroup> FindAwaited(Job job, TaskGroup group)
    {
        var awaited = job.Type == JobTypes.Batch
            ? StepOrder.NamesOf(job, group).Select(name => FindStep(job, name))
            : GroupOrder.NamesOf(job, group).Select(name => GroupOrder.FindGroup(job, name));
        return awaited.OfType<TaskGroup>();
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
            if (visited.Add(group.Name)) path.Add((group.Name, new(FindAwaited(job, group))));
        }
    }
}
