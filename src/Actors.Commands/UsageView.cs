using System.Globalization;
using Actors.Commands.Nodes;
using Actors.Commands.Terminal;

namespace Actors.Commands;

/// <summary>What is in use, for people.</summary>
internal static class UsageView
{
    /// <summary>What each task of an allocation uses.</summary>
    public static string Tasks(ApiAllocationUsage usage) => Columns.Table([
        ["Task", "CPU", "Memory", "RSS", "Cache"],
        .. usage.Tasks.Select(task =>
        {
            var (cpu, memory) = (task.Value.ResourceUsage?.CpuStats, task.Value.ResourceUsage?.MemoryStats);
            return Output.Row(
                task.Name, $"{Rounded(cpu?.TotalTicks)} MHz ({Rounded(cpu?.Percent)} %)", Size(memory?.Usage), Size(memory?.Rss), Size(memory?.Cache));
        })]);

    /// <summary>What of a machine is in use: headings and texts.</summary>
    public static IEnumerable<(string Heading, string Text)> Host(ApiHostUsage usage)
    {
        yield return ("Host Resource Utilization", Columns.Pairs([
            ("CPU", $"{Rounded(usage.CpuTicksConsumed)} MHz"),
            ("Memory", $"{Size(usage.Memory?.Used)} of {Size(usage.Memory?.Total)}"),
            ("Uptime", TimeSpan.FromSeconds(usage.Uptime).ToString("c", CultureInfo.InvariantCulture)),
        ]));
        yield return ("CPU Stats", Columns.Table([
            ["CPU", "User", "System", "Idle"],
            .. usage.Cpu.Select(core => Output.Row(core.Cpu, $"{Rounded(core.User)} %", $"{Rounded(core.System)} %", $"{Rounded(core.Idle)} %"))]));
        yield return ("Disk Stats", Columns.Table([
            ["Mountpoint", "Size", "Used", "Available", "Used Percent", "Inodes Percent"],
            .. usage.DiskStats.Select(disk => Output.Row(
                disk.Mountpoint, Size(disk.Size), Size(disk.Used), Size(disk.Available), $"{Rounded(disk.UsedPercent)} %",
                    $"{Rounded(disk.InodesUsedPercent)} %"))]));
        if (DeviceView.Statistics(usage.DeviceStats) is { } devices)
            yield return ("Device Stats", devices);
    }

    private static string Rounded(double? number) => (number ?? 0).ToString("0.#", CultureInfo.InvariantCulture);

    public static string Size(long? bytes) => (bytes ?? 0) switch
    {
        < 1024L * 1024 and var small => string.Create(CultureInfo.InvariantCulture, $"{small / 1024.0:0.#} KiB"),
        < 1024L * 1024 * 1024 and var middle => string.Create(CultureInfo.InvariantCulture, $"{middle / 1048576.0:0.#} MiB"),
        var large => string.Create(CultureInfo.InvariantCulture, $"{large / 1073741824.0:0.#} GiB"),
    };
}
