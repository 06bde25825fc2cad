using Actors.Contracts.Allocations;

namespace Actors.Contracts.Jobs;

/// <summary>
/// The order of a workflow, which a batch job declares with <c>meta { after = "extract:completed" }</c>. Batch jobs have always ignored
/// plain names in <c>after</c>, and still do: such a group may never complete.
/// </summary>
internal static class StepOrder
{
    public const string Suffix = ":completed";

    /// <summary>The description of an allocation that is complete because it was killed at its time limit. Nomad reports the same.</summary>
    public const string OutOfTime = "allocation exceeded max_run_duration";

    /// <summary>Whether a group of a batch job waits for one that the job has.</summary>
    public static bool IsWorkflow(Job job) =>
        job.Type == JobTypes.Batch && GroupOrder.IsUsed(job)
        && job.TaskGroups.SelectMany(group => NamesOf(job, group)).Intersect(job.TaskGroups.Select(group => group.Name)).Any();

    /// <summary>The names that have the suffix, without it. In the job's own metadata, they apply to the groups that are not among them.</summary>
    public static IReadOnlyList<string> NamesOf(Job job, TaskGroup group)
    {
        var entries = GroupOrder.EntriesOf(job, group).Where(entry => entry.EndsWith(Suffix, StringComparison.Ordinal));
        var names = entries.Select(entry => entry[..^Suffix.Length].TrimEnd()).Distinct().ToList();
        return !group.Meta.ContainsKey(GroupOrder.MetaKey) && names.Contains(group.Name) ? [] : names;
    }

    public static bool RanOutOfTime(Allocation allocation) =>
        allocation is { ClientStatus: AllocationClientStatus.Complete, ClientDescription: OutOfTime };
}
