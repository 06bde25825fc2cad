using System.Globalization;
using Actors.Api.Csi;
using Actors.Api.Models;
using Actors.Contracts.Nodes;
using Actors.State.Access;

namespace Actors.Api.Mapping;

/// <summary>Nodes in Nomad's shape.</summary>
internal static class NodeMapping
{
    /// <param name="withOs">With the attribute that names its operating system (<c>?os</c>).</param>
    /// <param name="withResources">With what it has (<c>?resources</c>).</param>
    public static NodeListStub ToStub(Node node, bool withOs, bool withResources) => new()
    {
        Address = Host(node.HttpAddress),
        Id = node.Id.ToString(),
        Attributes = withOs && node.Attributes.TryGetValue("os.name", out var os) ? new Dictionary<string, string> { ["os.name"] = os } : null,
        Datacenter = node.Datacenter,
        Name = node.Name,
        NodePool = node.NodePool,
        NodeClass = node.NodeClass,
        Version = Version(node),
        Drain = node.Drain is not null,
        SchedulingEligibility = Wire.Word(node.Eligibility),
        Status = Wire.Word(node.Status),
        StatusDescription = DescribeStatus(node),
        CopiedTo = NodeKeys.CopiedTo.Read(node.Attributes),
        ClockOffset = NodeKeys.ClockOffset.Read(node.Attributes),
        Drivers = Drivers(node),
        HostVolumes = HostVolumes(node),
        NodeResources = withResources ? Resources(node) : null,
        ReservedResources = withResources ? Reserved(node) : null,
        LastDrain = LastDrain(node),
        CreateIndex = node.CreateIndex,
        ModifyIndex = node.ModifyIndex,
    };

    /// <summary>A node without the volumes of namespaces that the caller may not see.</summary>
    public static Node VisibleTo(Rights rights, Node node)
    {
        if (rights.IsManagement || node.HostVolumes.Count == 0) return node;
        var hidden = node.HostVolumes.Where(volume => volume.Value.Namespace is { Length: > 0 } home && !Requirement.InNamespace(home, Capabilities.HostVolumeRead).IsMetBy(rights)).Select(volume => volume.Key).ToHashSet();
        return hidden.Count == 0 ? node : node with { HostVolumes = node.HostVolumes.Where(volume => !hidden.Contains(volume.Key)).ToDictionary() };
    }

    /// <summary>A node, whole. Its secret is never shown.</summary>
    public static NodeModel ToModel(Node node) => new()
    {
        Id = node.Id.ToString(),
        Datacenter = node.Datacenter,
        Name = node.Name,
        HttpAddr = node.HttpAddress,
        Attributes = node.Attributes,
        NodeResources = Resources(node),
        ReservedResources = Reserved(node),
        Resources = new ResourcesModel
        {
            Cpu = node.Resources.CpuMhz,
            MemoryMb = node.Resources.MemoryMb,
            DiskMb = node.Resources.DiskMb,
            Networks = Networks(node),
        },
        Reserved = new ResourcesModel
        {
            Cpu = node.Reserved.CpuMhz,
            MemoryMb = node.Reserved.MemoryMb,
            DiskMb = node.Reserved.DiskMb,
            Networks = null,
        },
        CsiControllerPlugins = CsiMapping.ControllersOf(node),
        CsiNodePlugins = CsiMapping.NodeServicesOf(node),
        Links = new Dictionary<string, string>(),
        Meta = node.Meta,
        NodePool = node.NodePool,
        NodeClass = node.NodeClass,
        ComputedClass = node.ComputedClass,
        DrainStrategy = node.Drain is { } drain ? ToModel(drain) : null,
        Drain = node.Drain is not null,
        SchedulingEligibility = Wire.Word(node.Eligibility),
        Status = Wire.Word(node.Status),
        StatusDescription = DescribeStatus(node),
        StatusUpdatedAt = node.StatusUpdatedAt,
        Events = [.. node.Events.Select(e => new NodeEventModel { Message = e.Message, Subsystem = e.Subsystem, Details = e.Details, Timestamp = e.At, CreateIndex = e.CreateIndex })],
        Drivers = Drivers(node),
        LastDrain = LastDrain(node),
        HostVolumes = HostVolumes(node),
        HostNetworks = node.Resources.Networks
            .GroupBy(n => n.Alias, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => new HostNetworkModel { Name = g.Key, Cidr = g.First().Cidr, Interface = g.First().Device }),
        CreateIndex = node.CreateIndex,
        ModifyIndex = node.ModifyIndex,
    };

