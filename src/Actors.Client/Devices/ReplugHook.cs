using Actors.Client.Tasks.Hooks;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Devices;

/// <summary>Restarts an isolated task whose device has another number now, or whose number another device has got. The task's file cannot be changed.</summary>
internal sealed class ReplugHook : RunningHook
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public override string Name => "device files";

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task)
    {
        if (start.Origin.Resources.Devices is not { Count: > 0 } || start.Driver.Capabilities.Isolation == FileSystemIsolation.None) return null;
        return stop => WatchAsync(start, stop);
    }

    private static async Task WatchAsync(TaskStart start, CancellationToken stop)
    {
        // A task that was only recovered has no list of devices, so the numbers of its start are kept in a file.
        var record = Path.Combine(start.Paths.Control, "devices");
        if (start.Devices.Count > 0) AtomicFile.Write(record, string.Join('\n', start.Devices.Select(device => $"{NumberOf(device.HostPath)} {device.HostPath}")));
        if (!File.Exists(record)) return;

        var started = (await File.ReadAllLinesAsync(record, stop).ConfigureAwait(false)).Select(line => line.Split(' ', 2))
            .Select(words => (Number: words[0], Path: words[1])).ToList();
        while (!started.Exists(device => IsOutdated(start.Client.Devices, device.Number, device.Path)))
            await Task.Delay(Interval, start.Client.Time, stop).ConfigureAwait(false);
        start.Control.Restart("A device was plugged in, and the task's device file is out of date");
    }

    private static bool IsOutdated(NodeDevices devices, string number, string path)
    {
        if (NumberOf(path) is { } present) return present != number;
        var others = devices.Offered.SelectMany(device => device.Instances).Select(instance => instance.Id).Where(Path.IsPathRooted);
        return others.Any(other => NumberOf(other) == number);
    }

    private static string? NumberOf(string path) => DeviceFile.Find(path) is { } file ? $"{file.Major}:{file.Minor}" : null;
}
