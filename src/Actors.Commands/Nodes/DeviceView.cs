using Actors.Commands.Terminal;
using Actors.Contracts.Nodes;

namespace Actors.Commands.Nodes;

/// <summary>Devices and their use, for people.</summary>
internal static class DeviceView
{
    public static IEnumerable<(string Heading, string Text)> OfNode(ApiNode node, IReadOnlyList<ApiAllocation> allocations, bool verbose)
    {
        if (node.NodeResources?.Devices is not { Count: > 0 } models)
            yield break;
        var live = allocations.Where(allocation => allocation.ClientStatus is not ("complete" or "failed" or "lost")).ToList();
        var rows = models.SelectMany(model => model.Instances.Select(instance => RowOf(model, instance, live)));
        yield return ("Devices", Columns.Table([["Device", "ID", "Memory", "Status", "Jobs"], .. rows]));

        var attributes = models.SelectMany(model => model.Attributes.Select(value => Output.Row(NameOf(model), value.Name, value.Value.Text))).ToList();
        if (verbose && attributes.Count > 0)
            yield return ("Device Attributes", Columns.Table([["Device", "Attribute", "Value"], .. attributes]));
    }

    /// <returns>Null if the allocation holds no device.</returns>
    public static string? OfAllocation(ApiAllocation allocation)
    {
        var rows = HoldsOf(allocation).Select(found => Output.Row(found.Task, NameOf(found.Model), found.Hold.Key.Id, Describe(found.Hold.Load))).ToList();
        return rows.Count == 0 ? null : Columns.Table([["Task", "Device", "ID", "Use"], .. rows]);

        static string Describe(DeviceLoad load)
        {
            if (load.Exclusive > 0)
                return "exclusive";
            return load.MemoryMb > 0 ? $"shared, {load.MemoryMb} MiB reserved" : "shared";
        }
    }

    /// <returns>Null if no device has statistics.</returns>
    public static string? Statistics(IReadOnlyList<ApiDevices> models)
    {
        var rows = (
            from model in models
            from instance in model.InstanceStats
            where instance.Value.Stats is not null
            from reading in instance.Value.Stats!.Attributes
            let total = reading.Value.Total is { } limit ? $" of {limit}" : ""
            select Output.Row(instance.Name, reading.Name, $"{reading.Value.Value}{total} {reading.Value.Unit}".TrimEnd(' ', '#'))).ToList();
        return rows.Count == 0 ? null : Columns.Table([["ID", "Statistic", "Value"], .. rows]);
    }

    private static IReadOnlyList<string> RowOf(ApiDevices model, ApiDeviceInstance instance, List<ApiAllocation> live)
    {
        var key = new DeviceKey(model.Vendor, model.Type, model.Name, instance.Id);
        var holders = live.Where(allocation => HoldsOf(allocation).Any(found => found.Hold.Key == key)).ToList();
        var load = DeviceLoad.Sum(holders.SelectMany(HoldsOf).Select(found => found.Hold), key);
        var memory = DeviceQuantity.ParseMebibytes(model.Attributes.Find(NodeDevice.MemoryAttribute)?.Text);
        var status = instance.Healthy ? load.Describe((int)model.Shares, memory) : $"unhealthy: {instance.HealthDescription}";
        var jobs = string.Join(", ", holders.Select(allocation => allocation.JobId).Distinct().Order(StringComparer.Ordinal));
        return Output.Row(NameOf(model), instance.Id, memory is null ? "" : $"{memory} MiB", status, jobs);
    }

    private static IEnumerable<(string Task, ApiDevices Model, DeviceHold Hold)> HoldsOf(ApiAllocation allocation)
    {
        if (allocation.AllocatedResources is not { } resources)
            return [];
        return
            from task in resources.Tasks
            from model in task.Value.Devices
            from id in model.DeviceIds
            select (task.Name, model, new DeviceHold(new DeviceKey(model.Vendor, model.Type, model.Name, id), DeviceLoad.Of(model.Shared, (int)model.MemoryMb)));
    }

    private static string NameOf(ApiDevices model) => $"{model.Vendor}/{model.Type}/{model.Name}";
}
