using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using Actors.Contracts;
using Actors.Contracts.Jobs;
using Actors.Contracts.Volumes;
using Actors.Drivers;
using Actors.Machine;

namespace Actors.Client.Volumes.Unsaved;

/// <summary>Keeps the files of ended containers, in a directory for each run with its record and its archive.</summary>
/// <param name="drivers">They remove the containers that were set aside.</param>
internal sealed class KeptFiles(string root, TimeProvider time, IEnumerable<ITaskDriver> drivers)
{
    private const string RecordFile = "run.json";
    private const string ArchiveFile = "files.tar";

    /// <summary>They are part of the node's registration.</summary>
    private const int MaxReported = 100;

    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(UnsavedFiles.KeptDays);
    private static readonly TimeSpan RemoveTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _pruning = new(1, 1);
    private readonly EarlierCopies _earlier = new(root);
    private ImmutableDictionary<string, StoredRun> _runs = Load(root);

    /// <summary>The copies of volumes that share the disk budget.</summary>
    public Func<IEnumerable<KeptItem>> RestorePoints { get; init; } = () => [];

    public Func<string, DiskSpace> Measure { get; init; } = MeasureDisk;

    /// <summary>Called on any thread when <see cref="Report"/> may have changed.</summary>
    public Action? OnChange { get; set; }

    /// <summary>The files that a person has sent for the next container of a task.</summary>
    public ConcurrentDictionary<(AllocationId Allocation, string Task), IncomingFiles> Incoming { get; } = new();

    /// <summary>The newest first.</summary>
    public IEnumerable<StoredRun> All => Volatile.Read(ref _runs).Values.OrderByDescending(stored => stored.Run.EndedAt);

    public StoredRun? Find(string id) => Volatile.Read(ref _runs).GetValueOrDefault(id);

    /// <summary>The runs of a task, the newest first. A job that was purged and registered again has none of the earlier job.</summary>
    public List<StoredRun> OfTask(Job job, string group, string task)
    {
        lock (_gate)
        {
            foreach (var copy in _earlier.Of(job, group, task)) Adopt(copy);
        }

        return [.. All.Where(stored => stored.Run.IsOfTask(job, group, task))];
    }

    /// <summary>What the servers must know without asking. The oldest run of a job stands for all, because it changes least often.</summary>
    public List<KeptRun> Report()
    {
        var runs = All.Select(stored => stored.Run).ToList();
        var ofJobs = runs.GroupBy(run => run.JobId).Select(ofJob => ofJob.Last());
        var waiting = runs.Where(run => run.HasWaitingDatabase()).ToList();
        var notable = runs.Where(run => run.Databases.Count > 0 || run.IsLost() || run.IsUncopied());

        // A crash loop must not crowd out the databases of other instances.
        var ordered = waiting.DistinctBy(InstanceOf).Concat(ofJobs).Concat(waiting).Concat(notable);
        return [.. ordered.Distinct().Take(MaxReported).Select(run => run with { Paths = [] })];
    }

    /// <summary>Creates an empty file that the next start of the agent deletes.</summary>
    public FileStream CreateTemporaryFile()
    {
        PrivateFiles.CreateDirectory(root);
        return File.Create(Path.Combine(root, $"{Guid.NewGuid():N}.partial"));
    }

    /// <summary>Stores a run completely, or not at all.</summary>
    /// <param name="write">Writes the archive, and gets the bytes that it may use.</param>
    /// <returns>Null if the archive has no file.</returns>
    public async Task<KeptRun?> AddAsync(StoredRun stored, Func<Stream, long, Task<ExportedFiles>> write)
    {
        await using var file = CreateTemporaryFile();
        try
        {
            var exported = await write(file, FindRoom()).ConfigureAwait(false);
            if (exported.Count == 0) return null;
            file.Flush(flushToDisk: true);
            var run = stored.Run with
            {
                Bytes = file.Length,
                Paths = [.. stored.Run.Paths.Count > 0 ? stored.Run.Paths : exported.Databases.Union(exported.Paths)],
                Databases = [.. exported.Databases],
            };
            File.Move(file.Name, Path.Combine(Directory.CreateDirectory(Path.Combine(root, run.Id)).FullName, ArchiveFile), overwrite: true);
            Store(stored with { Run = AsNew(run) });
            await PruneAsync().ConfigureAwait(false);
            return run;
        }
        finally
        {
            File.Delete(file.Name);
        }
    }

    /// <summary>Records that the files of a run are still in its container.</summary>
    public void AddContainer(StoredRun stored, string name) => Store(stored with { Run = AsNew(stored.Run with { Container = name }) });

    /// <summary>Changes the record of a run, if the node still has it.</summary>
    public void Change(string id, Func<StoredRun, StoredRun> change)
    {
        lock (_gate)
        {
            if (Find(id) is { } stored && change(stored) is var changed && changed != stored) Store(changed);
        }
    }

    /// <summary>Ends the wait for a decision. The days of a database that was set aside begin now.</summary>
    public void Settle(string id, KeptState state) => Change(id, stored => stored with
    {
        Run = stored.Run with { State = state, ExpiresAt = stored.Run.HasWaitingDatabase() ? time.GetUtcNow() + KeptFor : stored.Run.ExpiresAt },
    });

    public void Delete(string id)
    {
        lock (_gate)
        {
            FileTrees.Delete(Path.Combine(root, id));
            Volatile.Write(ref _runs, _runs.Remove(id));
        }

        OnChange?.Invoke();
    }

