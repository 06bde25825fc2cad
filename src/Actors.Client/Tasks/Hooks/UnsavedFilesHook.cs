using Actors.Client.Volumes.Unsaved;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Drivers.Docker;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Gives each container of an application a <see cref="FileWatch"/>.</summary>
internal sealed class UnsavedFilesHook : RunningHook, ITaskHook
{
    private readonly Lock _gate = new();
    private FileWatch? _watch;

    public override string Name => "unsaved files";

    public async Task EndedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        await DisposeAsync().ConfigureAwait(false);
        if (WatchOf(start, task) is { } watch) await watch.KeepAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task) =>
        WatchOf(start, task) is { } watch && !task.Exited.IsCompleted ? watch.RunAsync : null;

    // A short run may end before its start is handled.
    private FileWatch? WatchOf(TaskStart start, IDriverTask task)
    {
        var origin = start.Origin;
        if (!OperatingSystem.IsLinux() || task is not ContainerTask container || !AppFolders.IsWatched(origin.Job, origin.Group, origin.Task)) return null;
        lock (_gate)
        {
            if (_watch?.Container != container.Files) _watch = new FileWatch(start, container.Files);
            start.Client.Registry.Find(origin.Allocation.Id)?.FileWatches[origin.Task.Name] = _watch;
            return _watch;
        }
    }
}
