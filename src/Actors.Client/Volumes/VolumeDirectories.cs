using System.Collections.Concurrent;
using System.Globalization;
using Actors.Client.Volumes.Databases;
using Actors.Client.Volumes.Mirrors;
using Actors.Contracts.Volumes;
using Actors.Ingress.Leases;
using Actors.Machine;

namespace Actors.Client.Volumes;

/// <summary>Where a node keeps volumes, their next and their earlier data. All are on one file system, so a switch is a rename.</summary>
internal sealed class VolumeDirectories(string root, TimeProvider time)
{
    /// <summary>The folder with the volume's files in a stage, a capture and a backup. It has the owner and the permissions of the volume.</summary>
    public const string Content = "data";

    private const UnixFileMode Passable =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly ConcurrentDictionary<string, Primary> _primaries = new();
    private readonly ConcurrentDictionary<string, WriterLease> _leases = new();
    private readonly Lock _writingAccount = new();

    private ReplacedData Replaced { get; } = new(Path.Combine(root, "replaced"), time);

    public static BootClock Clock => new(ProcessTable.BootId, BootClock.ReadLinuxUptime);

    public string Root => root;

    public KnownPasswords Passwords { get; } = new(Path.Combine(root, "passwords"));

    public string Captures => Path.Combine(root, "captures");

    /// <summary>Where restic sees the volume that it reads in place.</summary>
    public string Drafts => Path.Combine(root, "draft-source");

    /// <summary>The folder of the earlier states of databases that this run of the agent has opened.</summary>
    public string Past { get; } = Path.Combine(root, "past", Guid.NewGuid().ToString("N"));

    private string Stages => Path.Combine(root, "staged");

    private string Indexes => Path.Combine(root, "indexes");

    private string Spools => Path.Combine(root, "spools");

    private string Primaries => Path.Combine(root, LeaseFile.Parent);

    private string Standbys => Path.Combine(root, GrantFile.Parent);

    public WalSpool SpoolOf(string id, long generation) => new(Path.Combine(Spools, NameOf(id, generation)));

    public Primary PrimaryOf(string id, long generation) =>
        _primaries.GetOrAdd(Path.Combine(Primaries, NameOf(id, generation)), folder => new Primary(new PrimarySettings(folder), time));

    public WriterLease LeaseOf(string id, long generation) =>
        _leases.GetOrAdd(Path.Combine(Primaries, NameOf(id, generation)), folder => new WriterLease(folder, Clock));

    public bool HasGrants() => Folders(Standbys).Any(folder => File.Exists(new GrantFile(folder, Clock).FilePath));

    public LastCopy LastCopyOf(HostVolume volume) => new(Path.Combine(Primaries, NameOf(volume.Id, volume.Generation), "copied"));

    /// <summary>The file that says what the last backup has of a volume.</summary>
    public string IndexOf(HostVolume volume) => Path.Combine(Indexes, NameOf(volume.Id, volume.Generation), "index");

    /// <summary>The record of <see cref="Databases.TopLevelFiles"/> for the last backup.</summary>
    public string TopLevelFilesOf(HostVolume volume) => Path.Combine(Indexes, NameOf(volume.Id, volume.Generation), "top-level");

    public StandbyFiles StandbyOf(string id, long generation) => new(Path.Combine(Standbys, NameOf(id, generation)));

    public IEnumerable<string> FindStandbys() => Folders(Standbys).Select(path => Path.GetFileName(path));

    /// <summary>The folders of the standbys with a generation.</summary>
    public IEnumerable<string> FindStandbys(long generation) => Folders(Standbys).Where(folder => Parse(folder, folder)?.Generation == generation);

    public string PathOf(HostVolume volume) => volume.HostPath.Length > 0 ? volume.HostPath : Path.Combine(root, NameOf(volume.Id, volume.Generation));

    public string StageOf(HostVolume volume, long generation) => Path.Combine(Stages, NameOf(volume.Id, generation));

    public void CreateRoot()
    {
        if (Directory.Exists(root)) return;
        Directory.CreateDirectory(root);

        // Tasks of other users pass through it to volumes of theirs, whatever the agent's umask is.
        ThisMachine.Files.SetMode(root, Passable);
    }

    /// <summary>Creates an empty directory that only the agent can enter.</summary>
    public string CreatePrivate(string path)
    {
        CreateRoot();
        Remove(path);
        PrivateFiles.CreateDirectory(path);
        return path;
    }

    /// <summary>Moves a volume's generation to its place, from its stage or from the copy that its operation names. It may be there already.</summary>
    public void Install(HostVolume volume)
    {
        var (path, stage) = (PathOf(volume), StageOf(volume, volume.Generation));
        var copy = volume.Data?.Operation?.CopyGeneration is { } generation ? NameOf(volume.Id, generation) : null;
        Passwords.Replace(volume.Id, volume.Data?.Operation?.Kind);
        if (!Directory.Exists(path)) Directory.Move(copy is null ? Path.Combine(stage, Content) : PathOfCopy(copy), path);
        ThisMachine.Files.FlushDirectory(root);
        Remove(stage);
        if (copy is not null) Replaced.Remove(copy);
    }

    /// <summary>Moves data that is no longer the volume's to <see cref="Replaced"/>.</summary>
    /// <param name="isKept">See <see cref="VolumeCopy.IsKept"/>.</param>
    public void SetAside(string id, long generation, bool isKept)
    {
        var name = NameOf(id, generation);
        if (!Directory.Exists(Path.Combine(root, name))) return;
        Replaced.Add(name, Path.Combine(root, name), isKept);
        ThisMachine.Files.FlushDirectory(root);
    }

