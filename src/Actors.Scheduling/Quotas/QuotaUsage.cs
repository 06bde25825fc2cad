using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Operators;
using Actors.State;

namespace Actors.Scheduling.Quotas;

/// <summary>What allocations use of a quota.</summary>
public readonly record struct QuotaUsage(int CpuMhz, int Cores, int MemoryMb)
{
    public static QuotaUsage operator +(QuotaUsage a, QuotaUsage b) => new(a.CpuMhz + b.CpuMhz, a.Cores + b.Cores, a.MemoryMb + b.MemoryMb);

    public static QuotaUsage operator -(QuotaUsage a, QuotaUsage b) => new(a.CpuMhz - b.CpuMhz, a.Cores - b.Cores, a.MemoryMb - b.MemoryMb);

    /// <summary>What the allocations of all namespaces with a quota use. Those that are to stop do not count: their replacement needs the room.</summary>
    /// <param name="stopping">Allocations that a plan stops.</param>
    public static QuotaUsage Of(RegionState state, Quota quota, IReadOnlySet<AllocationId>? stopping = null)
    {
        var namespaces = state.Operator.AllNamespaces.Where(n => n.Quota == quota.Name).Select(n => n.Name).ToHashSet(StringComparer.Ordinal);
        var used = default(QuotaUsage);
        foreach (var job in state.Jobs.Where(job => namespaces.Contains(job.Job.Namespace)))
        {
            foreach (var allocation in state.AllocationsOfJob(new JobId(job.Job.Namespace, job.Job.Id)))
                if (!allocation.ServerTerminal && !allocation.ClientTerminal && stopping?.Contains(allocation.Id) != true) used += Of(allocation.Resources);
        }

        return used;
    }

    internal static QuotaUsage Of(AllocatedResources resources)
    {
        var used = default(QuotaUsage);
        foreach (var task in resources.Tasks.Values) used += new QuotaUsage(task.Cores is { Count: > 0 } ? 0 : task.CpuMhz, task.Cores?.Count ?? 0, task.MemoryMb);
        return used;
    }
}
