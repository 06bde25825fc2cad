using System.Collections.Concurrent;
using System.Text.Json;
using Actors.Client.Hosting;
using Actors.Client.State;
using Actors.Contracts.Allocations;
using Actors.Contracts.Collections;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Contracts.Serialization;
using Actors.Drivers.Plugins;
using Actors.Drivers.Plugins.Protocol;
using Actors.Machine;

namespace Actors.Client.Devices;

/// <summary>The devices of this node. They are stored, so that a restarted agent offers the same ones before its first poll has ended.</summary>
internal sealed class NodeDevices
{
    private const string NvidiaPlugin = "nvidia-gpu";

    private readonly DeviceOptions _options;
    private readonly ClientStore _store;
    private readonly ConcurrentDictionary<IDeviceSource, DeviceInventory> _inventories = [];

    /// <param name="remembered">The allocations of the previous agent.</param>
    public NodeDevices(DeviceOptions options, IReadOnlyList<IDeviceSource> sources, ClientStore store, IEnumerable<AllocationRecord> remembered)
    {
        (_options, Sources, _store) = (options, sources, store);
        var held = remembered.Where(record => !record.Allocation.Terminal).SelectMany(record => DeviceHold.Of(record.Allocation)).Select(hold => hold.Key).ToList();
        foreach (var source in sources)
        {
            var lines = store.ReadFact(FactOf(source))?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];
            var stored = new DeviceInventory([.. lines.Select(line => JsonSerializer.Deserialize(line, ContractsJson.Default.NodeDevice)!)]);
            _inventories[source] = stored with { Unconfirmed = stored.Keys.Except(held).ToHashSet() };
        }
    }

    public IReadOnlyList<IDeviceSource> Sources { get; }

    /// <summary>The devices as the node registers them.</summary>
    public IReadOnlyList<NodeDevice> Offered =>
        [.. Sources.SelectMany(source => _inventories[source].Devices.Select(device => Configure(source, device))).Where(device => device.Instances.Count > 0)];

    /// <summary>The latest statistics of the offered devices that have some.</summary>
    public IEnumerable<(DeviceKey Key, DeviceStats Statistics)> Statistics =>
        from source in Sources
        let inventory = _inventories[source]
        from key in inventory.Keys
        let statistics = inventory.Latest.Statistics.GetValueOrDefault(key.Id)
        where statistics is not null && !_options.Gpus.Ignored.Contains(key.Id)
        select (key, statistics);

    /// <summary>Those that are ignored count too.</summary>
    public bool HasNvidiaGpus => _inventories.Values.SelectMany(inventory => inventory.Devices).Any(IsNvidiaGpu);

    /// <param name="plugins">All programs of the plugin directory.</param>
    public static IReadOnlyList<IDeviceSource> SourcesOf(ClientOptions options, IReadOnlyList<PluginDriver> plugins, TimeProvider time)
    {
        var ofDevices = plugins.Where(plugin => plugin.DeviceHost is not null).DistinctBy(plugin => plugin.Name).ToList();
        List<IDeviceSource> sources =
        [
            .. DeclaredDevices.SourcesOf(options.Devices.Declared),
            .. ofDevices.Select(plugin => new PluginDevices(plugin.Name, plugin.DeviceHost!, options.FingerprintInterval)),
        ];
        if (!options.Devices.Gpus.Detects || !OperatingSystem.IsLinux()) return sources;

        if (!ofDevices.Exists(plugin => plugin.Name == NvidiaPlugin)) sources.Add(new NvidiaGpus(() => HostPrograms.Find(NvidiaAccess.Smi), time));
        return [.. sources, new RenderNodes("/", time)];
    }

    /// <summary>The statistics of a task's devices. Those of a shared device include the other tasks.</summary>
    public IEnumerable<(DeviceKey Key, DeviceStats Statistics)> StatisticsOf(Allocation allocation, string task)
    {
        var holds = allocation.Resources.Tasks.TryGetValue(task, out var resources) ? DeviceHold.Of(resources) : [];
        return Statistics.IntersectBy(holds.Select(hold => hold.Key), device => device.Key);
    }

    /// <returns>Null if no source has listed the device.</returns>
    public IDeviceSource? FindSource(DeviceKey key) => Sources.FirstOrDefault(source => _inventories[source].Keys.Contains(key));

    /// <inheritdoc cref="DeviceInventory.Works"/>
    public bool Works(DeviceKey key) => _inventories.Values.Any(inventory => inventory.Works(key));

    /// <summary>Takes the result of a poll. The task completes when a change is stored.</summary>
    public Task TakeAsync(IDeviceSource source, DeviceListing listing)
    {
        var before = _inventories[source];
        var after = _inventories[source] = before.After(listing);
        if (before.Devices.SequenceEqual(after.Devices)) return Task.CompletedTask;
        var lines = after.Devices.Select(device => JsonSerializer.Serialize(device, ContractsJson.Default.NodeDevice));
        return _store.SaveFactAsync(FactOf(source), string.Join('\n', lines));
    }

    public DevicesFound Describe()
    {
        var attributes = new Dictionary<string, string>();
        DeviceKeys.Problems.Write(attributes, [.. Sources.Select(FindProblem).OfType<string>(), .. FindUnknownIgnored()]);
        var offered = Offered;
        DeviceKeys.LacksNvidiaToolkit.Write(attributes, offered.Any(IsNvidiaGpu) && !NvidiaAccess.HasToolkit());
        return new DevicesFound([.. offered], attributes.ToEquatableMap());
    }

    private static bool IsNvidiaGpu(NodeDevice device) => device is { Vendor: GpuMeta.Nvidia, IsGpu: true };

    private static string FactOf(IDeviceSource source) => $"devices {source.Name}";

    private string? FindProblem(IDeviceSource source)
    {
        if (_inventories[source] is not { Devices.Count: 0, Latest.Problem: { } problem }) return null;
        var advice = source switch
        {
            DeclaredDevices => "remove its declaration",
            PluginDevices => "remove its plugin",
            _ => "set client.gpus.detect = false",
        };
        return $"{problem.ReplaceLineEndings(" ").TrimEnd('.')}. If the node has no such device, {advice}.";
    }

    // An index would mean another GPU as soon as one is missing.
    private IEnumerable<string> FindUnknownIgnored()
    {
        var ids = Sources.SelectMany(source => _inventories[source].Keys).Where(key => key.Type == GpuMeta.Type).Select(key => key.Id).ToList();
        return ids.Count == 0 ? [] : _options.Gpus.Ignored.Except(ids)
            .Select(entry => $"client.gpus.ignore names \"{entry}\", but no GPU has that ID. Write one of these: {string.Join(", ", ids)}.");
    }

    private NodeDevice Configure(IDeviceSource source, NodeDevice device)
    {
        if (source is DeclaredDevices) return device;
        if (!device.IsGpu) return device with { Namespaces = OrNull(_options.PluginNamespaces) };

        var gpus = _options.Gpus;
        var keepsMemory = gpus.Memory is null || device.MemoryMb < DeviceQuantity.ParseMebibytes(gpus.Memory);
        return device with
        {
            Instances = [.. device.Instances.Where(instance => !gpus.Ignored.Contains(instance.Id))],
            Attributes = keepsMemory ? device.Attributes : device.Attributes.SetItem(NodeDevice.MemoryAttribute, gpus.Memory!),
            Shares = gpus.Shares,
            Namespaces = OrNull(gpus.Namespaces),
        };

        static EquatableList<string>? OrNull(IReadOnlyList<string> names) => names.Count == 0 ? null : [.. names];
    }
}
