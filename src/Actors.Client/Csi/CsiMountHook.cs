using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Csi;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Csi;

/// <summary>Mounts a task's CSI volumes again if a reboot or the end of their plugin has taken them away, and restarts a task whose mount has died.</summary>
internal sealed class CsiMountHook : RunningHook, ITaskHook
{
    public override string Name => "csi_mounts";

    /// <summary>A volume as a task sees it. Its path is known only when the servers have granted it, so <see cref="PrestartAsync"/> sets that again.</summary>
    public static TaskMount Describe(TaskStart start, VolumeMount mount, VolumeRequest request, string propagation)
    {
        var granted = AllocationMounts.Find(start.Scope, request);
        var isReadOnly = CsiAccess.Of(request).IsReadOnly || mount.ReadOnly == true;
        var needsProtection = isReadOnly && granted?.Access.IsReadOnly == false;
        if (needsProtection && start.Driver.Capabilities.Isolation == FileSystemIsolation.None)
            throw new InvalidTaskException($"volume \"{mount.Volume}\": the driver \"{start.Driver.Name}\" cannot mount it read-only. Set read_only in the group's volume");
        return new TaskMount(granted is null ? "" : start.Client.Csi.Mounter.TargetOf(granted), start.Replace(mount.Destination), isReadOnly, propagation);
    }

    public async Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (!RequestsOf(start).Any()) return;
        try
        {
            var mounts = new AllocationMounts(start.Scope);
            await mounts.MountAllAsync(reason => start.Control.Tell(TaskEventTypes.WaitingForVolume, reason), cancellationToken).ConfigureAwait(false);
        }
        catch (CsiRefusedException e)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, e.Message, recoverable: false, e);
        }

        foreach (var (index, request) in RequestsOf(start))
        {
            var granted = AllocationMounts.Find(start.Scope, request)!;
            var mount = start.Mounts[index] = start.Mounts[index] with { HostPath = start.Client.Csi.Mounter.TargetOf(granted) };
            if (start.Driver.Capabilities.Isolation != FileSystemIsolation.None)
            {
                // A mounted device file can be opened only with the permission of the task's cgroup.
                if (granted.Access.AttachmentMode == VolumeModes.BlockDevice)
                    start.Devices.Add(new TaskDevice(mount.HostPath, mount.TaskPath, mount.ReadOnly ? "r" : "rw"));
            }
            else if (start.Origin.Task.User.Length > 0)
            {
                ThisMachine.Files.SetMode(Path.GetDirectoryName(mount.HostPath)!, CsiPaths.Passable);
            }
        }
    }

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task)
    {
        var mounts = RequestsOf(start).Select(found => AllocationMounts.Find(start.Scope, found.Request)).OfType<CsiMount>();
        var deaths = mounts.Select(async mount =>
        {
            await start.Client.Csi.Mounter.DeathOf(mount).ConfigureAwait(false);
            return mount.VolumeId;
        }).ToList();
        return deaths.Count == 0 ? null : RestartAtDeathAsync;

        async Task RestartAtDeathAsync(CancellationToken stop)
        {
            var dead = await Task.WhenAny(deaths).Unwrap().WaitAsync(stop).ConfigureAwait(false);
            start.Control.Restart($"The mount of volume {dead} has ended with its plugin");
        }
    }

    private static IEnumerable<(int Index, VolumeRequest Request)> RequestsOf(TaskStart start) =>
        from mount in start.Origin.Task.VolumeMounts.Index()
        let request = start.Origin.Group.Volumes.GetValueOrDefault(mount.Item.Volume)
        where request?.IsCsi() == true
        select (mount.Index, request);
}
