using Actors.Connection.Answers;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Text;
using Actors.Deploy.Deploying;
using Actors.Ingress;

namespace Actors.Aspire.Deploying;

/// <summary>How far one version of a group is.</summary>
/// <param name="Problem">Why an instance fails; null: none does.</param>
/// <param name="Addresses">Where users reach it.</param>
internal sealed record GroupStatus(string Name, bool IsHealthy, string Text, string? Problem, IReadOnlyList<string> Addresses)
{
    /// <param name="firstIndex">The index before this deployment. Older instances were not replaced.</param>
    /// <param name="known">The nodes that are known in detail.</param>
    public static GroupStatus Of(TaskGroup group, ulong version, ulong firstIndex, IEnumerable<Allocation> allocations, IReadOnlyList<ApiNode>? known = null)
    {
        var current = allocations.Where(allocation => allocation.TaskGroup == group.Name && allocation.JobVersion == version).ToList();
        var healthy = current.FindAll(allocation => allocation is { ServerTerminal: false, ClientStatus: AllocationClientStatus.Running } && (allocation.Health?.Healthy ?? allocation.DeploymentId is null));
        var wanted = group.Count ?? 1;
        var isHealthy = healthy.Count >= wanted;
        var problem = isHealthy ? null : current.Where(IsFailing).OrderByDescending(allocation => allocation.CreateIndex).Select(RootCause.Of).FirstOrDefault(cause => cause is not null);
        var nodes = healthy.Count == 0 ? "" : " on " + string.Join(", ", healthy.Select(allocation => allocation.NodeName).Distinct().Order(StringComparer.Ordinal));
        var unchanged = isHealthy && healthy.TrueForAll(allocation => allocation.CreateIndex <= firstIndex) ? ", not replaced" : "";
        var text = $"{healthy.Count} of {wanted} healthy{nodes}{unchanged}{(problem is null ? "" : ". " + problem)}";
        return new GroupStatus(group.Name, isHealthy, text, problem, AddressesOf(group, healthy, known ?? []));
    }

    /// <summary>Instances that were healthy in their deployment may not work any more.</summary>
    /// <param name="reason">Why the region says that the group does not work, or null.</param>
    public GroupStatus With(string? reason) => IsHealthy && reason is not null ? this with { IsHealthy = false, Text = $"does not work. {reason}", Problem = reason } : this;

    // Checks also fail while an instance starts.
    private static bool IsFailing(Allocation allocation) =>
        allocation.Health is { Healthy: false } || (allocation.Health is null && allocation.TaskStates.Values.Any(task => task.Failed || task.Restarts > 0));

    // An address without a host answers on every node.
    private static IReadOnlyList<string> AddressesOf(TaskGroup group, IEnumerable<Allocation> instances, IReadOnlyList<ApiNode> nodes)
    {
        var ip = instances.SelectMany(allocation => allocation.Resources.Ports).Select(port => port.HostIp).Order(StringComparer.Ordinal).FirstOrDefault("");
        var host = HostText.Bracket(nodes.Aggregate(ip, (address, node) => RegionNodes.OutsideAddressOf(node, address)));
        return [.. group.Services.SelectMany(service => IngressMeta.Address.Read(service.Meta)?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [])
            .Select(address => address.Replace("://:", $"://{host}:", StringComparison.Ordinal))];
    }
}
