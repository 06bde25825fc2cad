using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Reflection;
using System.Runtime.InteropServices;
using Actors.Client.Hosting;
using Actors.Contracts.Allocations;
using Actors.Contracts.Nodes;
using Actors.Drivers.Processes;
using Actors.Machine;

namespace Actors.Client.Fingerprints;

/// <summary>Looks at the machine: processor, memory, disk, network, kernel, operating system. Cheap: a few small files.</summary>
internal static class HostFingerprint
{
    // Where neither the kernel nor the processor tells a frequency, as on some virtual machines.
    private const double AssumedMhz = 2000;

    private const long Mib = 1024 * 1024;
    private const long SmallDisk = 8 * 1024 * Mib;

    /// <summary>Looks now.</summary>
    /// <param name="live">The allocations that have not ended.</param>
    /// <param name="meshAddress">It is not lost while the tunnel is down.</param>
    public static async Task<HostFacts> TakeAsync(
        ClientOptions options,
        NetworkFingerprint own,
        AllocationFootprints footprints,
        IReadOnlyList<Allocation> live,
        string? meshAddress,
        CancellationToken cancellationToken)
    {
        var attributes = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var (mhz, cores) = Cpu(attributes, options);
        var memory = Memory(attributes, options);
        Kernel(attributes);
        var updates = UpdateFingerprint.TakeAsync(attributes.GetValueOrDefault("kernel.version", ""), cancellationToken);
        CertificateFingerprint.Take(attributes, options);
        NodeKeys.DiskFill.Write(attributes, Machine.DiskFill.Of(options.DataDir));
        var disk = Storage(attributes, options.DataDir, free => footprints.Written(live, free));
        IReadOnlyList<NodeNetwork> networks = [.. Networks(attributes, options), .. await own.TakeAsync(attributes, cancellationToken).ConfigureAwait(false)];
        NodeKeys.LostAddresses.Write(attributes, [.. AllocationFootprints.LostAddresses(live, networks).Where(address => address != meshAddress)]);
        attributes["unique.hostname"] = Environment.MachineName;
        attributes["nomad.version"] = NomadVersion;
        if (Revision is { Length: > 0 } revision) attributes["nomad.revision"] = revision;
        NodeKeys.Version.Write(attributes, Version[0]);
        attributes["nomad.service_discovery"] = "true";
        NodeKeys.CreatesVolumes.Write(attributes, true);
        NodeKeys.TransfersVolumes.Write(attributes, ThisMachine.HasNamespaces);
        NodeKeys.CopiesVolumes.Write(attributes, ThisMachine.HasNamespaces);
        foreach (var (name, value) in await updates.ConfigureAwait(false)) attributes[name] = value;
        return new HostFacts(attributes, mhz, cores, memory, disk, networks);
    }

    /// <summary>The Nomad version whose API this client's servers speak: constraints of jobs written for it look at this.</summary>
    private const string NomadVersion = "2.0.5";

    /// <summary>The number of this client's version, and its commit if the build named it.</summary>
    private static string[] Version { get; } =
        Assembly.GetExecutingAssembly().GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+', 2);

    private static string? Revision => Version.ElementAtOrDefault(1);

    private static (int Mhz, int Cores) Cpu(SortedDictionary<string, string> attributes, ClientOptions options)
    {
        var cores = Environment.ProcessorCount;
        var mhz = ThisMachine.Facts.ReadCpuMhz() ?? AssumedMhz;
        var total = options.CpuTotalComputeMhz > 0 ? options.CpuTotalComputeMhz : (int)(mhz * cores);
        attributes["cpu.arch"] = Architecture;
        attributes["cpu.numcores"] = Text(cores);
        attributes["cpu.reservablecores"] = Text(cores);
        attributes["cpu.frequency"] = Text((long)mhz);
        attributes["cpu.totalcompute"] = Text(total);
        attributes["cpu.usablecompute"] = Text(Math.Max(0, total - options.ReservedCpuMhz));
        return (total, cores);
    }

    private static int Memory(SortedDictionary<string, string> attributes, ClientOptions options)
    {
        var bytes = options.MemoryTotalMb > 0 ? options.MemoryTotalMb * 1024L * 1024 : ThisMachine.Facts.ReadMemory().Total;
        attributes["memory.totalbytes"] = Text(bytes);
        return (int)(bytes / 1024 / 1024);
    }

