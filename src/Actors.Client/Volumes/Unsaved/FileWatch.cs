using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Copying;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Drivers.Docker;
using Microsoft.Extensions.Logging;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Reports the unsaved files of one container while it runs, and copies them when it has ended.</summary>
internal sealed class FileWatch(TaskStart start, IContainerFiles container)
{
    private const string KeptEvent = "Files Kept";

    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AdviceTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(5);

    // The engine compares a container with its whole image, so the regular searches of a node take turns.
    private static readonly SemaphoreSlim Turns = new(1, 1);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private FileSearch? _search;
    private UnsavedFiles? _reported;
    private bool _hasEnded;

    public IContainerFiles Container => container;

    /// <summary>Whether the servers are told of the files. That is only so for applications.</summary>
    public bool IsReporting => AppFolders.IsWatched(start.Origin.Job, start.Origin.Group, start.Origin.Task);

    private KeptFiles Kept => start.Client.KeptFiles;

    /// <summary>The files of a task's container, or null if they are not kept.</summary>
    public static IContainerFiles? FindFiles(TaskStart start, IDriverTask task) =>
        OperatingSystem.IsLinux() && task is ContainerTask running && AppFolders.IsKept(start.Origin.Job, start.Origin.Task) ? running.Files : null;

    public async Task RunAsync(CancellationToken stop)
    {
        // The servers must know of an inherited database before it stops counting as set aside.
        if (FindInherited().Any(stored => stored.Run.State == KeptState.SetAside)) await TrySearchAsync(stop).ConfigureAwait(false);
        for (var interval = FirstInterval; ; interval = interval * 2 < LongestInterval ? interval * 2 : LongestInterval)
        {
            await Task.Delay(interval, start.Client.Time, stop).ConfigureAwait(false);
            await Turns.WaitAsync(stop).ConfigureAwait(false);
            try
            {
                await TrySearchAsync(stop).ConfigureAwait(false);
            }
            finally
            {
                Turns.Release();
            }
        }
    }

    /// <exception cref="DriverException">The engine does not tell.</exception>
    public Task<UnsavedFiles> SearchAsync(CancellationToken cancellationToken) => WithinAsync(
        SearchTimeout,
        async token => _hasEnded ? _reported ?? UnsavedFiles.None : (await ReportAsync(token).ConfigureAwait(false)).Found,
        cancellationToken);

