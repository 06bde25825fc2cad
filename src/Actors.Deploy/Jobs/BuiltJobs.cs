using Actors.Contracts.Jobs;

namespace Actors.Deploy.Jobs;

/// <summary>Puts what was built into the job of a job file.</summary>
public static class BuiltJobs
{
    /// <summary>The architecture that the job requires for the tasks that are built, or null.</summary>
    /// <exception cref="DeployException">They require different ones.</exception>
    public static string? ArchitectureOf(Job job) => job.TaskGroups.Where(IsBuilt).SelectMany(group => Required(job, group)).Distinct().ToList() switch
    {
        [] => null,
        [var only] => only,
        var all => throw new DeployException($"All tasks that \"pbm up\" builds must have the same architecture. Constraints require: {string.Join(", ", all)}"),
    };

    /// <summary>The job with the new images. Their groups run only on nodes of the architecture.</summary>
    public static Job With(Job job, IReadOnlyCollection<BuiltService> services, string architecture) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => !IsBuilt(group) ? group : group with
        {
            Constraints = Required(job, group).Contains(architecture) ? group.Constraints : [.. group.Constraints, ServiceJob.OnArchitecture(architecture)],
            Tasks = group.Tasks.Map(task =>
                services.FirstOrDefault(service => service.Source == task.Meta.GetValueOrDefault(TaskMeta.SourceKey)) is { } built
                    ? ServiceJob.WithImage(task, built.Image, built.Program)
                    : task),
        }),
    };

    private static bool IsBuilt(TaskGroup group) => group.Tasks.Any(task => task.Meta.ContainsKey(TaskMeta.SourceKey));

    private static IEnumerable<string> Required(Job job, TaskGroup group) => job.Constraints.Concat(group.Constraints).Concat(group.Tasks.SelectMany(task => task.Constraints))
        .Where(constraint => constraint.LeftTarget == ServiceJob.OnArchitecture("").LeftTarget && constraint.Operand is "" or "=" or "==" or "is")
        .Select(constraint => constraint.RightTarget);
}
