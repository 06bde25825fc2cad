using Actors.Contracts.Jobs;
using Actors.Operations.Scaling;
using Actors.State.Jobs;

namespace Actors.Operations.Sizing;

/// <summary>The bounds of a task's CPU or memory, and whether the region may change it: its <c>scaling "cpu"</c> or <c>scaling "mem"</c> block.</summary>
public sealed record SizingPolicy(int Min, int Max)
{
    private const double DefaultPercentile = 90;
    private const double NomadsPercentile = 99;

    public bool IsApplied { get; init; }

    /// <summary>The share of the time for which the CPU is to be enough; null: the mean counts.</summary>
    public double? Percentile { get; init; } = DefaultPercentile;

    /// <summary>Why an enabled block is not applied, or null. Completes "because".</summary>
    public string? Problem { get; init; }

    public static SizingPolicy Of(Job job, TaskGroup group, JobTask task, SizedResource resource)
    {
        var block = resource.PolicyOf(task);
        var memory = resource == SizedResource.Memory ? task.Resources : null;
        var max = (int)Math.Clamp(block?.Max ?? int.MaxValue, 1, memory?.MemoryMaxMb > 0 ? memory.MemoryMaxMb.Value : int.MaxValue);
        var min = Math.Max(Math.Min(block?.Min ?? resource.Least, max), memory?.SecretsMb ?? 0);
        var policy = new SizingPolicy((int)min, (int)Math.Max(min, max));
        if (block is null) return policy;

        try
        {
            policy = policy with { Percentile = ReadPercentile(new PolicyBlock("the policy", block.Policy), resource) };
        }
        catch (FormatException e)
        {
            return policy with { Problem = e.Message };
        }

        var problem = ScalesBy(group, resource) ? $"the group's count follows {resource.Key}-allocated, whose meaning would change. Scale by avg_{resource.Key} instead"
            : block.Max is null ? "its scaling block has no max, so a leak would grow without a limit"
            : resource.ValueOf(task) == 0 ? "the task reserves whole cores"
            : job.Multiregion is not null ? "the job runs in several regions"
            : null;
        return block.Enabled == false ? policy : policy with { IsApplied = problem is null, Problem = problem };
    }

    /// <summary>Whether a group's count keeps the use of a resource at a share of what is reserved, be it by another autoscaler.</summary>
    internal static bool ScalesBy(TaskGroup group, SizedResource resource) => ScaledCounts.HasPolicy(group)
        && group.Scaling!.Policy["check"].ToString().Contains($"_{resource.Key}-allocated", StringComparison.Ordinal);

    private static double? ReadPercentile(PolicyBlock block, SizedResource resource)
    {
        // The first two only say how often Nomad's autoscaler renews its advice.
        block.Allow("cooldown", "evaluation_interval", "check", SizedResource.WrittenKey, SizedResource.ReasonKey);
        var checks = block.LabelledBlocks("check");
        if (checks.Count == 0) return DefaultPercentile;
        if (checks is not [var check] || check.LabelledBlocks("strategy") is not [var strategy]) throw block.Error("needs exactly one check with one strategy, or none");

        check.Allow("strategy");
        strategy.Allow("percentile");
        return strategy.Label switch
        {
            "app-sizing-max" => 100,
            _ when resource == SizedResource.Memory => throw strategy.Error($"is \"{strategy.Label}\". A task needs its peak of memory, so use app-sizing-max"),
            "app-sizing-avg" => null,
            "app-sizing-percentile" => (strategy.Number("percentile", min: 1) ?? NomadsPercentile) is <= 100 and var percent
                ? percent
                : throw strategy.Expected("percentile", "at most 100"),
            _ => throw strategy.Error($"is \"{strategy.Label}\". Use app-sizing-percentile, app-sizing-max or app-sizing-avg"),
        };
    }
}
