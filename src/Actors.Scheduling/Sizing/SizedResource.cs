using Actors.Contracts.Jobs;

namespace Actors.Scheduling.Sizing;

/// <summary>CPU or memory.</summary>
/// <param name="Key">Its name in a <c>resources</c> block.</param>
/// <param name="ApiName">Its name in Nomad's recommendations.</param>
/// <param name="Least">No advice is lower. Samples miss the short peaks of a program that is almost idle.</param>
public sealed record SizedResource(string Key, string ApiName, string PolicyType, int Least)
{
    public static SizedResource Cpu { get; } = new("cpu", "CPU", "vertical_cpu", 25);

    public static SizedResource Memory { get; } = new("memory", "MemoryMB", "vertical_mem", 32);

    public static IReadOnlyList<SizedResource> All { get; } = [Cpu, Memory];

    /// <returns>0: the task has no such value, for example because it reserves whole cores.</returns>
    public int ValueOf(JobTask task) => (this == Memory ? task.Resources?.MemoryMb : task.Resources?.Cores > 0 ? 0 : task.Resources?.CpuMhz) ?? 0;

    internal ScalingPolicy? PolicyOf(JobTask task) => task.ScalingPolicies.FirstOrDefault(policy => policy.Type == PolicyType);

    internal JobTask With(JobTask task, int value) =>
        task with { Resources = this == Memory ? task.Resources! with { MemoryMb = value } : task.Resources! with { CpuMhz = value } };
}