    private static void Kernel(SortedDictionary<string, string> attributes)
    {
        attributes["kernel.arch"] = RuntimeInformation.OSArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => "x86_64",
            System.Runtime.InteropServices.Architecture.Arm64 => "aarch64",
            var other => other.ToString().ToLowerInvariant(),
        };
        attributes["arch"] = Architecture;
        attributes["os.signals"] = string.Join(',', Signals.Names.Where(name => ThisMachine.Supervision.Knows(Signals.Number(name))));
        ThisMachine.Facts.Describe(attributes);
    }

    private static string Architecture => RuntimeInformation.OSArchitecture switch
    {
        System.Runtime.InteropServices.Architecture.X64 => "amd64",
        System.Runtime.InteropServices.Architecture.Arm64 => "arm64",
        System.Runtime.InteropServices.Architecture.X86 => "386",
        var other => other.ToString().ToLowerInvariant(),
    };

    /// <param name="written">What allocations have written, for the free space.</param>
    private static int Storage(SortedDictionary<string, string> attributes, string dataDir, Func<long, long> written)
    {
        Directory.CreateDirectory(dataDir);
        var drive = new DriveInfo(Path.GetFullPath(dataDir));
        attributes["unique.storage.volume"] = ThisMachine.Facts.FileSystemOf(drive.Name).Device;
        attributes["unique.storage.bytestotal"] = Text(drive.TotalSize);
        // Rounded, so that the node is not registered again for every file that is written.
        var free = drive.AvailableFreeSpace;
        var step = free < SmallDisk ? 256 * Mib : 1024 * Mib;
        var rounded = free / step * step;
        attributes["unique.storage.bytesfree"] = Text(rounded);
        return (int)Math.Min(int.MaxValue, (free + written(rounded)) / step * step / Mib);
    }

    private static IReadOnlyList<NodeNetwork> Networks(SortedDictionary<string, string> attributes, ClientOptions options)
    {
        var interfaces = HostInterfaces.List();
        var name = options.NetworkInterface.Length > 0 ? options.NetworkInterface : ThisMachine.Facts.FindDefaultInterface();
        var chosen = interfaces.FirstOrDefault(i => i.Name == name)
            ?? (options.NetworkInterface.Length > 0
                ? throw new InvalidOperationException(ConfiguredInterface.DescribeMissing(name!, interfaces))
                : interfaces.FirstOrDefault(i => i.NetworkInterfaceType != NetworkInterfaceType.Loopback && i.GetIPProperties().UnicastAddresses.Any(a => a.Address.Equals(OwnAddress(options))))
                    ?? interfaces.FirstOrDefault(i => i.Name == Ipv6Addresses.FindDefaultInterface())
                    ?? interfaces.FirstOrDefault(i => i.NetworkInterfaceType == NetworkInterfaceType.Loopback));
        var (address, prefixLength) = AddressOf(chosen);
        var ip = options.NetworkIp.Length > 0 ? options.NetworkIp : address.ToString();
        NodeKeys.IpAddress.Write(attributes, ip);
        if (options.Networks.Mesh.Mode == Mesh.MeshMode.Off && ThisMachine.HasNamespaces && chosen?.Supports(NetworkInterfaceComponent.IPv4) == true)
            NodeKeys.Mtu.Write(attributes, chosen.GetIPProperties().GetIPv4Properties().Mtu);
        var speed = chosen is { Speed: > 0 } ? (int)Math.Min(int.MaxValue, chosen.Speed / 1_000_000) : 1000;
        return [new NodeNetwork("host", chosen?.Name ?? "lo", ip, $"{ip}/{prefixLength}", speed), .. HostNetworks(interfaces, options)];
    }

    /// <summary>IPv6 counts only where there is no IPv4.</summary>
    private static (IPAddress Address, int PrefixLength) AddressOf(NetworkInterface? card) =>
        card?.GetIPProperties().UnicastAddresses.FirstOrDefault(a => a.Address.AddressFamily == AddressFamily.InterNetwork) is { } v4 ? (v4.Address, v4.PrefixLength)
        : Ipv6Addresses.Find().FirstOrDefault(own => own.Interface == card?.Name) is { } v6 ? (v6.Address, v6.PrefixLength)
        : (IPAddress.Loopback, 32);

    /// <summary>The host's networks that have names of their own: every address of an interface, or within a block, that the operator named.</summary>
    private static IEnumerable<NodeNetwork> HostNetworks(NetworkInterface[] interfaces, ClientOptions options) =>
        from named in options.HostNetworks
        from device in interfaces
        where named.Value.Interface.Length == 0 || device.Name == named.Value.Interface
        from address in device.GetIPProperties().UnicastAddresses
        where named.Value.Cidr.Length == 0 || System.Net.IPNetwork.Parse(named.Value.Cidr).Contains(address.Address)
        select new NodeNetwork("host", device.Name, address.Address.ToString(), $"{address.Address}/{address.PrefixLength}", device.Speed > 0 ? (int)Math.Min(int.MaxValue, device.Speed / 1_000_000) : 1000, named.Key);

    /// <summary>Where others reach this agent. A network without a way out has no default route.</summary>
    private static IPAddress? OwnAddress(ClientOptions options) => IPEndPoint.TryParse(options.HttpAddress, out var own) ? own.Address : null;

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
