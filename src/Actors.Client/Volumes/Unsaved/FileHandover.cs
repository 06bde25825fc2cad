using Actors.Client.Tasks.Hooks;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Drivers.Docker;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>An archive that a person has sent for the next container of a task.</summary>
internal sealed record IncomingFiles(string Archive)
{
    /// <summary>Completes when the container has the files.</summary>
    public TaskCompletionSource Delivered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// Gives a container its files before it starts. In an application, a restart gets all files of the last container. A replacement gets the data
/// of its predecessor if that had a database. Any task gets the files that a person restores.
/// </summary>
internal sealed class FileHandover(TaskStart start)
{
    private KeptFiles Kept => start.Client.KeptFiles;

    private AllocationId Allocation => start.Origin.Allocation.Id;

    /// <summary>The run that a task inherits, or null.</summary>
    /// <param name="runs">Those of the task, the newest first.</param>
    public static StoredRun? ChooseSource(IReadOnlyList<StoredRun> runs, AllocationId allocation, int nameIndex)
    {
        var own = runs.FirstOrDefault(stored => stored.Run.Allocation == allocation && !stored.IsPartial);
        if (own is not null) return own.Run is { IsDropped: false, State: KeptState.Kept or KeptState.SetAside } ? own : null;
        return runs.FirstOrDefault(stored => stored.Run.NameIndex == nameIndex && stored.Run.HasWaitingDatabase());
    }

    /// <exception cref="DriverException">The container cannot get them, so it must not start.</exception>
    public async Task PrepareAsync(IContainerFiles container, CancellationToken cancellationToken)
    {
        Kept.Incoming.TryRemove((Allocation, start.Origin.Task.Name), out var incoming);
        try
        {
            await HandOverAsync(container, incoming?.Archive, cancellationToken).ConfigureAwait(false);
            incoming?.Delivered.SetResult();
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or DriverException or OperationCanceledException)
        {
            var failure = new DriverException($"Cannot give the container its files: {e.Message}", recoverable: true, e);
            incoming?.Delivered.SetException(failure);
            throw failure;
        }
    }

    private static async Task<IReadOnlyList<string>> ListMountsAsync(IContainerFiles container, CancellationToken cancellationToken) =>
        (await container.DescribeAsync(cancellationToken).ConfigureAwait(false))?.Mounts ?? [];

    private async Task HandOverAsync(IContainerFiles container, string? restored, CancellationToken cancellationToken)
    {
        // The log of one database would damage another.
        var replacesDatabase = restored is not null && FileArchive.HasFile(restored, entry => entry.Kind == FileKind.Database);
        var source = FindSource();
        var isInherited = source is not null && await InheritAsync(container, source, replacesDatabase, cancellationToken).ConfigureAwait(false);
        if (restored is not null)
        {
            // The engine cannot replace a file that is mounted. The archive has it once more, in the task's directory.
            var mounts = await ListMountsAsync(container, cancellationToken).ConfigureAwait(false);
            await CopyAsync(restored, container, entry => !mounts.Contains(entry.Path), cancellationToken).ConfigureAwait(false);

            // The files that were overwritten are only in that run.
            if (isInherited) Kept.Settle(source!.Run.Id, KeptState.Kept);
        }
        else if (isInherited)
        {
            Kept.Change(source!.Run.Id, stored => stored with { Run = stored.Run with { TakenBy = Allocation } });
        }
    }

    private StoredRun? FindSource()
    {
        var origin = start.Origin;
        var runs = Kept.OfTask(origin.Job, origin.Group.Name, origin.Task.Name);
        foreach (var run in runs.Select(stored => stored.Run).Where(IsGivenUp)) Kept.Settle(run.Id, KeptState.Discarded);
        if (!AppFolders.IsWatched(origin.Job, origin.Group, origin.Task)) return null;
        return ChooseSource([.. runs.Where(stored => IsRestartOf(stored.Run) || NeedsDatabaseOf(stored.Run))], Allocation, origin.Allocation.NameIndex);

        bool IsGivenUp(KeptRun run) => run.State == KeptState.SetAside && run.Databases.All(path => AppFolders.IsDisposable(origin.Task, path));
    }

    private bool IsRestartOf(KeptRun run) => run.Allocation == Allocation;

    private bool NeedsDatabaseOf(KeptRun run) => run.Databases.Any(path => AppFolders.NeedsFile(start.Origin.Task, path));

    /// <returns>False if the files are still in their container, and the task can do without them.</returns>
    private async Task<bool> InheritAsync(IContainerFiles container, StoredRun source, bool skipsDatabases, CancellationToken cancellationToken)
    {
        var run = source.Run;
        if (run.Container is not null) return run.Databases is [var database, ..] ? throw new InvalidDataException(source.DescribeContainer(database)) : false;

        var mounts = await ListMountsAsync(container, cancellationToken).ConfigureAwait(false);
        await CopyAsync(source.Archive, container, IsInherited, cancellationToken).ConfigureAwait(false);
        if (!IsRestartOf(run))
            start.Control.Tell(TaskEventTypes.TaskSetup, $"The container has got the database and the new data files of allocation {run.Allocation.Short}");
        return true;

        bool IsInherited(KeptEntry entry)
        {
            if (mounts.Any(mount => UnsavedFiles.IsWithin(entry.Path, mount)) || AppFolders.IsDisposable(start.Origin.Task, entry.Path)) return false;
            if (entry.Kind == FileKind.Database) return !skipsDatabases;

            // The ID of a process that has ended keeps many servers from starting.
            if (entry.Path.EndsWith(".pid", StringComparison.Ordinal)) return false;
            return IsRestartOf(run) || entry.Kind == FileKind.Data;
        }
    }

    private async Task CopyAsync(string archive, IContainerFiles container, Func<KeptEntry, bool> isWanted, CancellationToken cancellationToken)
    {
        // The engine refuses even an empty archive if the container is read-only.
        if (!FileArchive.HasFile(archive, isWanted)) return;
        var now = start.Client.Time.GetUtcNow();
        await FileArchive.PipeAsync(
            tar => FileArchive.CopyAsync(archive, tar, entry => isWanted(entry) ? Prepare(entry) : null, cancellationToken),
            stream => container.AddAsync(stream, cancellationToken)).ConfigureAwait(false);

        // Only its time tells a file that covers one of the image from one that has got another owner.
        KeptEntry Prepare(KeptEntry entry) =>
            entry with { Kind = null, ModifiedAt = entry.Kind is FileKind.Database or FileKind.Edited ? now : entry.ModifiedAt };
    }
}
