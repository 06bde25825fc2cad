using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Operators;
using Actors.Contracts.Scheduling;
using Actors.Scheduling.Feasibility;
using Actors.Scheduling.Nodes;
using Actors.State;

namespace Actors.Scheduling.Quotas;

/// <summary>What the quota of a namespace leaves for the allocations of one request.</summary>
internal sealed class QuotaRoom
{
    private readonly Quota _quota;
    private QuotaUsage _used;

    private QuotaRoom(Quota quota, QuotaUsage used) => (_quota, _used) = (quota, used);

    /// <summary>Returns the room, or null when the namespace has no quota.</summary>
    /// <param name="replaced">Allocations that stop only if their replacement is placed. They count until then.</param>
    public static QuotaRoom? Of(RegionState state, NodeTable table, PlaceRequest request, IEnumerable<AllocationId>? replaced = null)
    {
        if (state.Operator.FindNamespace(request.JobId.Namespace)?.Quota is not { Length: > 0 } name || !state.Operator.Quotas.TryGetValue(name, out var quota)) return null;
        var used = QuotaUsage.Of(state, quota, request.Stopping.Except(replaced ?? []).ToHashSet());

        // Plans that are not in the log yet.
        foreach (var (job, size) in table.Reserved)
            if (state.Operator.FindNamespace(job.Namespace)?.Quota == name) used += new QuotaUsage(size.Cores > 0 ? 0 : size.Cpu, size.Cores, size.Memory);
        return new QuotaRoom(quota, used);
    }

    /// <summary>Says what is missing for one more allocation; empty: it fits.</summary>
    /// <param name="replaced">The allocation that stops for it, or null.</param>
    public IReadOnlyList<string> FindMissing(GroupRequirements wanted, Allocation? replaced = null)
    {
        var others = Without(replaced);
        var missing = new List<string>();
        Check("cpu", "MHz", wanted.CpuMhz, others.CpuMhz, _quota.CpuMhz);
        Check("cores", "cores", wanted.Cores, others.Cores, _quota.Cores);
        Check("memory", "MiB", wanted.MemoryMb, others.MemoryMb, _quota.MemoryMb);
        return missing;

        void Check(string what, string unit, int needed, int used, int limit)
        {
            if (limit > 0 && needed > 0 && used + needed > limit)
                missing.Add($"{_quota.Name}: {what} exhausted ({needed} {unit} needed, {Math.Max(0, limit - used)} of {limit} {unit} left)");
        }
    }

    /// <summary>Counts an allocation that was placed.</summary>
    public void Take(GroupRequirements placed, Allocation? replaced) => _used = Without(replaced) + new QuotaUsage(placed.CpuMhz, placed.Cores, placed.MemoryMb);

    private QuotaUsage Without(Allocation? replaced) => replaced is { Terminal: false } ? _used - QuotaUsage.Of(replaced.Resources) : _used;
}