    /// <summary>Deletes what has expired, and what exceeds the disk budget.</summary>
    public async Task PruneAsync()
    {
        if (!await _pruning.WaitAsync(TimeSpan.Zero).ConfigureAwait(false)) return;
        try
        {
            var now = time.GetUtcNow();
            foreach (var stored in All.Where(stored => stored.Run.State != KeptState.SetAside && stored.Run.ExpiresAt < now))
            {
                await RemoveContainerAsync(stored.Driver, stored.Run.Container).ConfigureAwait(false);
                Delete(stored.Run.Id);
            }

            await _earlier.RemoveAsync(before: now - KeptFor, RemoveContainerAsync).ConfigureAwait(false);
            await DropSurplusAsync().ConfigureAwait(false);
        }
        finally
        {
            _pruning.Release();
        }
    }

    private static string InstanceOf(KeptRun run) => $"{run.JobId}\0{run.Group}\0{run.Task}\0{run.NameIndex}";

    private static DiskSpace MeasureDisk(string directory)
    {
        var disk = new DriveInfo(directory);
        return new DiskSpace(disk.TotalSize, disk.AvailableFreeSpace, DiskReserve.Of(disk));
    }

    private static ImmutableDictionary<string, StoredRun> Load(string root)
    {
        if (!Directory.Exists(root)) return [];
        foreach (var partial in Directory.GetFiles(root, "*.partial")) File.Delete(partial);
        var runs =
            from folder in Directory.GetDirectories(root)
            let record = Path.Combine(folder, RecordFile)
            where File.Exists(record)
            select JsonSerializer.Deserialize(File.ReadAllBytes(record), StoredRunJson.Default.StoredRun)! with { Archive = Path.Combine(folder, ArchiveFile) };
        return runs.ToImmutableDictionary(stored => stored.Run.Id);
    }

    // A volume or the next container needs the same room again.
    private long FindRoom() => Measure(root).Free / 2;

    private KeptRun AsNew(KeptRun run)
    {
        var now = time.GetUtcNow();
        return run with { EndedAt = now, ExpiresAt = now + KeptFor, State = run.Databases.Count > 0 ? KeptState.SetAside : KeptState.Kept };
    }

    private void Adopt(EarlierCopy copy)
    {
        var folder = Directory.CreateDirectory(Path.Combine(root, copy.Stored.Run.Id)).FullName;
        var run = copy.Stored.Run with { Bytes = copy.Pack(Path.Combine(folder, ArchiveFile)), ExpiresAt = copy.Stored.Run.EndedAt + KeptFor };
        Store(copy.Stored with { Run = run });
        FileTrees.Delete(copy.Folder);
    }

    // The record counts even if a full disk refuses it.
    private void Store(StoredRun stored)
    {
        var folder = Path.Combine(root, stored.Run.Id);
        lock (_gate)
        {
            Volatile.Write(ref _runs, _runs.SetItem(stored.Run.Id, stored with { Archive = Path.Combine(folder, ArchiveFile) }));
            OnChange?.Invoke();
            PrivateFiles.CreateDirectory(root);
            Directory.CreateDirectory(folder);
            AtomicFile.Write(Path.Combine(folder, RecordFile), JsonSerializer.Serialize(stored, StoredRunJson.Default.StoredRun));
            ThisMachine.Files.FlushDirectory(root);
        }
    }

    private async Task DropSurplusAsync()
    {
        List<KeptItem> items = [.. All.Where(stored => !stored.Run.IsDropped).Select(ToItem), .. RestorePoints()];
        if (items.Count == 0) return;
        PrivateFiles.CreateDirectory(root);
        foreach (var item in KeptBudget.ChooseSurplus(items, Measure(root))) await item.Drop().ConfigureAwait(false);

        // The records say what was dropped, and take space themselves.
        var dropped = All.Select(stored => stored.Run).Where(run => run.IsDropped).GroupBy(InstanceOf);
        foreach (var run in dropped.SelectMany(own => own.OrderByDescending(run => run.EndedAt - run.StartedAt).Skip(MaxReported))) Delete(run.Id);
    }

    private KeptItem ToItem(StoredRun stored)
    {
        var run = stored.Run;

        // The size of a container is not known. It was too large to be copied.
        var bytes = run.Container is null ? run.Bytes : FindRoom();
        return new KeptItem($"{run.JobId}\0{run.Group}\0{run.Task}", InstanceOf(run), bytes, run.EndedAt, () => DropAsync(stored))
        {
            Lifetime = run.EndedAt - run.StartedAt,
            HasDatabase = run.State == KeptState.SetAside,
            IsSpare = run.State is KeptState.Restored or KeptState.Discarded,
        };
    }

    private async Task DropAsync(StoredRun stored)
    {
        await RemoveContainerAsync(stored.Driver, stored.Run.Container).ConfigureAwait(false);
        if (File.Exists(stored.Archive)) File.Delete(stored.Archive);
        Change(stored.Run.Id, known => known with { Run = known.Run with { IsDropped = true, Container = null } });
    }

    private async Task RemoveContainerAsync(string driver, string? name)
    {
        using var deadline = new CancellationTokenSource(RemoveTimeout, time);
        if (name is not null && drivers.FirstOrDefault(known => known.Name == driver) is IImageDriver engine)
            await engine.EndScriptAsync(name, deadline.Token).ConfigureAwait(false);
    }
}
