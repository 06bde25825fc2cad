using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Drivers;

namespace Actors.Client.Devices;

/// <summary>One entry of <c>client.devices</c>. The ID of a device is the path that matched, which stays the same when its number changes.</summary>
/// <param name="preferred">The patterns of the entries that get a device if they match it too.</param>
internal sealed class DeclaredDevices(string name, DeclaredDevice declared, IReadOnlyList<string> preferred) : IDeviceSource
{
    public string Name => $"client.devices.{name}";

    /// <summary>A device that several entries match belongs to the one with the longest pattern, which is usually the most specific.</summary>
    public static IEnumerable<DeclaredDevices> SourcesOf(IReadOnlyDictionary<string, DeclaredDevice> entries)
    {
        var ordered = entries.OrderByDescending(entry => entry.Value.Paths.Max(path => (int?)path.Length)).ThenBy(entry => entry.Key, StringComparer.Ordinal).ToList();
        return ordered.Select((entry, index) => new DeclaredDevices(entry.Key, entry.Value, [.. ordered.Take(index).SelectMany(other => other.Value.Paths)]));
    }

    public Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
    {
        // Two links to one device must not go to two tasks.
        var matches = Match(declared.Paths).ToList();
        var files = matches.ExceptBy(Match(preferred).Select(match => match.Number), match => match.Number);
        var counted = Enumerable.Range(1, declared.Count).Select(number => $"{name}-{number}");
        var instances = files.Select(match => match.Path).Concat(counted).Select(id => new DeviceInstance(id)).ToEquatableList();
        if (instances.Count == 0)
        {
            var lack = matches.Count == 0 ? "No device file matches" : "Other declarations have taken all devices that match";
            return Task.FromResult(new DeviceListing([], $"{lack} {string.Join(" or ", declared.Paths)} ({Name})"));
        }

        var device = new NodeDevice(declared.Vendor, declared.Type ?? name, name, instances, declared.Attributes.ToEquatableMap())
        {
            Shares = declared.Shares,
            Namespaces = declared.Namespaces.Count == 0 ? null : [.. declared.Namespaces],
        };
        return Task.FromResult(new DeviceListing([device]));
    }

    public Task<DeviceGrant?> ReserveAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        List<TaskDevice> files = declared.Paths.Count == 0 ? [] : [.. ids.Select(path => new TaskDevice(path, TaskPathOf(path)))];
        var isPresent = files.TrueForAll(file => DeviceFile.Find(file.HostPath) is not null);
        return Task.FromResult(isPresent ? new DeviceGrant { Files = files } : null);
    }

    // Outside of /dev, the file would be created on a disk, and outlive the task. Podman takes a colon for a separator.
    private string TaskPathOf(string path)
    {
        var inside = path.StartsWith("/dev/", StringComparison.Ordinal) ? path : $"/dev/{name}/{Path.GetFileName(path)}";
        return inside.Replace(':', '_');
    }

    private static IEnumerable<(string Path, (bool IsBlock, int Major, int Minor) Number)> Match(IEnumerable<string> patterns) =>
        from path in patterns.SelectMany(Expand)
        let file = DeviceFile.Find(path)
        where file is not null
        select (path, (file.IsBlock, file.Major, file.Minor));

    private static IEnumerable<string> Expand(string pattern)
    {
        IEnumerable<string> paths = ["/"];
        foreach (var part in pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
            paths = [.. paths.Where(Directory.Exists).SelectMany(parent => Directory.GetFileSystemEntries(parent, part))];
        return paths.Order(StringComparer.Ordinal);
    }
}
