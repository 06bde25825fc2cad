using Actors.Client.Hosting;
using Actors.Contracts;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Ingress;

namespace Actors.Client.Fingerprints;

/// <summary>Puts together the node as it registers, from what was found and what was configured.</summary>
internal static class NodeComposer
{
    /// <summary>The node.</summary>
    /// <param name="options">How it is set up.</param>
    /// <param name="host">What the machine is and has.</param>
    /// <param name="drivers">What was found of each driver, and when that last changed.</param>
    public static Node Compose(
        NodeId id, string secret, ClientOptions options, HostFacts host, IReadOnlyDictionary<string, (DriverFingerprint Found, DateTimeOffset At)> drivers)
    {
        var attributes = new Dictionary<string, string>(host.Attributes, StringComparer.Ordinal);
        foreach (var (found, _) in drivers.Values)
        {
            if (!found.Detected) continue;
            foreach (var (name, value) in found.Attributes) attributes[name] = value;
        }

        foreach (var (name, value) in IngressPorts.AttributesOf(options.Services.Ingress.Proxy)) attributes[name] = value;
        NodeKeys.MaxKillTimeout.Write(attributes, options.MaxKillTimeout);
        ReleaseAttributes.AddTo(attributes);

        // Stored jobs have constraints on these two.
        NodeKeys.KeepsFiles.Write(attributes, true);
        NodeKeys.HasTools.Write(attributes, true);
        if (options.HttpAddress.Length > 0)
        {
            attributes["unique.advertise.address"] = options.HttpAddress;
            NodeKeys.HasImages.Write(attributes, true);
        }

        return new Node
        {
            Id = id,
            SecretId = secret,
            Name = options.NodeName,
            Datacenter = options.Datacenter,
            NodeClass = options.NodeClass,
            NodePool = options.NodePool,
            HttpAddress = options.HttpAddress,
            Attributes = attributes,
            Drivers = drivers.ToDictionary(d => d.Key, d => Info(d.Value.Found, d.Value.At)),
            Resources = new NodeResources
            {
                CpuMhz = host.CpuMhz,
                CpuCores = host.Cores,
                MemoryMb = host.MemoryMb,
                DiskMb = host.DiskMb,
                Networks = host.Networks,
                MinDynamicPort = options.MinDynamicPort,
                MaxDynamicPort = options.MaxDynamicPort,
            },
            Reserved = new NodeReservedResources
            {
                CpuMhz = options.ReservedCpuMhz,
                MemoryMb = options.ReservedMemoryMb,
                DiskMb = options.ReservedDiskMb,
                Ports = options.ReservedPorts,
                Cores = options.ReservedCores.Length == 0 ? null : options.ReservedCores,
            },
        };
    }

    private static DriverInfo Info(DriverFingerprint found, DateTimeOffset at) =>
        new(found.Detected, found.Healthy, found.Description, found.Attributes, at) { TaskSchema = found.TaskSchema };
}