    /// <summary>Copies the files of the ended container. If that fails, the container is not removed.</summary>
    /// <exception cref="DriverException">The engine does not answer, so the caller must try again.</exception>
    public async Task KeepAsync(CancellationToken cancellationToken)
    {
        // An earlier agent has stopped before it could remove the container.
        if (Kept.Find(container.Id) is { Run.Container: null }) return;
        try
        {
            var (changes, found) = await WithinAsync(SearchTimeout, ReportAsync, cancellationToken).ConfigureAwait(false);
            _hasEnded = true;
            if (_search is null) return;
            var run = await WithinAsync(CopyTimeout, token => CopyAsync(changes, found, token), cancellationToken).ConfigureAwait(false);
            ConfirmInherited();
            DeleteSuperseded(_search.Rules.Layout);
            if (run is not null && found.Paths.Count + run.Databases.Count > 0)
                start.Control.Tell(KeptEvent, $"The node keeps {string.Join(", ", run.Paths)} as {run.Id}. See \"pbm files list\"");
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            await SetAsideAsync(e.Message.TrimEnd('.'), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The folder to which the program may not write, if a line of its log says so and the engine describes the container.</summary>
    public async Task<string?> FindDeniedFolderAsync(string line, CancellationToken cancellationToken)
    {
        if (!IsReporting || !FileRules.IsDenial(line)) return null;
        try
        {
            return (await WithinAsync(AdviceTimeout, DescribeAsync, cancellationToken).ConfigureAwait(false))?.Rules.FindDeniedFolder(line);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The end of the run must be reported, with or without advice.
            return null;
        }
    }

    private async Task<FileSearch?> DescribeAsync(CancellationToken cancellationToken)
    {
        if (await container.DescribeAsync(cancellationToken).ConfigureAwait(false) is not { } layout) return null;
        return _search ??= new FileSearch(container, new FileRules(layout, TaskMeta.Disposable.Read(start.Origin.Task.Meta)));
    }

    private async Task<(IReadOnlyList<ContainerChange> Changes, UnsavedFiles Found)> ReportAsync(CancellationToken cancellationToken)
    {
        if (await DescribeAsync(cancellationToken).ConfigureAwait(false) is not { } search) return ([], UnsavedFiles.None);
        var changes = await container.ListChangesAsync(cancellationToken).ConfigureAwait(false);
        search.Rules.DataSources = HookReports.ReadDataSources(start.Paths.Logs, start.Origin.Task.Name);
        var paths = await search.FindAsync(changes, cancellationToken).ConfigureAwait(false);
        var denials = ErrorOutput.ReadLastLines(start.Paths.Logs, start.Origin.Task.Name).Select(search.Rules.FindDeniedFolder);
        var found = new UnsavedFiles([.. paths], _reported?.Denied ?? denials.OfType<string>().FirstOrDefault());
        if (IsReporting && found != _reported) start.Control.Tell(UnsavedFiles.EventType, Describe(found), found.ToDetails());
        return (changes, _reported = found);
    }

    private static string Describe(UnsavedFiles found) =>
        found.Paths.Count > 0 ? $"Files outside of volumes: {UnsavedFiles.Describe(found.Paths)}" : $"The program may not write to {found.Denied}";

    private async Task TrySearchAsync(CancellationToken stop)
    {
        try
        {
            await SearchAsync(stop).ConfigureAwait(false);
            ConfirmInherited();
        }
        catch (Exception e) when (e is DriverException or IOException)
        {
            // The node's fingerprint tells of an engine or a disk that fails, and the next search tries again.
        }
    }

    private IEnumerable<StoredRun> FindInherited() =>
        Kept.OfTask(start.Origin.Job, start.Origin.Group.Name, start.Origin.Task.Name).Where(stored => stored.Run.TakenBy == start.Origin.Allocation.Id);

    private bool IsOfRestart(StoredRun stored) => stored.Run.Allocation == start.Origin.Allocation.Id;

    // A replacement gets only a part of the files.
    private void ConfirmInherited()
    {
        foreach (var inherited in FindInherited().Where(stored => stored.Run.State != KeptState.Discarded))
            Kept.Change(inherited.Run.Id, stored => stored.With(IsOfRestart(stored) ? KeptState.Restored : KeptState.Kept));
    }

    // A restart renders a mounted file again, so only the earlier run has the changes to it.
    private void DeleteSuperseded(ContainerLayout layout)
    {
        foreach (var earlier in FindInherited().Where(IsOfRestart))
        {
            var hasMountedFile = !earlier.Run.IsDropped && FileArchive.HasFile(earlier.Archive, entry => layout.Mounts.Contains(entry.Path));
            if (hasMountedFile) Kept.Change(earlier.Run.Id, stored => stored with { Run = stored.Run with { State = KeptState.Kept, TakenBy = null } });
            else Kept.Delete(earlier.Run.Id);
        }
    }

    private StoredRun Describe(ContainerLayout layout, IEnumerable<UnsavedPath> paths)
    {
        var origin = start.Origin;
        var run = new KeptRun(container.Id, origin.Allocation.JobId, origin.Group.Name, origin.Task.Name, origin.Allocation.Id)
        {
            JobCreateIndex = origin.Job.CreateIndex,
            NameIndex = origin.Allocation.NameIndex,
            StartedAt = layout.Created,
            Paths = [.. paths.Select(unsaved => unsaved.Path)],
            Databases = [.. paths.Where(UnsavedPath.IsDatabase).Select(unsaved => unsaved.Path)],
        };
        var earlier = Kept.OfTask(origin.Job, run.Group, run.Task).Where(stored => stored.Run.Allocation == run.Allocation);
        return new StoredRun(run, start.Driver.Name) { WrittenSince = earlier.Select(stored => stored.WrittenSince).Append(layout.Created).Min() };
    }

    /// <returns>Null if the container has written no file.</returns>
    private async Task<KeptRun?> CopyAsync(IReadOnlyList<ContainerChange> changes, UnsavedFiles found, CancellationToken cancellationToken)
    {
        var rules = _search!.Rules;
        var stored = Describe(rules.Layout, found.Paths);
        var mounted = await BlockingWork.RunAsync(() => AllocationMounts.ListWritten(start, rules.Layout, stored.WrittenSince)).ConfigureAwait(false);
        var export = new FileExport(container, rules, changes, found.Paths, mounted);
        return export.IsEmpty ? null : await Kept.AddAsync(stored, (archive, room) => export.WriteAsync(archive, room, cancellationToken)).ConfigureAwait(false);
    }

    private async Task SetAsideAsync(string reason, CancellationToken cancellationToken)
    {
        if (await WithinAsync(SearchTimeout, container.DescribeAsync, cancellationToken).ConfigureAwait(false) is not { } layout) return;
        var name = await WithinAsync(SearchTimeout, container.SetAsideAsync, cancellationToken).ConfigureAwait(false);
        start.Control.Tell(
            TaskEventTypes.HookFailed,
            $"Cannot copy the files outside of volumes. {reason}. They stay in the stopped container {name}, from which \"{start.Driver.Name} cp\" reads them");
        try
        {
            Kept.AddContainer(Describe(layout, _reported?.Paths ?? []), name);
            ConfirmInherited();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // On a full disk the record is only in memory. The task must be able to end, because that may free the space.
            start.Client.Log.LogWarning("Cannot store the record of the container {Container}: {Problem}", name, e.Message);
        }
    }

    private async Task<T> WithinAsync<T>(TimeSpan timeout, Func<CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        using var deadline = new CancellationTokenSource(timeout, start.Client.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            return await work(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DriverException($"The container engine took longer than {GoDuration.Format(timeout)}", recoverable: true);
        }
        finally
        {
            _gate.Release();
        }
    }
}
