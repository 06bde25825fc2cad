using Actors.Contracts.Nodes;
using Actors.State;
using Actors.Web.Access;

namespace Actors.Web.Nodes;

/// <param name="Status">How much of it is reserved, or why it is unhealthy.</param>
/// <param name="Jobs">Those of its holders that the reader may see.</param>
public sealed record DeviceRow(string Name, string Id, bool IsHealthy, string Status, IReadOnlyList<string> Jobs)
{
    public static IEnumerable<DeviceRow> Of(RegionState state, PageAccess may, Node node)
    {
        var live = state.AllocationsOfNode(node.Id).Where(allocation => !allocation.ClientTerminal);
        foreach (var device in node.Resources.Devices ?? [])
        {
            var name = device.MemoryMb is { } memory ? $"{device} ({memory} MiB)" : device.ToString();
            foreach (var instance in device.Instances)
            {
                var key = DeviceKey.Of(device, instance.Id);
                var holders = live.Where(allocation => DeviceHold.Of(allocation).Any(hold => hold.Key == key)).ToList();
                var use = DeviceLoad.Sum(holders.SelectMany(DeviceHold.Of), key).Describe(device.Shares, device.MemoryMb);
                var jobs = holders.Select(allocation => allocation.JobId).Where(job => may.Sees(job.Namespace)).Select(job => job.Id);
                var status = instance.Healthy ? use : $"unhealthy: {instance.HealthDescription}";
                yield return new DeviceRow(name, instance.Id, instance.Healthy, status, [.. jobs.Distinct().Order(StringComparer.Ordinal)]);
            }
        }
    }
}
