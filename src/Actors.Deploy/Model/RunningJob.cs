using Actors.Contracts.Jobs;
using Actors.Deploy.Compose;
using Actors.Deploy.Dotnet;
using Actors.Deploy.Jobs;
using Actors.State.Jobs;

namespace Actors.Deploy.Model;

/// <summary>
/// All that the mapping of an application knows about the job in the region: the names of the data that this job has.
/// The rest is hidden, so that the same input gives the same job in every region.
/// </summary>
/// <param name="job">Null before the first deployment.</param>
public sealed class RunningJob(Job? job)
{
    public static RunningJob None { get; } = new(null);

    /// <summary>Shows the whole job to a rule that refuses the deployment or adds a finding. The rule has no result, so it cannot change the next job.</summary>
    internal void Review(Action<Job?> rule) => rule(job);

    /// <summary>The host volumes that a task mounts.</summary>
    internal IEnumerable<RunningMount> MountsOf(string task) => FindTask(task) is { } found ? RunningMount.Of(found) : [];

    internal bool HasVolume(string name) => job?.TaskGroups.SelectMany(group => group.Volumes.Values).Any(request => request.Source == name) == true;

    /// <summary>The volumes that a service has got for the data folders of its image.</summary>
    internal IEnumerable<(string Folder, VolumeRequest Request)> ImageVolumesOf(AppService service)
    {
        if (FindMain(job, service) is not { } task)
            return [];
        var volumes = job!.GroupNamed(service.Name)!.Volumes;
        var folders = ImageVolumes.Folders.Read(task.Meta);
        return task.VolumeMounts.Where(mount => folders.Contains(mount.Destination)).Select(mount => (mount.Destination, volumes[mount.Volume]));
    }

    /// <summary>The names of the secrets that are stored for the task of a compose service.</summary>
    internal IEnumerable<string> SecretsOf(string task) => TaskVariables.StoredIn(FindTask(task));

    /// <summary>Whether the secrets of a compose service are stored under the name of another service's group.</summary>
    internal bool HasSecretsInOtherGroup(string task) => job?.GroupNamed(task) is null && SecretsOf(task).Any();

    /// <summary>Whether a task has encrypted data with the keys that the region stores for it.</summary>
    internal bool HasKeyRing(string group, string task) => FindTask(job, group, task) is { } found && KeyRing.CountIn(found) > 0;

    /// <summary>The exact image that a pull has found for a name in a compose file, or null. An older one may not open the service's data.</summary>
    internal string? FindPulledImage(string task, string written) =>
        FindTask(task) is { } found && ImagePulls.Origin.Read(found.Meta) == written ? found.Config.GetValueOrDefault("image")?.AsString() : null;

    internal static JobTask? FindMain(Job? job, AppService service) => FindTask(job, service.Name, service.Main.Task.Name);

    internal static JobTask? FindTask(Job? job, string group, string task) => job?.GroupNamed(group)?.Tasks.FirstOrDefault(found => found.Name == task);

    /// <summary>Searches all groups. The tasks of a compose project have unique names.</summary>
    internal static JobTask? FindTask(Job? job, string task) =>
        job?.TaskGroups.SelectMany(group => group.Tasks).FirstOrDefault(found => found.Name == task);

    private JobTask? FindTask(string task) => FindTask(job, task);
}
