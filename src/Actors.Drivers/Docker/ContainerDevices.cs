using System.Globalization;
using Docker.DotNet.Models;

namespace Actors.Drivers.Docker;

/// <summary>Gives a container the devices that the scheduler has assigned to its task.</summary>
internal static class ContainerDevices
{
    /// <exception cref="DriverException">A device has vanished.</exception>
    public static void Add(HostConfig host, TaskConfig task)
    {
        if (task.Gpus is { } gpus) host.DeviceRequests = [ToRequest(gpus)];
        if (task.Devices.Count == 0) return;

        host.Devices = [.. host.Devices ?? [], .. task.Devices.Select(ToMapping)];

        // The file keeps its owner and mode, so a user other than root needs its group. The group root would open more than the device.
        var groups = task.Devices.Select(device => DeviceFile.Of(device).Group).Where(group => group != 0);
        host.GroupAdd = [.. (host.GroupAdd ?? []).Union(groups.Select(group => group.ToString(CultureInfo.InvariantCulture)))];
    }

    private static DeviceMapping ToMapping(TaskDevice device) =>
        new() { PathOnHost = device.HostPath, PathInContainer = device.TaskPath, CgroupPermissions = device.Permissions };

    private static DeviceRequest ToRequest(GpuRequest gpus) => new()
    {
        Driver = gpus.Driver,
        DeviceIDs = [.. gpus.Ids],
        Capabilities = [[.. gpus.Capabilities]],
        Options = gpus.Options.Count == 0 ? null! : gpus.Options.ToDictionary(),
    };
}
