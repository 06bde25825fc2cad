using Actors.Contracts.Collections;

namespace Actors.Contracts.Jobs;

/// <summary>CPU or memory. A task that the region has resized keeps the value of its file in its scaling policy.</summary>
/// <param name="Key">Its name in a <c>resources</c> block.</param>
/// <param name="ApiName">Its name in Nomad's recommendations.</param>
/// <param name="PolicyType">The type of its scaling policies.</param>
/// <param name="Least">No advice is lower. Samples miss the short peaks of a program that is almost idle.</param>
public sealed record SizedResource(string Key, string ApiName, string PolicyType, int Least)
{
    /// <summary>The key of a policy that holds the file's value.</summary>
    public const string WrittenKey = "resized_from";

    /// <summary>The key of a policy that holds the reason for the new size.</summary>
    public const string ReasonKey = "resized_because";

    /// <summary>The processor time that a task reserves, in MHz.</summary>
    public static SizedResource Cpu { get; } = new("cpu", "CPU", "vertical_cpu", 25);

    /// <summary>The memory that a task reserves, in MB.</summary>
    public static SizedResource Memory { get; } = new("memory", "MemoryMB", "vertical_mem", 32);

    /// <summary>The resources that the region can resize.</summary>
    public static IReadOnlyList<SizedResource> All { get; } = [Cpu, Memory];

    /// <summary>Whether any task of a job has a <c>scaling</c> block.</summary>
    public static bool HasPolicies(Job job) => job.TaskGroups.Any(group => group.Tasks.Any(task => !task.ScalingPolicies.IsEmpty));

    /// <summary>A job with the sizes of its file.</summary>
    public static Job AsWritten(Job job) => HasPolicies(job) ? Change(job, (_, task, resource) => resource.AsWritten(task)) : job;

    /// <summary>Changes each task of a job once for each resource.</summary>
    public static Job Change(Job job, Func<TaskGroup, JobTask, SizedResource, JobTask> change) => job with
    {
        TaskGroups = job.TaskGroups.Map(group => group with
        {
            Tasks = group.Tasks.Map(task => All.Aggregate(task, (changed, resource) => change(group, changed, resource))),
        }),
    };

    /// <summary>What a task reserves; 0: it has no such value, for example because it reserves whole cores.</summary>
    public int ValueOf(JobTask task) => (this == Memory ? task.Resources?.MemoryMb : task.Resources?.Cores > 0 ? 0 : task.Resources?.CpuMhz) ?? 0;

    /// <summary>The value in the file of a task; null: it is not resized.</summary>
    public int? WrittenValueOf(JobTask task) => (int?)PolicyOf(task)?.Policy.GetValueOrDefault(WrittenKey)?.AsNumber();

    /// <summary>Why a task is resized, or "".</summary>
    public string ReasonOf(JobTask task) => PolicyOf(task)?.Policy.GetValueOrDefault(ReasonKey)?.ToText() ?? "";

    /// <summary>The task's <c>scaling</c> block for this resource, or null.</summary>
    public ScalingPolicy? PolicyOf(JobTask task) => task.ScalingPolicies.FirstOrDefault(policy => policy.Type == PolicyType);

    /// <summary>Sets the value as an edit of the file would.</summary>
    public JobTask With(JobTask task, int value) =>
        task with { Resources = this == Memory ? task.Resources! with { MemoryMb = value } : task.Resources! with { CpuMhz = value } };

    /// <summary>Sets the value, and remembers that of the file.</summary>
    public JobTask Resize(JobTask task, int value, string reason)
    {
        long written = WrittenValueOf(task) ?? ValueOf(task);
        return WithPolicy(With(task, value), values => values.SetItem(WrittenKey, ConfigValue.Of(written)).SetItem(ReasonKey, ConfigValue.Of(reason)));
    }

    private JobTask AsWritten(JobTask task) => WrittenValueOf(task) is { } written
        ? WithPolicy(With(task, written), values => values.Where(value => value.Key is not (WrittenKey or ReasonKey)).ToEquatableMap())
        : task;

    private JobTask WithPolicy(JobTask task, Func<EquatableMap<ConfigValue>, EquatableMap<ConfigValue>> change) => task with
    {
        ScalingPolicies = task.ScalingPolicies.Map(policy => policy.Type == PolicyType ? policy with { Policy = change(policy.Policy) } : policy),
    };
}