    private static DrainStrategyModel ToModel(DrainStrategy drain) => new()
    {
        Deadline = drain.Deadline switch { null => 0, { Ticks: 0 } => -1, { } deadline => Wire.Nanoseconds(deadline) },
        IgnoreSystemJobs = drain.IgnoreSystemJobs,
        ForceDeadline = drain.Deadline is { Ticks: > 0 } wait ? drain.StartedAt + wait : null,
        StartedAt = drain.StartedAt,
    };

    private static DrainMetadataModel? LastDrain(Node node) => node.LastDrain is { } drain
        ? new DrainMetadataModel { StartedAt = drain.StartedAt, UpdatedAt = drain.UpdatedAt, Status = Wire.Word(drain.Status), Meta = drain.Meta }
        : null;

    private static Dictionary<string, DriverInfoModel> Drivers(Node node) => node.Drivers.ToDictionary(
        d => d.Key,
        d => new DriverInfoModel
        {
            Attributes = d.Value.Attributes,
            Detected = d.Value.Detected,
            Healthy = d.Value.Healthy,
            HealthDescription = d.Value.HealthDescription,
            UpdateTime = d.Value.UpdateTime,
        });

    private static Dictionary<string, HostVolumeModel>? HostVolumes(Node node) => node.HostVolumes.Count == 0
        ? null
        : node.HostVolumes.ToDictionary(v => v.Key, v => new HostVolumeModel { Name = v.Key, Path = v.Value.Path, ReadOnly = v.Value.ReadOnly, Id = v.Value.Id ?? "" });

    private static NodeResourcesModel Resources(Node node) => new()
    {
        Cpu = new NodeCpuModel(node.Resources.CpuMhz, node.Resources.CpuCores, [.. node.ReservableCores]),
        Memory = new NodeMemoryModel(node.Resources.MemoryMb),
        Disk = new NodeDiskModel(node.Resources.DiskMb),
        Networks = Networks(node),
        NodeNetworks = [.. node.Resources.Networks.Select(n => new NodeNetworkModel(n.Mode, n.Device, "", n.MBits, [new NodeAddressModel(n.Ip.Contains(':') ? "ipv6" : "ipv4", n.Alias, n.Ip, "", "")]))],
        Devices = node.Resources.Devices is { Count: > 0 } devices ? [.. devices.Select(Device)] : null,
        MinDynamicPort = node.Resources.MinDynamicPort,
        MaxDynamicPort = node.Resources.MaxDynamicPort,
    };

    private static NodeDeviceModel Device(NodeDevice device) => new(
        device.Vendor,
        device.Type,
        device.Name,
        [.. device.Instances.Select(i => new DeviceInstanceModel(i.Id, i.Healthy, i.HealthDescription ?? ""))],
        device.Attributes.ToDictionary(a => a.Key, a => DeviceAttribute(a.Value)))
    {
        Shares = device.Shares,
    };

    private static DeviceAttributeModel DeviceAttribute(string text)
    {
        var words = text.Split(' ', 2);
        var isNumber = words.Length == 1 || DeviceQuantity.TryParse(text, out _);
        return isNumber && long.TryParse(words[0], CultureInfo.InvariantCulture, out var number)
            ? new DeviceAttributeModel(text) { Int = number, Unit = words.ElementAtOrDefault(1) ?? "" }
            : new DeviceAttributeModel(text);
    }

    private static NodeReservedModel Reserved(Node node) => new()
    {
        Cpu = new NodeReservedCpuModel(node.Reserved.CpuMhz, node.Reserved.Cores is null ? null : [.. Enumerable.Range(0, node.Resources.CpuCores).Except(node.ReservableCores)]),
        Memory = new NodeMemoryModel(node.Reserved.MemoryMb),
        Disk = new NodeDiskModel(node.Reserved.DiskMb),
        Networks = new NodeReservedNetworksModel(node.Reserved.Ports),
    };

    private static List<NetworkModel> Networks(Node node) =>
        [.. node.Resources.Networks.Select(n => new NetworkModel { Mode = n.Mode, Device = n.Device, Cidr = n.Cidr, Ip = n.Ip, MBits = n.MBits })];

    private static string DescribeStatus(Node node) =>
        node.Status == NodeStatus.Ready && node.IsRefused() ? NodeRefusal.Describe(node) : node.StatusDescription;

    private static string Version(Node node) => NodeKeys.Version.Read(node.Attributes) ?? node.Attributes.GetValueOrDefault("nomad.version", "");

    private static string Host(string address)
    {
        var colon = address.LastIndexOf(':');
        return colon > 0 ? address[..colon].Trim('[', ']') : address;
    }
}