    /// <summary>Moves a directory that was never the volume's to <see cref="Replaced"/>, as a copy with the volume's generation.</summary>
    /// <param name="at">The time of its data.</param>
    public void AddCopy(HostVolume volume, string directory, DateTime at) => Replaced.Add(NameOf(volume.Id, volume.Generation), directory, isKept: false, at);

    /// <summary>Like <see cref="AddCopy"/>, but the copy gives way when the disk budget of <see cref="Unsaved.KeptFiles"/> is used up.</summary>
    public void AddRestorePoint(HostVolume volume, string directory)
    {
        Inodes.FlushFileSystem(root);
        AddCopy(volume, directory, time.GetUtcNow().UtcDateTime);
        Replaced.MarkAsRestorePoint(NameOf(volume.Id, volume.Generation));
    }

    public IEnumerable<Unsaved.KeptItem> ListRestorePoints() =>
        from folder in Replaced.Folders()
        let bytes = ReplacedData.FindSizeOfRestorePoint(folder)
        let copy = Parse(folder, Path.Combine(folder, Content))
        where bytes is not null && copy is not null
        select new Unsaved.KeptItem(copy.VolumeId, copy.VolumeId, bytes.Value, ReplacedData.Describe(folder, copy).At!.Value, () => Task.Run(() => Erase(copy)));

    /// <summary>Lets a copy be deleted after some days.</summary>
    public void Discard(VolumeCopy copy)
    {
        SetAside(copy.VolumeId, copy.Generation, isKept: false);
        Replaced.Release(NameOf(copy.VolumeId, copy.Generation));
    }

    /// <summary>Deletes a copy now. What a crash leaves of it expires.</summary>
    public void Erase(VolumeCopy copy)
    {
        var name = NameOf(copy.VolumeId, copy.Generation);
        Discard(copy);
        Remove(Replaced.ContentOf(name));
        Replaced.Remove(name);
    }

    /// <summary>Starts the days of a copy anew.</summary>
    public void Reserve(VolumeCopy copy) => Replaced.Renew(NameOf(copy.VolumeId, copy.Generation));

    /// <summary>Replaced data, and the directories of volumes that the agent does not remember, as after the loss of its state.</summary>
    /// <param name="offered">The paths of the volumes that it remembers.</param>
    public List<VolumeCopy> FindCopies(IReadOnlyCollection<string> offered)
    {
        var forgotten = Folders(root).Except(offered).Select(path => Parse(path, path)).OfType<VolumeCopy>().Select(copy => copy with { IsKept = true });
        var replaced = from folder in Replaced.Folders()
                       let copy = Parse(folder, Path.Combine(folder, Content))
                       where copy is not null
                       select ReplacedData.Describe(folder, copy);
        return [.. forgotten.Concat(replaced).Where(copy => Directory.Exists(copy.Path))];
    }

    /// <summary>Deletes replaced data and abandoned stages after their time.</summary>
    public void RemoveExpired()
    {
        foreach (var path in Replaced.Folders().Concat(Folders(Stages)).Where(Replaced.IsExpired)) Remove(path);
        foreach (var path in Folders(Path.GetDirectoryName(Past)!).Except([Past])) Remove(path);
    }

    /// <summary>The programs of PostgreSQL need an account for the owner of their files, which the image may lack.</summary>
    /// <returns>The path of a file for <c>/etc/passwd</c>.</returns>
    public string WriteAccount(int user, int group)
    {
        const UnixFileMode Readable = (UnixFileMode)0b110_100_100;
        var path = Path.Combine(root, "accounts", string.Create(CultureInfo.InvariantCulture, $"{user}.{group}"));
        lock (_writingAccount)
        {
            CreateRoot();
            PrivateFiles.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path)) AtomicFile.Write(path, string.Create(CultureInfo.InvariantCulture, $"postgres:x:{user}:{group}::/dev/shm:/bin/sh\n"));
            ThisMachine.Files.SetMode(path, Readable);
            return path;
        }
    }

    /// <summary>Limits the spools of the volumes, and deletes the spools, settings and indexes of earlier generations after their time.</summary>
    public void TrimSpools(IEnumerable<HostVolume> volumes)
    {
        var current = volumes.Select(volume => NameOf(volume.Id, volume.Generation)).ToHashSet();
        foreach (var path in Folders(Spools))
        {
            if (current.Contains(Path.GetFileName(path))) new WalSpool(path).Trim();
            else if (Replaced.IsExpired(path)) Remove(path);
        }

        var earlier = Folders(Primaries).Concat(Folders(Indexes)).Where(path => !current.Contains(Path.GetFileName(path)));
        foreach (var path in earlier.Where(Replaced.IsExpired)) Remove(path);
    }

    public static string[] Folders(string parent) => Directory.Exists(parent) ? Directory.GetDirectories(parent) : [];

    // What a task mounted in it is let go of, so that nothing of that is removed.
    public static void Remove(string path)
    {
        Mounts.UnmountAll(path);
        FileTrees.Delete(path);
    }

    private string PathOfCopy(string name) => Directory.Exists(Path.Combine(root, name)) ? Path.Combine(root, name) : Replaced.ContentOf(name);

    public static string NameOf(string id, long generation) => generation == 0 ? id : string.Create(CultureInfo.InvariantCulture, $"{id}.{generation}");

    private static VolumeCopy? Parse(string folder, string content)
    {
        var name = Path.GetFileName(folder);
        var parts = name.Split('.', 2);
        _ = long.TryParse(parts.ElementAtOrDefault(1), NumberStyles.None, CultureInfo.InvariantCulture, out var generation);
        return Guid.TryParseExact(parts[0], "D", out _) && NameOf(parts[0], generation) == name ? new VolumeCopy(parts[0], generation, content) : null;
    }
}
