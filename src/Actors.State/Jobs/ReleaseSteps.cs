using Actors.Contracts.Jobs;

namespace Actors.State.Jobs;

/// <summary>Distinguishes services from groups that run once per release, such as migrations.</summary>
public static class ReleaseSteps
{
    public static bool IsReleaseStep(this TaskGroup group) => group.Tasks.All(MustComplete) || group.Tasks.Any(task => HasPlaceholder(group, task));

    public static IEnumerable<TaskGroup> ServicesFirst(this Job job) => job.TaskGroups.OrderBy(IsReleaseStep);

    private static bool MustComplete(JobTask task) => TaskMeta.Completion.Read(task.Meta) == TaskCompletion.Required;

    // For solutions and Aspire, the work is a prestart task, and an idle task keeps the group running afterwards.
    private static bool HasPlaceholder(TaskGroup group, JobTask task) =>
        task.Lifecycle is { Sidecar: false } && group.Tasks.Any(other => other.Name == $"{task.Name}-done");
}
