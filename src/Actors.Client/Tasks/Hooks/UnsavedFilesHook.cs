using Actors.Client.Volumes.Unsaved;
using Actors.Contracts.Volumes;
using Actors.Drivers;

namespace Actors.Client.Tasks.Hooks;

/// <summary>Gives each lasting container the files that it inherits, and a <see cref="FileWatch"/>.</summary>
internal sealed class UnsavedFilesHook : RunningHook, ITaskHook
{
    private readonly Lock _gate = new();
    private FileWatch? _watch;

    public override string Name => "unsaved files";

    public Task PrestartAsync(TaskStart start, CancellationToken cancellationToken)
    {
        if (OperatingSystem.IsLinux() && AppFolders.IsKept(start.Origin.Job, start.Origin.Task)) start.Handover = new FileHandover(start);
        return Task.CompletedTask;
    }

    public async Task EndedAsync(TaskStart start, IDriverTask task, CancellationToken cancellationToken)
    {
        await DisposeAsync().ConfigureAwait(false);
        if (start.DiscardsFiles) return;
        if (WatchOf(start, task) is { } watch) await watch.KeepAsync(cancellationToken).ConfigureAwait(false);
    }

    protected override Func<CancellationToken, Task>? FindWork(TaskStart start, IDriverTask task) =>
        WatchOf(start, task) is { IsReporting: true } watch && !task.Exited.IsCompleted ? watch.RunAsync : null;

    // A short run may end before its start is handled.
    private FileWatch? WatchOf(TaskStart start, IDriverTask task)
    {
        var origin = start.Origin;
        if (FileWatch.FindFiles(start, task) is not { } files) return null;
        lock (_gate)
        {
            if (_watch?.Container != files) _watch = new FileWatch(start, files);
            start.Client.Registry.Find(origin.Allocation.Id)?.FileWatches[origin.Task.Name] = _watch;
            return _watch;
        }
    }
}
