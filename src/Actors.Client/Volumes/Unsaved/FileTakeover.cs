using Actors.Client.Artifacts;
using Actors.Client.Tasks.Hooks;
using Actors.Client.Volumes.Copying;
using Actors.Contracts;
using Actors.Contracts.Allocations;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Machine;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Gives an empty volume the files that the last container of a task had in its folder.</summary>
/// <param name="Owner">The task whose files they are. A helper that starts before it fills the volume in its place.</param>
/// <param name="Folder">Where that task mounts the volume.</param>
internal sealed record FileTakeover(TaskStart Start, JobTask Owner, string Folder, StoredRun Source)
{
    private const int MaxFiles = 1_000_000;

    /// <param name="volume">The name of the volume in the group.</param>
    /// <returns>Null: this node has no files for it.</returns>
    public static FileTakeover? Find(TaskStart start, string volume)
    {
        var (job, group) = (start.Origin.Job, start.Origin.Group);
        foreach (var task in group.Tasks.Where(task => AppFolders.IsWatched(job, group, task)))
        {
            var runs = start.Client.KeptFiles.OfTask(job, group.Name, task.Name);
            foreach (var folder in AppFolders.FindReceivers(group, task).Where(mount => mount.Volume == volume).Select(mount => mount.Destination))
            {
                if (ChooseSource(runs, folder, start.Origin.Allocation.PreviousAllocation) is { } source) return new FileTakeover(start, task, folder, source);
            }
        }

        return null;
    }

    /// <summary>The run whose files a new volume gets: the last one of the allocation that is replaced, or else the newest with files there.</summary>
    /// <param name="runs">The newest first.</param>
    public static StoredRun? ChooseSource(IEnumerable<StoredRun> runs, string folder, AllocationId? previous) => runs
        .Where(stored => stored.Run is { IsDropped: false, State: not KeptState.Discarded } && !stored.TakenFolders.Contains(folder.TrimEnd('/')))
        .OrderBy(stored => stored.Run.Allocation != previous)
        .FirstOrDefault(stored => stored.Run.Container is not null || FileArchive.HasFile(stored.Archive, entry => IsForVolume(entry, folder)));

    /// <summary>Copies the files over those of the image. The node keeps its own copy.</summary>
    /// <param name="content">What becomes the volume, in a directory that no task can reach.</param>
    /// <exception cref="IOException">They cannot be copied now.</exception>
    /// <exception cref="InvalidDataException">The node has no copy of them.</exception>
    public async Task CopyAsync(string content, CancellationToken cancellationToken)
    {
        if (Source.Run.Container is not null) throw new InvalidDataException(Source.DescribeContainer(Folder));

        var copy = content + ".kept";
        var limits = new ArtifactLimits { MaxFiles = MaxFiles, MaxUnpackedBytes = Source.Run.Bytes };
        var unpacker = new Unpacker(copy, limits, asWritten: true);
        await FileArchive.PipeAsync(
            tar => FileArchive.CopyAsync(Source.Archive, tar, entry => IsForVolume(entry, Folder) ? entry : null, cancellationToken),
            archive => unpacker.TarAsync(archive, cancellationToken)).ConfigureAwait(false);
        await BlockingWork.RunAsync(() =>
        {
            FileTrees.Flush(copy);
            MoveOver(SafePaths.Inside(copy, Folder), content);
        }).ConfigureAwait(false);
    }

    /// <summary>Call it when the volume has the files. A volume that follows its deletion begins without them.</summary>
    public void Complete()
    {
        var files = Start.Client.KeptFiles;
        foreach (var run in files.OfTask(Start.Origin.Job, Start.Origin.Group.Name, Owner.Name))
            files.Change(run.Run.Id, stored => stored with { TakenFolders = [.. stored.TakenFolders.Union([Folder.TrimEnd('/')])] });
        files.Change(Source.Run.Id, stored => stored.HasDatabaseOutsideOfVolumes() ? stored : stored.With(KeptState.Restored));
        Start.Control.Tell(TaskEventTypes.TaskSetup, $"The volume at {Folder} has got the files that allocation {Source.Run.Allocation.Short} had written there");
    }

    private static bool IsForVolume(KeptEntry entry, string folder) =>
        entry.Kind is not (FileKind.Scratch or FileKind.Touched) && UnsavedFiles.IsWithin(entry.Path, folder) && entry.Path != folder.TrimEnd('/');

    private static void MoveOver(string from, string to)
    {
        var names = Directory.GetFileSystemEntries(from).Select(entry => Path.GetFileName(entry)).ToHashSet(StringComparer.Ordinal);

        // An image may have the log of a developer's database, which would damage this one.
        foreach (var log in Directory.GetFiles(to).Where(file => FileRules.DatabaseOf(Path.GetFileName(file)) is { } database && names.Contains(database)))
            File.Delete(log);
        foreach (var name in names)
        {
            var (source, target) = (Path.Combine(from, name), Path.Combine(to, name));
            if (Inodes.Read(source)?.Type == Inode.Directory && Inodes.Read(target)?.Type == Inode.Directory)
            {
                MoveOver(source, target);
                continue;
            }

            FileTrees.Delete(target);
            Directory.Move(source, target);
        }
    }
}
