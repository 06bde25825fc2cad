using Actors.Contracts.Databases;
using Actors.Contracts.Jobs;

namespace Actors.Contracts.Volumes;

/// <summary>Decides whose files the nodes watch, and which volumes can take them over.</summary>
internal static class AppFolders
{
    /// <summary>Whether a task is a lasting container, so that its node keeps its files when it ends.</summary>
    public static bool IsKept(Job job, JobTask task) =>
        task.Driver is "docker" or "podman" && task.Lifecycle is not { Sidecar: false } && job.Type is not (JobTypes.Batch or JobTypes.SysBatch);

    /// <summary>Whether the node also reports the files of a task while it runs, and passes them on to its next container.</summary>
    /// <remarks>PostgreSQL has all its data in its volume, and would trip over the lock files of a crashed server.</remarks>
    public static bool IsWatched(Job job, TaskGroup group, JobTask task) =>
        IsKept(job, task) && AppJobs.IsGenerated(job) && !PostgresTasks.WritesOf(group).Any(write => write.Task.Name == task.Name);

    public static bool IsDisposable(JobTask task, string path) => TaskMeta.Disposable.Read(task.Meta).Any(folder => UnsavedFiles.IsWithin(path, folder));

    /// <summary>The innermost volume that has a path of the container, or null.</summary>
    public static VolumeMount? FindMount(JobTask task, string path) =>
        task.VolumeMounts.Where(mount => UnsavedFiles.IsWithin(path, mount.Destination)).MaxBy(mount => mount.Destination.Length);

    /// <summary>Whether a task needs the file of its predecessor: it has no volume there, and has not given it up.</summary>
    public static bool NeedsFile(JobTask task, string path) => !IsDisposable(task, path) && FindMount(task, path) is null;

    /// <summary>The mounts that begin with the files that the task's last container had there, if their volume is empty.</summary>
    public static IEnumerable<VolumeMount> FindReceivers(TaskGroup group, JobTask task) =>
        from mount in task.VolumeMounts.Index()
        where mount.Item.ReadOnly != true && @group.Volumes.GetValueOrDefault(mount.Item.Volume) is { ReadOnly: false, PerAlloc: false }
        where TaskMeta.Subpath(mount.Index).Read(task.Meta) is null
        where TaskMeta.Seed(mount.Index).Read(task.Meta) is not (TaskMeta.Once or TaskMeta.Update)
        select mount.Item;

    /// <summary>The folders that the user has listed as kept.</summary>
    public static IEnumerable<string> KeptBy(JobTask task) =>
        task.VolumeMounts.Where((_, index) => TaskMeta.Seed(index).Read(task.Meta) == TaskMeta.Merge).Select(mount => mount.Destination);
}

/// <summary>How a kind of input says that folders of a service are kept, or are disposable.</summary>
/// <param name="Place">Where the line belongs.</param>
/// <param name="Keep">Writes the line for a list of quoted paths.</param>
/// <param name="Discard">The same for disposable ones.</param>
internal sealed record FolderSyntax(string Place, Func<string, string> Keep, Func<string, string> Discard)
{
    public static FolderSyntax Source { get; } = new("its service in deploy.hcl", list => $"keep = [{list}]", list => $"disposable = [{list}]");

    public static FolderSyntax Compose { get; } = new("its service in the compose file", list => $"x-keep: [{list}]", list => $"x-disposable: [{list}]");

    public static FolderSyntax Aspire { get; } = new(
        "its resource in the AppHost", list => $".WithActorsKeptFolders({list})", list => $".WithActorsDisposablePaths({list})");

    /// <returns>Null: a person wrote the job.</returns>
    public static FolderSyntax? Of(Job job) => AppJobs.OriginOf(job) switch
    {
        AppOrigin.Source => Source,
        AppOrigin.Compose => Compose,
        AppOrigin.Aspire => Aspire,
        _ => null,
    };

    /// <summary>The whole line, with the folders that the task keeps already. Those must stay, because each has its own volume.</summary>
    public string KeepLine(JobTask task, IEnumerable<string> folders)
    {
        var added = folders.Distinct().ToList();
        var outermost = added.Where(folder => !added.Exists(other => other != folder && UnsavedFiles.IsWithin(folder, other)));
        return Keep(Quote(AppFolders.KeptBy(task).Union(outermost)));
    }

    public string DisposableLine(JobTask task, IEnumerable<string> paths) => Discard(Quote(TaskMeta.Disposable.Read(task.Meta).Union(paths)));

    private static string Quote(IEnumerable<string> paths) => string.Join(", ", paths.Select(path => $"\"{path}\""));
}
