using Actors.Client.Streams;
using Actors.Contracts;
using Actors.Machine;

namespace Actors.Client.Allocations;

/// <summary>The logs of allocations that are gone from this machine: kept for a time, and only so much of them; the oldest go first.</summary>
/// <param name="root">Where they lie: <c>&lt;data&gt;/logs</c>.</param>
/// <param name="keepFor">How long; zero: not at all.</param>
/// <param name="keepBytes">How much, of all allocations together.</param>
/// <param name="time">The clock.</param>
internal sealed class KeptLogs(string root, TimeSpan keepFor, long keepBytes, TimeProvider time)
{
    /// <summary>The subfolder with the times of the lines, and with <see cref="OwnerFile"/>.</summary>
    private const string IndexFolder = ".index";

    private const string OwnerFile = ".owner";

    private readonly Lock _gate = new();

    // Oldest first; null until read. A node with many short jobs keeps thousands, so the disk is read only once.
    private Queue<Kept>? _kept;
    private long _bytes;

    /// <summary>Where an allocation's logs are kept, or null.</summary>
    public string? Find(AllocationId allocation) => PathOf(allocation) is var path && Directory.Exists(path) ? path : null;

    /// <summary>The kept logs whose job is known. Earlier releases did not record it.</summary>
    public IEnumerable<LogPlace> ListPlaces()
    {
        foreach (var path in Directory.Exists(root) ? Directory.GetDirectories(root) : [])
        {
            var file = Path.Combine(path, IndexFolder, OwnerFile);
            string[] owner;
            lock (_gate) owner = File.Exists(file) ? File.ReadAllText(file).Split('\0') : [];
            if (owner is [var jobNamespace, var job, var instance] && AllocationId.TryParse(Path.GetFileName(path), out var id))
                yield return new LogPlace(id, new JobId(jobNamespace, job), instance, path, path, Path.Combine(path, IndexFolder));
        }
    }

    /// <summary>Takes an allocation's logs, if there is room for them. They count from now on.</summary>
    /// <param name="place">With it, a search of the job's logs finds them.</param>
    public void Keep(AllocationId allocation, string logs, LogPlace? place = null)
    {
        if (keepFor <= TimeSpan.Zero || keepBytes <= 0) return;

        // A task that ran as root may have put a link in its place.
        using var held = HeldDirectory.Open(Path.GetDirectoryName(logs)!, logs, out _);
        if (held is null || !Directory.EnumerateFiles(held.Path).Any()) return;
        lock (_gate)
        {
            // Must be read before the new directory exists, or it would be counted twice.
            var kept = Read();
            ThisMachine.Files.CreateDirectory(root, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var path = PathOf(allocation);
            if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
            ThisMachine.Files.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            try
            {
                // One by one: the allocations may lie on a disk of their own.
                foreach (var file in Directory.EnumerateFiles(held.Path).Where(f => new FileInfo(f).LinkTarget is null)) File.Move(file, Path.Combine(path, Path.GetFileName(file)));
                if (place is not null) KeepIndex(place, Directory.CreateDirectory(Path.Combine(path, IndexFolder)).FullName);
            }
            catch (IOException)
            {
                // There is no room for them: the allocation goes all the same.
                Directory.Delete(path, recursive: true);
                return;
            }

            Directory.SetLastWriteTimeUtc(path, time.GetUtcNow().UtcDateTime);
            Add(kept, new DirectoryInfo(path));
        }

        Prune();
    }

    /// <summary>Removes what is too old, then the oldest until the rest is small enough.</summary>
    public void Prune()
    {
        lock (_gate)
        {
            var kept = Read();
            var oldest = time.GetUtcNow().UtcDateTime - keepFor;
            while (kept.TryPeek(out var first) && (first.At < oldest || _bytes > keepBytes))
            {
                // A different time means that the logs were kept again later, or deleted.
                if (Directory.GetLastWriteTimeUtc(first.Path) == first.At) Directory.Delete(first.Path, recursive: true);
                kept.Dequeue();
                _bytes -= first.Bytes;
            }
        }
    }

    private static void KeepIndex(LogPlace place, string index)
    {
        foreach (var task in Directory.Exists(place.Times) ? Directory.GetDirectories(place.Times) : [])
        {
            foreach (var file in Directory.GetFiles(task, "*" + LogTimes.Extension).Where(PlainFiles.IsPlain))
                File.Move(file, Path.Combine(Directory.CreateDirectory(Path.Combine(index, Path.GetFileName(task))).FullName, Path.GetFileName(file)));
        }

        File.WriteAllText(Path.Combine(index, OwnerFile), string.Join('\0', place.Job.Namespace, place.Job.Id, place.Instance));
    }

    private Queue<Kept> Read()
    {
        if (_kept is not null) return _kept;
        var kept = new Queue<Kept>();
        _bytes = 0;
        if (Directory.Exists(root))
            foreach (var directory in new DirectoryInfo(root).EnumerateDirectories().OrderBy(d => d.LastWriteTimeUtc)) Add(kept, directory);
        return _kept = kept;
    }

    private void Add(Queue<Kept> kept, DirectoryInfo directory)
    {
        var files = directory.EnumerateFiles().Concat(directory.EnumerateFiles("*" + LogTimes.Extension, SearchOption.AllDirectories));
        var added = new Kept(directory.FullName, directory.LastWriteTimeUtc, files.Sum(file => file.Length));
        kept.Enqueue(added);
        _bytes += added.Bytes;
    }

    private string PathOf(AllocationId allocation) => Path.Combine(root, allocation.ToString());

    private sealed record Kept(string Path, DateTime At, long Bytes);
}
