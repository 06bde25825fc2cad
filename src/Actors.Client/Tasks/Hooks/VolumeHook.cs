using Actors.Client.Artifacts;
using Actors.Client.Csi;
using Actors.Contracts.Allocations;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Tasks.Hooks;

/// <summary>The group's volumes as the task sees them: directories that the agent's operator offers, that were made for jobs, or that plugins mount.</summary>
internal sealed class VolumeHook : ITaskHook
{
    public string Name => "volumes";

    public void Describe(TaskStart start)
    {
        var origin = start.Origin;
        foreach (var mount in origin.Task.VolumeMounts)
        {
            if (!origin.Group.Volumes.TryGetValue(mount.Volume, out var volume))
                throw new InvalidTaskException($"volume_mount: the group has no volume \"{mount.Volume}\"");

            var propagation = mount.PropagationMode.Length > 0 ? mount.PropagationMode : "private";
            if (volume.IsCsi())
            {
                start.Mounts.Add(CsiMountHook.Describe(start, mount, volume, propagation));
                continue;
            }

            if (!volume.IsHost())
                throw new InvalidTaskException($"volume \"{mount.Volume}\": expected the type \"host\" or \"csi\", found \"{volume.Type}\"");

            var source = volume.SourceFor(origin.Allocation.NameIndex);
            if (!start.Client.Volumes.Shown.TryGetValue(source, out var host))
                throw new InvalidTaskException($"volume \"{mount.Volume}\": this node has no host volume \"{source}\"");

            if (host.IsSealed) throw new InvalidTaskException($"volume \"{mount.Volume}\": the data of \"{source}\" is being moved or replaced");

            var readOnly = host.ReadOnly || volume.ReadOnly || mount.ReadOnly == true;
            if (readOnly && start.Driver.Capabilities.Isolation == FileSystemIsolation.None)
                throw new InvalidTaskException($"volume \"{mount.Volume}\": the driver \"{origin.Task.Driver}\" runs in the host's own file system, and can't keep a task from writing to it");

            if (!Directory.Exists(host.Path)) throw new InvalidTaskException($"volume \"{mount.Volume}\": there is no directory \"{host.Path}\" on this node");
            start.Mounts.Add(new TaskMount(host.Path, start.Replace(mount.Destination), readOnly, propagation));
        }
    }

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (start.Driver.Capabilities.Isolation != FileSystemIsolation.None) return Task.CompletedTask;
        foreach (var mount in start.Mounts) Link(start, mount);
        return Task.CompletedTask;
    }

    /// <summary>
    /// A task that sees the host's file system finds the volume beneath its own directory, by a link.
    /// Like a mount, it hides what artifacts put there.
    /// </summary>
    private static void Link(TaskStart start, TaskMount mount)
    {
        var path = TaskPlaces.OnHost(start, mount.TaskPath, "volume_mount.destination").TrimEnd(Path.DirectorySeparatorChar);
        try
        {
            using var parent = SafePaths.MakeDirectory(start.Paths.Allocation, Path.GetDirectoryName(path)!);
            var there = new FileInfo(parent.At(Path.GetFileName(path)));
            if (there.LinkTarget == mount.HostPath) return;
            if (there.LinkTarget is not null) (Directory.Exists(there.FullName) ? new DirectoryInfo(there.FullName) : (FileSystemInfo)there).Delete();
            else if (start.Origin.Task.Artifacts.Count > 0 && Directory.Exists(there.FullName)) Directory.Move(there.FullName, there.FullName + ".hidden");
            ThisMachine.Files.CreateDirectoryLink(there.FullName, mount.HostPath);
        }
        catch (Exception e) when (e is ArtifactException or IOException)
        {
            throw new TaskHookException(TaskEventTypes.SetupFailure, $"volume_mount.destination: {e.Message}", recoverable: false, e);
        }
    }
}
