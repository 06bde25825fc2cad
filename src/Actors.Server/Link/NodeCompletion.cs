using System.Text.Json;
using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;

namespace Actors.Server.Link;

/// <summary>
/// Completes what a client says about its node. The serializer sets whatever the JSON leaves out to null, also where the record has a
/// default, and the node's rules threw for it.
/// </summary>
internal static class NodeCompletion
{
    private static readonly Node Defaults = new() { Id = default, Name = "", Resources = new NodeResources { CpuMhz = 0, MemoryMb = 0, DiskMb = 0 } };

    /// <summary>The node with defaults in place of what is missing.</summary>
    /// <exception cref="JsonException">Something without a default is missing: the message names it.</exception>
    public static Node Complete(Node node) => node with
    {
        Name = node.Name ?? "",
        SecretId = node.SecretId ?? "",
        Datacenter = node.Datacenter ?? Defaults.Datacenter,
        NodePool = node.NodePool ?? Defaults.NodePool,
        NodeClass = node.NodeClass ?? "",
        HttpAddress = node.HttpAddress ?? "",
        Attributes = Texts(node.Attributes),
        Meta = Texts(node.Meta),
        Drivers = Entries(node.Drivers, (_, driver) => driver with { HealthDescription = driver.HealthDescription ?? "", Attributes = Texts(driver.Attributes) }),
        HostVolumes = Entries(node.HostVolumes, (name, volume) => volume with { Path = Required(volume.Path, $"HostVolumes.{name}.Path") }),
        VolumeCopies = node.VolumeCopies?.Where(copy => copy is { VolumeId: not null, Path: not null }).ToEquatableList(),
        KeptRuns = node.KeptRuns?.Where(run => run is { Id: not null, Group: not null, Task: not null }).ToEquatableList(),
        CsiPlugins = node.CsiPlugins?.Where(plugin => plugin is { PluginId: not null, Provider: not null }).ToEquatableList(),
        CsiMounts = node.CsiMounts?.Where(mount => mount is { Namespace: not null, VolumeId: not null, Access: not null }).ToEquatableList(),
        Resources = Complete(Required(node.Resources, "Resources")),
        Reserved = node.Reserved is { } reserved ? reserved with { Ports = reserved.Ports ?? "" } : Defaults.Reserved,
        StatusDescription = "",
        ComputedClass = "",
        Events = [],
    };

    private static NodeResources Complete(NodeResources resources) => resources with
    {
        Networks = [.. (resources.Networks ?? []).Select(Complete)],
        MinDynamicPort = resources.MinDynamicPort > 0 ? resources.MinDynamicPort : Defaults.Resources.MinDynamicPort,
        MaxDynamicPort = resources.MaxDynamicPort > 0 ? resources.MaxDynamicPort : Defaults.Resources.MaxDynamicPort,
        Devices = resources.Devices is { } devices ? devices.Select(Complete).ToEquatableList() : null,
    };

    private static NodeNetwork Complete(NodeNetwork? network, int index) =>
        Required(network, $"Resources.Networks[{index}]") with
        {
            Mode = network!.Mode ?? "host",
            Device = network.Device ?? "",
            Ip = Required(network.Ip, $"Resources.Networks[{index}].Ip"),
            Cidr = network.Cidr ?? "",
            Alias = network.Alias ?? "default",
        };

    private static NodeDevice Complete(NodeDevice? device, int index)
    {
        var place = $"Resources.Devices[{index}]";
        return Required(device, place) with
        {
            Vendor = Required(device!.Vendor, $"{place}.Vendor"),
            Type = Required(device.Type, $"{place}.Type"),
            Name = Required(device.Name, $"{place}.Name"),
            Instances = (device.Instances ?? EquatableList<DeviceInstance>.Empty).Select((instance, i) => instance with { Id = Required(instance.Id, $"{place}.Instances[{i}].Id") }).ToEquatableList(),
            Attributes = device.Attributes ?? EquatableMap<string>.Empty,
        };
    }

    private static Dictionary<string, string> Texts(IReadOnlyDictionary<string, string>? map) => Entries(map, (_, value) => value);

    private static Dictionary<string, T> Entries<T>(IReadOnlyDictionary<string, T>? map, Func<string, T, T> complete) where T : class =>
        (map ?? new Dictionary<string, T>()).Where(entry => entry.Value is not null).ToDictionary(entry => entry.Key, entry => complete(entry.Key, entry.Value));

    private static T Required<T>(T? value, string place) where T : class => value ?? throw new JsonException($"node_json: {place} is missing");
}
