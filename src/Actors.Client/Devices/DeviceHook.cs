using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Nodes;
using Actors.Drivers;
using Actors.Drivers.Docker;

namespace Actors.Client.Devices;

/// <summary>Gives a task the devices that the scheduler has assigned to it. It follows the templates, so that no variable of the task replaces its own.</summary>
internal sealed class DeviceHook : ITaskHook
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    public string Name => "devices";

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        var assigned = start.Origin.Resources.Devices ?? [];
        try
        {
            List<(AllocatedDevice Device, DeviceGrant Grant)> grants = [];
            foreach (var device in assigned) grants.Add((device, await ReserveAsync(start, device, cancellationToken).ConfigureAwait(false)));
            Apply(start, grants);

            var nvidia = grants.SelectMany(found => NvidiaIdsOf(found.Grant)).ToList();
            if (nvidia.Count > 0) await AddNvidiaAsync(start, nvidia, cancellationToken).ConfigureAwait(false);
            else if (MustSeeNoNvidiaGpu(start)) start.Environment[NvidiaAccess.VisibleDevices] = "void";
        }
        catch (Exception e) when (e is DriverException or IOException or UnauthorizedAccessException)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"Cannot prepare the devices. {e.Message}", recoverable: true, e);
        }
    }

    // Failing would use up the task's restarts, although a device often appears some seconds after a reboot.
    private static async Task<DeviceGrant> ReserveAsync(TaskStart start, AllocatedDevice device, CancellationToken cancellationToken)
    {
        var key = new DeviceKey(device.Vendor, device.Type, device.Name, device.Ids[0]);
        var all = key with { Id = string.Join(',', device.Ids) };
        for (var attempt = 0; ; attempt++)
        {
            var source = start.Client.Devices.FindSource(key);

            // The files of a declared device are checked at once, so its task need not wait for the next poll.
            var isReady = source is DeclaredDevices || device.Ids.All(id => start.Client.Devices.Works(key with { Id = id }));
            var grant = source is null || !isReady ? null : await source.ReserveAsync(device.Ids, cancellationToken).ConfigureAwait(false);
            if (grant is not null) return IsAllowed(start, key) ? grant : throw NotAllowed(start, key);

            if (attempt == 0) start.Control.Tell(TaskEventTypes.TaskSetup, $"Waiting for device {all}, which is absent or unhealthy");
            await Task.Delay(RetryInterval, start.Client.Time, cancellationToken).ConfigureAwait(false);
        }
    }

    // The namespace or the node's configuration may have changed since the placement.
    private static bool IsAllowed(TaskStart start, DeviceKey key) => !IsConfined(start)
        || start.Client.Devices.Offered.Where(device => device.IsOfferedTo(start.Origin.Allocation.JobId.Namespace))
            .Any(device => device.Instances.Any(instance => DeviceKey.Of(device, instance.Id) == key));

    private static TaskHookException NotAllowed(TaskStart start, DeviceKey key) => new(
        TaskEventTypes.SetupFailure,
        $"This node does not offer device {key} to the confined namespace {start.Origin.Allocation.JobId.Namespace}",
        recoverable: false);

    private static bool IsConfined(TaskStart start) => start.Client.Confinement.IsConfined(start.Origin.Allocation.JobId.Namespace);

    private static void Apply(TaskStart start, List<(AllocatedDevice Device, DeviceGrant Grant)> grants)
    {
        foreach (var (_, grant) in grants)
        {
            start.Mounts.AddRange(grant.Mounts.Except(start.Mounts).ToList());
            start.Devices.AddRange(grant.Files.Except(start.Devices).ToList());
            foreach (var (name, value) in grant.Environment) start.AddVariable(name, value);
        }

        var isIsolated = start.Driver.Capabilities.Isolation != FileSystemIsolation.None;
        foreach (var kind in grants.GroupBy(found => found.Device.Type == GpuMeta.Type ? GpuMeta.Type : found.Device.Name))
        {
            var name = string.Concat(kind.Key.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
            start.AddVariable($"NOMAD_DEVICE_{name}", string.Join(',', kind.SelectMany(found => PathsOrIds(found.Device, found.Grant))));
        }

        IEnumerable<string> PathsOrIds(AllocatedDevice device, DeviceGrant grant) =>
            grant.Files.Count < device.Ids.Count ? device.Ids : grant.Files.Take(device.Ids.Count).Select(file => isIsolated ? file.TaskPath : file.HostPath);
    }

    private static string[] NvidiaIdsOf(DeviceGrant grant) =>
        grant.Environment.GetValueOrDefault(NvidiaAccess.VisibleDevices, "").Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static async Task AddNvidiaAsync(TaskStart start, List<string> ids, CancellationToken cancellationToken)
    {
        start.AddVariable(NvidiaAccess.VisibleDevices, string.Join(',', ids));
        var isolation = start.Driver.Capabilities.Isolation;
        if (start.Driver is DockerDriver)
        {
            start.Gpus = NvidiaAccess.RequestOf(ids, start.Origin.Task.Meta);
        }
        else if (isolation == FileSystemIsolation.None)
        {
            start.AddVariable(NvidiaAccess.CudaDevices, string.Join(',', ids));
        }
        else
        {
            await NvidiaAccess.LoadModulesAsync(cancellationToken).ConfigureAwait(false);
            start.Devices.AddRange(NvidiaAccess.FindFiles(ids));
            if (start.Origin.Task.Config.ContainsKey("image")) start.Mounts.AddRange(await NvidiaAccess.FindMountsAsync(cancellationToken).ConfigureAwait(false));
        }
    }

    // CUDA images ask for all GPUs, and get them if NVIDIA's runtime is the engine's default. Tasks from before the scheduler knew GPUs keep theirs.
    private static bool MustSeeNoNvidiaGpu(TaskStart start)
    {
        if (!start.Client.Devices.HasNvidiaGpus) return false;
        var assigned = start.Origin.Resources.Devices ?? [];
        if (!IsConfined(start)) return assigned.Any(device => device.Type == GpuMeta.Type);
        return assigned.Count > 0 || !GpuMeta.HasNvidiaRuntime(start.Origin.Task);
    }
}
