using Actors.Contracts.Collections;
using Actors.Contracts.Nodes;
using Actors.Drivers;

namespace Actors.Client.Devices;

/// <summary>One entry of <c>client.devices</c>. The ID of a device is the path that matched, which stays the same when its number changes.</summary>
internal sealed class DeclaredDevices(string name, DeclaredDevice declared) : IDeviceSource
{
    public string Name => $"client.devices.{name}";

    public Task<DeviceListing> ListAsync(CancellationToken cancellationToken)
    {
        var matches = declared.Paths.SelectMany(Expand).ToList();

        // Two links to one device must not go to two tasks.
        var files = matches.Select(path => (Path: path, File: DeviceFile.Find(path))).Where(match => match.File is not null)
            .DistinctBy(match => (match.File!.IsBlock, match.File.Major, match.File.Minor));
        var counted = Enumerable.Range(1, declared.Count).Select(number => $"{name}-{number}");
        var instances = files.Select(match => match.Path).Concat(counted).Select(id => new DeviceInstance(id)).ToEquatableList();
        if (instances.Count == 0) return Task.FromResult(new DeviceListing([], $"No device file matches {string.Join(" or ", declared.Paths)} ({Name})"));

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

    private static IEnumerable<string> Expand(string pattern)
    {
        IEnumerable<string> paths = ["/"];
        foreach (var part in pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
            paths = [.. paths.Where(Directory.Exists).SelectMany(parent => Directory.GetFileSystemEntries(parent, part))];
        return paths.Order(StringComparer.Ordinal);
    }
}
