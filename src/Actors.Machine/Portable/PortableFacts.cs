using System.Net;
using System.Net.NetworkInformation;

namespace Actors.Machine.Portable;

internal class PortableFacts : IHostFacts
{
    public virtual string BootId => "";

    public virtual string DockerEndpoint => "unix:///var/run/docker.sock";

    private static IEnumerable<NetworkInterface> Connected => HostInterfaces.List().Where(card => card.OperationalStatus == OperationalStatus.Up);

    public virtual void Describe(IDictionary<string, string> attributes)
    {
        attributes["kernel.name"] = attributes["os.name"] = OperatingSystem.IsMacOS() ? "darwin" : OperatingSystem.IsLinux() ? "linux" : "unknown";
        attributes["kernel.version"] = attributes["os.version"] = Environment.OSVersion.Version.ToString();
    }

    public virtual double? ReadCpuMhz() => null;

    public virtual IReadOnlyList<CoreTimes> ReadCores() => [];

    /// <summary>As of the last garbage collection.</summary>
    public virtual MemoryInfo ReadMemory()
    {
        var memory = GC.GetGCMemoryInfo();
        var free = memory.TotalAvailableMemoryBytes - memory.MemoryLoadBytes;
        return new MemoryInfo(memory.TotalAvailableMemoryBytes, free, free);
    }

    public FileSystemUse UseOf(string directory)
    {
        try
        {
            var drive = new DriveInfo(directory);

            // With a quota, Windows gives the total of the user, and the free space of the whole drive.
            var free = OperatingSystem.IsWindows() ? drive.AvailableFreeSpace : drive.TotalFreeSpace;
            return new FileSystemUse(FileSystemUse.Share(drive.TotalSize, free, drive.AvailableFreeSpace), Inodes: 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // It is missing, or on a network share.
            return new FileSystemUse(0, 0);
        }
    }

    public MountedFileSystem FileSystemOf(string directory) => new(Path.GetPathRoot(directory)!.TrimEnd('\\'), Path.GetPathRoot(directory)!);

    public string? FindDefaultInterface() => Connected
        .FirstOrDefault(card => card.GetIPProperties().GatewayAddresses.Any(gateway => gateway.Address.AddressFamily == IPAddress.Any.AddressFamily))?.Name;

    public IReadOnlyList<IPAddress> ReadNameServers() =>
        [.. Connected.SelectMany(card => card.GetIPProperties().DnsAddresses).Where(address => !address.IsIPv6SiteLocal).Distinct()];

    public bool HasConnections(IReadOnlyCollection<int> ports) => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections()
        .Any(connection => connection.State == TcpState.Established && ports.Contains(connection.LocalEndPoint.Port));

    public bool HasListener(int port)
    {
        var network = IPGlobalProperties.GetIPGlobalProperties();
        return network.GetActiveTcpListeners().Concat(network.GetActiveUdpListeners()).Any(listener => listener.Port == port);
    }

    public HostUser? FindUser(string name) => null;
}
