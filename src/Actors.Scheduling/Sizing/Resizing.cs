using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Scheduling.Reconciliation;
using Actors.State.Jobs;

namespace Actors.Scheduling.Sizing;

/// <summary>Applies advice to jobs. A resized task keeps the value of its file in its policy, so that running the same file again does not undo the change.</summary>
public static class Resizing
{
    internal const string WrittenKey = "resized_from";
    internal const string ReasonKey = "resized_because";

    public static bool HasPolicies(Job job) => job.TaskGroups.Any(group => group.Tasks.Any(task => !task.ScalingPolicies.IsEmpty));

    public static IEnumerable<(TaskGroup Group, JobTask Task, SizedResource Resource)> ResourcesOf(Job job) =>
        from @group in job.TaskGroups from task in @group.Tasks from resource in SizedResource.All select (@group, task, resource);

    /// <summary>The job to register for a submitted one. Only groups whose instances are replaced anyway get new sizes, and a value that was edited is obeyed.</summary>
    /// <param name="advise">The advice for a version of the job.</param>
    public static Job Admit(Job submitted, Job? current, Func<Job, IEnumerable<SizeAdvice>> advise)
    {
        // A job that has resized tasks already was read from the region, not from a file.
        if (current is null || !HasPolicies(submitted) || Describe(submitted).Any()) return submitted;

        var kept = Change(submitted, KeepSize);
        return Apply(kept, [.. advise(kept).Where(advice => advice.IsPermitted && !IsEdited(advice) && IsReplaced(advice.Group))]);

        bool IsReplaced(string group) => current.Stop == true || TasksUpdated.Reason(current, kept, group) is not null;

        JobTask KeepSize(TaskGroup group, JobTask task, SizedResource resource)
        {
            if (Find(current, group.Name, task.Name) is not { } running || WrittenValue(running, resource) != resource.ValueOf(task)) return task;
            var policy = SizingPolicy.Of(submitted, group, task, resource);
            return policy.IsApplied ? Resize(task, resource, Math.Clamp(resource.ValueOf(running), policy.Min, policy.Max), ReasonOf(running, resource)) : task;
        }

        bool IsEdited(SizeAdvice advice) => Find(current, advice.Group, advice.Task) is not { } running || advice.Resource.ValueOf(running) != advice.Current;
    }

    /// <summary>Whether advice is applied at once. A failure of an earlier version restarts nothing, and a batch job is not run again.</summary>
    public static bool IsUrgent(Job job, SizeAdvice advice) => advice is { IsPermitted: true, FailedAt: { } failed }
        && job.Stop != true
        && (job.Type is JobTypes.Service or JobTypes.System || !JobDecisions.IsEvaluated(job))
        && failed.ToUnixTimeMilliseconds() * 1_000_000 > job.SubmitTime;

    public static Job Apply(Job job, IReadOnlyList<SizeAdvice> all) => Change(job, (group, task, resource) =>
        all.FirstOrDefault(found => found.Group == group.Name && found.Task == task.Name && found.Resource == resource) is not { } advice ? task
        : advice.IsPermitted ? Resize(task, resource, advice.Value, advice.Reason)
        : resource.With(task, advice.Value));

    /// <summary>A job with the sizes of its file.</summary>
    public static Job AsWritten(Job job) => !HasPolicies(job) ? job : Change(job, (_, task, resource) => WrittenValue(task, resource) is { } written
        ? WithPolicy(resource.With(task, written), resource, values => values.Where(value => value.Key is not (WrittenKey or ReasonKey)).ToEquatableMap())
        : task);

    /// <summary>One sentence for each size that is not that of the file.</summary>
    public static IEnumerable<string> Describe(Job job)
    {
        foreach (var (group, task, resource) in ResourcesOf(job))
        {
            if (WrittenValue(task, resource) is { } written)
                yield return $"Task {group.Name}/{task.Name} is resized to {resource.Key} = {resource.ValueOf(task)} from {written} in its file, because {ReasonOf(task, resource)}.";
        }
    }

    /// <summary>Why policies are not applied.</summary>
    public static IEnumerable<string> FindProblems(Job job) => !HasPolicies(job) ? [] :
        from sized in ResourcesOf(job)
        let problem = SizingPolicy.Of(job, sized.Group, sized.Task, sized.Resource).Problem
        where problem is not null
        select $"the region will not change the {sized.Resource.Key} of task \"{sized.Task.Name}\", because {problem}";

    private static JobTask? Find(Job job, string group, string task) => job.GroupNamed(group)?.Tasks.FirstOrDefault(found => found.Name == task);

    private static int? WrittenValue(JobTask task, SizedResource resource) => (int?)resource.PolicyOf(task)?.Policy.GetValueOrDefault(WrittenKey)?.AsNumber();

    private static string ReasonOf(JobTask task, SizedResource resource) => resource.PolicyOf(task)?.Policy.GetValueOrDefault(ReasonKey)?.ToText() ?? "";

    private static JobTask Resize(JobTask task, SizedResource resource, int value, string reason)
    {
        long written = WrittenValue(task, resource) ?? resource.ValueOf(task);
        return WithPolicy(resource.With(task, value), resource, values => values.SetItem(WrittenKey, ConfigValue.Of(written)).SetItem(ReasonKey, ConfigValue.Of(reason)));
    }

    private static JobTask WithPolicy(JobTask task, SizedResource resource, Func<EquatableMap<ConfigValue>, EquatableMap<ConfigValue>> change) =>
        task with { ScalingPolicies = task.ScalingPolicies.Map(policy => policy.Type == resource.PolicyType ? policy with { Policy = change(policy.Policy) } : policy) };

    private static Job Change(Job job, Func<TaskGroup, JobTask, SizedResource, JobTask> change) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => group with
        {
            Tasks = group.Tasks.Map(task => SizedResource.All.Aggregate(task, (changed, resource) => change(group, changed, resource))),
        }),
    };
}
