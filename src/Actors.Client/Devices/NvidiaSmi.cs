using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers.Plugins.Protocol;

namespace Actors.Client.Devices;

/// <summary>Reads the answer of <c>nvidia-smi</c>. Attributes and statistics have the names of Nomad's NVIDIA plugin.</summary>
internal static class NvidiaSmi
{
    private const int MaxProblemLength = 300;

    // One unknown field fails the whole query, so these are only fields that old drivers have too.
    private static readonly string[] Fields =
    [
        "uuid", "name", "memory.total", "memory.used", "driver_version", "index", "pci.bus_id", "utilization.gpu", "utilization.memory",
        "temperature.gpu", "power.draw", "power.limit", "clocks.max.sm", "clocks.max.memory", "pcie.link.gen.max", "pcie.link.width.max",
        "display_mode", "persistence_mode",
        "ecc.errors.corrected.volatile.l1_cache", "ecc.errors.corrected.volatile.l2_cache", "ecc.errors.corrected.volatile.device_memory",
    ];

    /// <summary>What a failed GPU has in place of its values. Others in brackets, such as <c>[N/A]</c>, only mean that there is no value.</summary>
    private static readonly string[] Faults = ["[GPU requires reset]", "[GPU is lost]"];

    public static IReadOnlyList<string> Arguments { get; } = [$"--query-gpu={string.Join(',', Fields)}", "--format=csv,noheader,nounits"];

    /// <param name="output">Both outputs. With one GPU lost, newer versions print an error and still list the others.</param>
    /// <param name="findBar1">The MiB of a GPU's BAR1 by its PCI address, or null.</param>
    public static DeviceListing Parse(string output, int exitCode, DateTimeOffset now, Func<string, long?> findBar1)
    {
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .ToLookup(line => line.StartsWith("GPU-", StringComparison.Ordinal) && line.Contains(','));
        var gpus = lines[true].Select(line => new Gpu(line.Split(',', StringSplitOptions.TrimEntries))).DistinctBy(gpu => gpu.Id).ToList();
        var devices = gpus.GroupBy(gpu => gpu.Text("name") ?? "unknown").Select(model => ToDevice(model.Key, [.. model], findBar1));
        return new DeviceListing([.. devices], FindProblem(string.Join(' ', lines[false]), exitCode, gpus.Count))
        {
            Statistics = gpus.ToDictionary(gpu => gpu.Id, gpu => StatisticsOf(gpu, now)),
        };
    }

    private static string? FindProblem(string message, int exitCode, int gpus)
    {
        if (message.Length > 0) return $"nvidia-smi: {message[..Math.Min(message.Length, MaxProblemLength)]}";
        if (exitCode != 0) return $"nvidia-smi failed with exit code {exitCode}";
        return gpus == 0 ? "nvidia-smi lists no GPU" : null;
    }

    private static NodeDevice ToDevice(string model, List<Gpu> gpus, Func<string, long?> findBar1)
    {
        // Cards with the same name can differ in memory, and no reservation may exceed the smallest.
        var smallest = gpus.MinBy(gpu => gpu.Number("memory.total") ?? long.MaxValue)!;
        (string Name, string? Value)[] attributes =
        [
            ("memory", WithUnit(smallest.Number("memory.total"), "MiB")),
            ("power", WithUnit(smallest.Number("power.limit"), "W")),
            ("bar1", WithUnit(smallest.Text("pci.bus_id") is { } bus ? findBar1(bus) : null, "MiB")),
            ("cores_clock", WithUnit(smallest.Number("clocks.max.sm"), "MHz")),
            ("memory_clock", WithUnit(smallest.Number("clocks.max.memory"), "MHz")),
            ("pci_bandwidth", WithUnit(BandwidthOf(smallest), "MB/s")),
            ("driver_version", smallest.Text("driver_version")),
            ("display_state", smallest.Text("display_mode")),
            ("persistence_mode", smallest.Text("persistence_mode")),
        ];
        var known = attributes.Where(attribute => attribute.Value is not null).Select(attribute => KeyValuePair.Create(attribute.Name, attribute.Value!));
        return new NodeDevice(GpuMeta.Nvidia, GpuMeta.Type, model, [.. gpus.Select(ToInstance)], known.ToEquatableMap());
    }

    private static DeviceInstance ToInstance(Gpu gpu)
    {
        var fault = gpu.Values.Intersect(Faults).FirstOrDefault();
        return new DeviceInstance(gpu.Id, fault is null, fault is null ? null : $"nvidia-smi: {fault.Trim('[', ']')}") { Alias = gpu.Text("index") };
    }

    // The figures that Nomad's plugin reports, which constraints are written against: 1024 MB/s for a lane of PCIe 3, 2048 for PCIe 4.
    private static long? BandwidthOf(Gpu gpu) =>
        gpu.Number("pcie.link.gen.max") is >= 3 and var generation ? (generation - 2) * 1024 * gpu.Number("pcie.link.width.max") : null;

    private static string? WithUnit(long? number, string unit) => number is null ? null : $"{number} {unit}";

    private static DeviceStats StatisticsOf(Gpu gpu, DateTimeOffset now) => DeviceStatistics.Create(
        now,
        new(DeviceStatistics.Memory, gpu.Number("memory.used"), "MiB", gpu.Number("memory.total")),
        new(DeviceStatistics.Utilization, gpu.Number("utilization.gpu"), "%"),
        new("Memory utilization", gpu.Number("utilization.memory"), "%"),
        new("Power usage", gpu.Number("power.draw"), "W", gpu.Number("power.limit")),
        new("Temperature", gpu.Number("temperature.gpu"), "C"),
        new("ECC L1 errors", gpu.Number("ecc.errors.corrected.volatile.l1_cache"), "#"),
        new("ECC L2 errors", gpu.Number("ecc.errors.corrected.volatile.l2_cache"), "#"),
        new("ECC memory errors", gpu.Number("ecc.errors.corrected.volatile.device_memory"), "#"));

    private sealed record Gpu(string[] Values)
    {
        public string Id => Values[0];

        public string? Text(string field)
        {
            var value = Values.ElementAtOrDefault(Fields.IndexOf(field));
            return value is null or "" or "N/A" or ['[', ..] ? null : value;
        }

        public long? Number(string field) =>
            double.TryParse(Text(field), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? (long)Math.Round(number) : null;
    }
}
