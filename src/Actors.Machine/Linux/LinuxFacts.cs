using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;

namespace Actors.Machine.Linux;

internal sealed partial class LinuxFacts : IHostFacts
{
    private const string Established = "01";
    private const string Unconnected = "07";
    private const string Listening = "0A";
    private const string NumaRoot = "/sys/devices/system/node";

    public string BootId => ProcessTable.BootId;

    public string DockerEndpoint => "unix:///var/run/docker.sock";

    public void Describe(IDictionary<string, string> attributes)
    {
        attributes["kernel.name"] = "linux";
        attributes["kernel.version"] = ReadFile("/proc/sys/kernel/osrelease")?.Trim() ?? "";
        // Not named where the kernel has none, as Nomad does.
        if (Libc.LandlockVersion() is > 0 and var landlock) attributes["kernel.landlock"] = $"v{landlock}";
        attributes["os.cgroups.version"] = File.Exists("/sys/fs/cgroup/cgroup.controllers") ? "2" : "1";
        if (CpuInfo("model name") is { Length: > 0 } model) attributes["cpu.modelname"] = model;
        Numa(attributes, Environment.ProcessorCount);
        OperatingSystemRelease(attributes);
    }

    public double? ReadCpuMhz() => MaxFrequency() ?? ReportedFrequency();

    /// <summary>The columns are: user, nice, system, idle, iowait, irq, softirq, steal.</summary>
    public IReadOnlyList<CoreTimes> ReadCores() =>
    [
        .. from line in File.ReadLines("/proc/stat").Skip(1).TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal))
           let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
           let ticks = words.Skip(1).Take(8).Select(word => long.Parse(word, CultureInfo.InvariantCulture)).ToArray()
           select new CoreTimes(words[0], ticks[0] + ticks[1], ticks[2], ticks[3] + ticks[4], ticks.Sum()),
    ];

    public MemoryInfo ReadMemory()
    {
        var values = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var line in File.ReadLines("/proc/meminfo"))
        {
            var parts = line.Split([':', ' '], StringSplitOptions.RemoveEmptyEntries);
            if (parts.Length >= 2 && long.TryParse(parts[1], CultureInfo.InvariantCulture, out var kib)) values[parts[0]] = kib * 1024;
        }

        return new MemoryInfo(values.GetValueOrDefault("MemTotal"), values.GetValueOrDefault("MemFree"), values.GetValueOrDefault("MemAvailable"));
    }

    public FileSystemUse UseOf(string directory)
    {
        // struct statvfs on 64-bit Linux: numbers of eight bytes, with all, free and available blocks from the third on, and then the same for files.
        var numbers = new byte[256];
        if (StatFileSystem(directory, numbers) != 0) return new FileSystemUse(0, 0);
        return new FileSystemUse(FileSystemUse.Share(At(2), At(3), At(4)), FileSystemUse.Share(At(5), At(6), At(7)));

        ulong At(int index) => BinaryPrimitives.ReadUInt64LittleEndian(numbers.AsSpan(index * 8));
    }

    public MountedFileSystem FileSystemOf(string directory) => MountTable.Of(directory);

    public IReadOnlyList<IPAddress> ReadNameServers() => [.. (ReadFile("/etc/resolv.conf") ?? "").Split('\n')
        .Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        .Select(words => words is ["nameserver", var text, ..] && IPAddress.TryParse(text, out var address) ? address : null)
        .OfType<IPAddress>()];

    public HostUser? FindUser(string name)
    {
        foreach (var fields in File.ReadLines("/etc/passwd").Select(line => line.Split(':')).Where(f => f.Length >= 7 && (f[0] == name || f[2] == name)))
        {
            if (int.TryParse(fields[2], CultureInfo.InvariantCulture, out var user) && int.TryParse(fields[3], CultureInfo.InvariantCulture, out var group))
                return new HostUser(fields[0], user, group, fields[5], fields[6]);
        }

        return null;
    }

    // A line is "sl local_address rem_address st …", with addresses such as 0100007F:1F90.
    public bool HasConnections(IReadOnlyCollection<int> ports) => ReadPorts("tcp", Established).Any(ports.Contains);

    public bool HasListener(int port) => ReadPorts("tcp", Listening).Concat(ReadPorts("udp", Unconnected)).Contains(port);

    /// <summary>Columns of /proc/net/route: interface, destination, …</summary>
    public string? FindDefaultInterface() => (ReadFile("/proc/net/route") ?? "").Split('\n').Skip(1)
        .Select(line => line.Split('\t'))
        .FirstOrDefault(columns => columns.Length > 7 && columns[1] == "00000000" && columns[7] == "00000000")?[0];

    /// <summary>The local ports of the sockets that are in a state, in the network of this thread.</summary>
    private static IEnumerable<int> ReadPorts(string protocol, string state) =>
        from file in (string[])[$"/proc/thread-self/net/{protocol}", $"/proc/thread-self/net/{protocol}6"]
        where File.Exists(file)
        from line in File.ReadLines(file)
        let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where words.Length > 3 && words[3] == state
        select int.Parse(words[1].AsSpan(words[1].LastIndexOf(':') + 1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);

    private static string? ReadFile(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Not every kernel and container shows every file.
            return null;
        }
    }

    /// <summary>Which cores are near to which memory, as the kernel lists them; where it does not say, all are.</summary>
    private static void Numa(IDictionary<string, string> attributes, int cores)
    {
        var nodes = Directory.Exists(NumaRoot) ? Directory.GetDirectories(NumaRoot, "node*") : [];
        foreach (var node in nodes)
        {
            if (ReadFile($"{node}/cpulist")?.Trim() is { Length: > 0 } near) attributes[$"numa.{Path.GetFileName(node)}.cores"] = near;
        }

        if (nodes.Length == 0) attributes["numa.node0.cores"] = cores > 1 ? $"0-{cores - 1}" : "0";
        attributes["numa.node.count"] = Math.Max(1, nodes.Length).ToString(CultureInfo.InvariantCulture);
    }

    private static double? MaxFrequency() =>
        ReadFile("/sys/devices/system/cpu/cpu0/cpufreq/cpuinfo_max_freq") is { } text && long.TryParse(text, CultureInfo.InvariantCulture, out var khz)
            ? khz / 1000d
            : null;

    private static double? ReportedFrequency() =>
        CpuInfo("cpu MHz") is { } text && double.TryParse(text, CultureInfo.InvariantCulture, out var mhz) && mhz > 0 ? mhz : null;

    private static string? CpuInfo(string key) => ReadFile("/proc/cpuinfo")?.Split('\n')
        .Where(line => line.StartsWith(key, StringComparison.Ordinal) && line.Contains(':', StringComparison.Ordinal))
        .Select(line => line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim())
        .FirstOrDefault();

    private static void OperatingSystemRelease(IDictionary<string, string> attributes)
    {
        foreach (var line in (ReadFile("/etc/os-release") ?? "").Split('\n'))
        {
            var value = line[(line.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim('"');
            if (line.StartsWith("ID=", StringComparison.Ordinal)) attributes["os.name"] = value;
            if (line.StartsWith("VERSION_ID=", StringComparison.Ordinal)) attributes["os.version"] = value;
        }
    }

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatFileSystem(string path, [Out] byte[] numbers);
}
