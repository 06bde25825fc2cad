using System.Globalization;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Drivers.Plugins.Protocol;

namespace Actors.Client.Devices;

/// <summary>The GPUs of Intel and AMD. The ID of each is its PCI address, because the number of its render node can change with a reboot.</summary>
/// <param name="root">The directory that has <c>dev</c> and <c>sys</c>.</param>
internal sealed class RenderNodes(string root, TimeProvider time) : IDeviceSource
{
    private const string Amd = "amd";

    private static readonly Dictionary<string, string> Vendors = new() { ["0x8086"] = "intel", ["0x1002"] = Amd };

    public string Name => "/dev/dri";

    public Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
    {
        var gpus = FindGpus();
        var models = gpus.GroupBy(gpu => (gpu.Vendor, Name: gpu.Read("product_name") ?? gpu.Read("device") ?? "unknown"));
        return Task.FromResult(new DeviceListing([.. models.Select(model => ToDevice(model.Key.Vendor, model.Key.Name, [.. model]))])
        {
            Statistics = gpus.Where(gpu => gpu.Vendor == Amd).ToDictionary(gpu => gpu.Id, StatisticsOf),
        });
    }

    public Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        var gpus = FindGpus().FindAll(gpu => ids.Contains(gpu.Id));
        var files = gpus.ConvertAll(gpu => new TaskDevice(gpu.File, $"/dev/dri/{Path.GetFileName(gpu.File)}"));

        // ROCm opens this file, and then uses the GPUs whose render nodes it can open.
        var compute = Path.Combine(root, "dev/kfd");
        if (gpus.Exists(gpu => gpu.Vendor == Amd) && File.Exists(compute)) files.Add(new TaskDevice(compute, "/dev/kfd"));
        return Task.FromResult(gpus.Count == ids.Count ? new DeviceGrant { Files = files } : null);
    }

    private List<Gpu> FindGpus()
    {
        var directory = Path.Combine(root, "dev/dri");
        if (!Directory.Exists(directory)) return [];
        var gpus =
            from file in Directory.GetFiles(directory, "renderD*").Order(StringComparer.Ordinal)
            let gpu = new Gpu(file, Path.Combine(root, "sys/class/drm", Path.GetFileName(file), "device"))
            where gpu.Vendor.Length > 0
            select gpu;
        return [.. gpus.DistinctBy(gpu => gpu.Id)];
    }

    private static NodeDevice ToDevice(string vendor, string name, List<Gpu> gpus)
    {
        var attributes = gpus.Min(gpu => gpu.Mebibytes("mem_info_vram_total")) is { } memory
            ? EquatableMap.Of((NodeDevice.MemoryAttribute, $"{memory} MiB"))
            : EquatableMap<string>.Empty;
        return new NodeDevice(vendor, GpuMeta.Type, name, [.. gpus.Select(gpu => new DeviceInstance(gpu.Id))], attributes);
    }

    private DeviceStats StatisticsOf(Gpu gpu) => DeviceStatistics.Create(
        time.GetUtcNow(),
        new(DeviceStatistics.Memory, gpu.Mebibytes("mem_info_vram_used"), "MiB", gpu.Mebibytes("mem_info_vram_total")),
        new(DeviceStatistics.Utilization, gpu.Number("gpu_busy_percent"), "%"));

    /// <param name="Facts">Its directory in sysfs.</param>
    private sealed record Gpu(string File, string Facts)
    {
        public string Id => Path.GetFileName(new DirectoryInfo(Facts).LinkTarget ?? File);

        /// <summary>"" for other vendors.</summary>
        public string Vendor => Vendors.GetValueOrDefault(Read("vendor") ?? "", "");

        public long? Mebibytes(string name) => Number(name) >> 20;

        public long? Number(string name) => long.TryParse(Read(name), CultureInfo.InvariantCulture, out var number) ? number : null;

        public string? Read(string name)
        {
            try
            {
                return System.IO.File.ReadAllText(Path.Combine(Facts, name)).Trim() is { Length: > 0 } text ? text : null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Each driver has other files, and a GPU that sleeps refuses some.
                return null;
            }
        }
    }
}
