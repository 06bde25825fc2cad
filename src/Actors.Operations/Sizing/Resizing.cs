using Actors.Contracts.Jobs;
using Actors.Scheduling.Reconciliation;
using Actors.State.Jobs;

namespace Actors.Operations.Sizing;

/// <summary>Applies advice to jobs. Running the same file again does not undo the change.</summary>
public static class Resizing
{
    public static IEnumerable<(TaskGroup Group, JobTask Task, SizedResource Resource)> ResourcesOf(Job job) =>
        from @group in job.TaskGroups from task in @group.Tasks from resource in SizedResource.All select (@group, task, resource);

    /// <summary>The job to register for a submitted one. Only groups whose instances are replaced anyway get new sizes, and a value that was edited is obeyed.</summary>
    /// <param name="advise">The advice for a version of the job.</param>
    public static Job Admit(Job submitted, Job? current, Func<Job, IEnumerable<SizeAdvice>> advise)
    {
        // A job that has resized tasks already was read from the region, not from a file.
        if (current is null || !SizedResource.HasPolicies(submitted) || Describe(submitted).Any()) return submitted;

        var kept = SizedResource.Change(submitted, KeepSize);
        return Apply(kept, [.. advise(kept).Where(advice => advice.IsPermitted && !IsEdited(advice) && IsReplaced(advice.Group))]);

        bool IsReplaced(string group) => current.Stop == true || TasksUpdated.Reason(current, kept, group) is not null;

        JobTask KeepSize(TaskGroup group, JobTask task, SizedResource resource)
        {
            if (Find(current, group.Name, task.Name) is not { } running || resource.WrittenValueOf(running) != resource.ValueOf(task)) return task;
            var policy = SizingPolicy.Of(submitted, group, task, resource);
            var size = Math.Clamp(resource.ValueOf(running), policy.Min, policy.Max);
            return policy.IsApplied ? resource.Resize(task, size, resource.ReasonOf(running)) : task;
        }

        bool IsEdited(SizeAdvice advice) => Find(current, advice.Group, advice.Task) is not { } running || advice.Resource.ValueOf(running) != advice.Current;
    }

    /// <summary>Whether advice is applied at once. A failure of an earlier version restarts nothing, and a batch job is not run again.</summary>
    public static bool IsUrgent(Job job, SizeAdvice advice) => advice is { IsPermitted: true, FailedAt: { } failed }
        && job.Stop != true
        && (job.Type is JobTypes.Service or JobTypes.System || !JobDecisions.IsEvaluated(job))
        && failed.ToUnixTimeMilliseconds() * 1_000_000 > job.SubmitTime;

    public static Job Apply(Job job, IReadOnlyList<SizeAdvice> all) => SizedResource.Change(job, (group, task, resource) =>
        all.FirstOrDefault(found => found.Group == group.Name && found.Task == task.Name && found.Resource == resource) is not { } advice ? task
        : advice.IsPermitted ? resource.Resize(task, advice.Value, advice.Reason)
        : resource.With(task, advice.Value));

    /// <summary>One sentence for each size that is not that of the file.</summary>
    public static IEnumerable<string> Describe(Job job)
    {
        foreach (var (group, task, resource) in ResourcesOf(job))
        {
            if (resource.WrittenValueOf(task) is not { } written) continue;
            yield return $"Task {group.Name}/{task.Name} is resized to {resource.Key} = {resource.ValueOf(task)} "
                + $"from {written} in its file, because {resource.ReasonOf(task)}.";
        }
    }

    /// <summary>Why policies are not applied.</summary>
    public static IEnumerable<string> FindProblems(Job job) => !SizedResource.HasPolicies(job) ? [] :
        from sized in ResourcesOf(job)
        let problem = SizingPolicy.Of(job, sized.Group, sized.Task, sized.Resource).Problem
        where problem is not null
        select $"the region will not change the {sized.Resource.Key} of task \"{sized.Task.Name}\", because {problem}";

    private static JobTask? Find(Job job, string group, string task) => job.GroupNamed(group)?.Tasks.FirstOrDefault(found => found.Name == task);
}
