using System.Globalization;
using Actors.Commands.Terminal;

namespace Actors.Commands.Nodes;

/// <summary>A node for people.</summary>
internal static class NodeView
{
    /// <summary>The node's own facts.</summary>
    public static string Facts(ApiNode node)
    {
        var drivers = node.Drivers.Where(driver => driver.Value.Detected).Select(driver => driver.Name + (driver.Value.Healthy ? "" : " (unhealthy)")).ToList();
        var plugins = node.CsiControllerPlugins.Concat(node.CsiNodePlugins).Select(plugin => plugin.Name + (plugin.Value.Healthy ? "" : " (unhealthy)"));
        (string, string)[] storage = plugins.Any() ? [("CSI Plugins", string.Join(",", plugins.Distinct()))] : [];
        return Columns.Pairs([
            ("ID", node.Id),
            ("Name", node.Name),
            ("Node Pool", node.NodePool),
            ("Class", node.NodeClass),
            ("DC", node.Datacenter),
            ("Drain", node.DrainStrategy is { } drain ? $"true{Until(drain)}" : node.Drain ? "true" : "false"),
            ("Eligibility", node.SchedulingEligibility),
            ("Status", node.Status + (node.StatusDescription is { Length: > 0 } why ? $" ({why})" : "")),
            ("Host Volumes", string.Join(",", node.HostVolumes.Select(volume => volume.Name))),
            .. storage,
            ("Drivers", string.Join(",", drivers)),
        ]);
    }

    /// <summary>The sections between the facts and the allocations: heading and text.</summary>
    public static IEnumerable<(string Heading, string Text)> Sections(ApiNode node, IReadOnlyList<ApiAllocation> allocations, bool verbose, TimeProvider clock)
    {
        if (verbose || node.Drivers.Any(driver => driver.Value.Detected && !driver.Value.Healthy))
            yield return ("Drivers", Drivers(node, clock));
        if (Events(node, verbose, clock) is { } events)
            yield return ("Node Events", events);
        yield return ("Allocated Resources", Allocated(node, allocations));
        foreach (var section in DeviceView.OfNode(node, allocations, verbose))
            yield return section;
        if (!verbose)
            yield break;
        yield return ("Attributes", Columns.Pairs(node.Attributes.Select(attribute => (attribute.Name, attribute.Value))));
        yield return ("Meta", Columns.Pairs(node.Meta.Select(entry => (entry.Name, entry.Value))));
    }

    private static string Until(ApiDrain drain) =>
        drain.ForceDeadline is { Length: > 0 } deadline && !deadline.StartsWith("0001", StringComparison.Ordinal) ? $"; until {deadline}" : "";

    private static string Drivers(ApiNode node, TimeProvider clock) => Columns.Table([
        ["Driver", "Detected", "Healthy", "Message", "Time"],
        .. node.Drivers.Select(driver => Output.Row(
            driver.Name,
            driver.Value.Detected ? "true" : "false",
            driver.Value.Healthy ? "true" : "false",
            driver.Value.HealthDescription,
            Times.Show(driver.Value.UpdateTime, clock)))]);

    private static string? Events(ApiNode node, bool verbose, TimeProvider clock)
    {
        var events = node.Events.Reverse().ToList();
        if (events.Count == 0)
            return null;
        return Columns.Table([
            verbose ? ["Time", "Subsystem", "Message", "Details"] : ["Time", "Subsystem", "Message"],
            .. events.Select(happened =>
            {
                string[] row = [Times.Show(happened.Timestamp, clock), happened.Subsystem, happened.Message];
                return verbose ? Output.Row([.. row, string.Join(",", happened.Details.Select(detail => $"{detail.Name}: {detail.Value}"))]) : Output.Row(row);
            })]);
    }

    private static string Allocated(ApiNode node, IReadOnlyList<ApiAllocation> allocations)
    {
        long cpu = 0, memory = 0, disk = 0;
        foreach (var allocation in allocations.Where(allocation => allocation.ClientStatus is not ("complete" or "failed" or "lost")))
        {
            if (allocation.AllocatedResources is not { } resources)
                continue;
            disk += resources.Shared?.DiskMb ?? 0;
            foreach (var task in resources.Tasks)
            {
                cpu += task.Value.Cpu?.CpuShares ?? 0;
                memory += task.Value.Memory?.MemoryMb ?? 0;
            }
        }

        var whole = node.NodeResources;
        var reserved = node.ReservedResources;
        var totalCpu = (whole?.Cpu?.CpuShares ?? 0) - (reserved?.Cpu?.CpuShares ?? 0);
        var totalMemory = (whole?.Memory?.MemoryMb ?? 0) - (reserved?.Memory?.MemoryMb ?? 0);
        var totalDisk = (whole?.Disk?.DiskMb ?? 0) - (reserved?.Disk?.DiskMb ?? 0);
        return Columns.Table([
            ["CPU", "Memory", "Disk"],
            [$"{cpu}/{totalCpu} MHz", $"{Size(memory)}/{Size(totalMemory)}", $"{Size(disk)}/{Size(totalDisk)}"]]);
    }

    /// <summary>An amount of MiB in the unit that suits it.</summary>
    public static string Size(long mebibytes) => mebibytes switch
    {
        0 => "0 B",
        < 1024 => string.Create(CultureInfo.InvariantCulture, $"{mebibytes} MiB"),
        < 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{mebibytes / 1024.0:0.0#} GiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{mebibytes / (1024.0 * 1024):0.0#} TiB"),
    };
}
