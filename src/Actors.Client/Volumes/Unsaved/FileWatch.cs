using Actors.Client.Tasks;
using Actors.Client.Tasks.Hooks;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Drivers.Docker;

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

    private string Place => start.Client.KeptFiles.PlaceOf(start.Origin.Job, start.Origin.Group.Name, start.Origin.Task.Name);

    /// <summary>The files of a task's container, or null if they are not watched.</summary>
    public static IContainerFiles? FindFiles(TaskStart start, IDriverTask task) =>
        OperatingSystem.IsLinux() && task is ContainerTask running && AppFolders.IsWatched(start.Origin.Job, start.Origin.Group, start.Origin.Task)
            ? running.Files
            : null;

    public async Task RunAsync(CancellationToken stop)
    {
        for (var interval = FirstInterval; ; interval = interval * 2 < LongestInterval ? interval * 2 : LongestInterval)
        {
            await Task.Delay(interval, start.Client.Time, stop).ConfigureAwait(false);
            await Turns.WaitAsync(stop).ConfigureAwait(false);
            try
            {
                await SearchAsync(stop).ConfigureAwait(false);
            }
            catch (DriverException)
            {
                // The driver's fingerprint tells of an engine that fails, and the next search asks again.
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
        try
        {
            var (changes, found) = await WithinAsync(SearchTimeout, ReportAsync, cancellationToken).ConfigureAwait(false);
            _hasEnded = true;
            if (found.Paths.Count == 0) return;
            var directory = await WithinAsync(CopyTimeout, token => CopyAsync(changes, found, token), cancellationToken).ConfigureAwait(false);
            start.Control.Tell(KeptEvent, $"The node keeps a copy of {UnsavedFiles.Describe(found.Paths)} for {UnsavedFiles.KeptDays} days in {directory}");
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            await SetAsideAsync(e.Message.TrimEnd('.'), cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>The folder to which the program may not write, if a line of its log says so and the engine describes the container.</summary>
    public async Task<string?> FindDeniedFolderAsync(string line, CancellationToken cancellationToken)
    {
        if (!FileRules.IsDenial(line)) return null;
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
        if (found != _reported) start.Control.Tell(UnsavedFiles.EventType, Describe(found), found.ToDetails());
        return (changes, _reported = found);
    }

    private static string Describe(UnsavedFiles found) =>
        found.Paths.Count > 0 ? $"Files outside of volumes: {UnsavedFiles.Describe(found.Paths)}" : $"The program may not write to {found.Denied}";

    private Task<string> CopyAsync(IReadOnlyList<ContainerChange> changes, UnsavedFiles found, CancellationToken cancellationToken)
    {
        var export = new FileExport(container, _search!.Rules, changes, found.Paths);
        return start.Client.KeptFiles.AddAsync(Place, start.Origin.Allocation.Id, (directory, room) => export.CopyAsync(directory, room, cancellationToken));
    }

    private async Task SetAsideAsync(string reason, CancellationToken cancellationToken)
    {
        if (await WithinAsync(SearchTimeout, container.DescribeAsync, cancellationToken).ConfigureAwait(false) is null) return;
        var name = await WithinAsync(SearchTimeout, container.SetAsideAsync, cancellationToken).ConfigureAwait(false);
        var driver = start.Driver.Name;
        start.Control.Tell(
            TaskEventTypes.HookFailed,
            $"Cannot copy the files outside of volumes. {reason}. They stay in the stopped container {name}, from which \"{driver} cp\" reads them");
        try
        {
            start.Client.KeptFiles.AddContainer(Place, start.Origin.Allocation.Id, driver, name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without the record, a new volume would begin empty.
            throw new DriverException($"Cannot record the container {name}: {e.Message}", recoverable: true, e);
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
